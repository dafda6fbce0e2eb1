using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands that name a database (<see cref="Databases"/>). All others know nothing of databases: <see cref="Arguments.TryKey"/> gives them
/// the keys of their request's.
/// </summary>
internal static class DatabaseCommands
{
    /// <summary>The error for a database that does not exist.</summary>
    public static readonly Reply OutOfRange = new Reply.Error("ERR DB index is out of range");

    /// <summary>The error for a source that is its own target.</summary>
    public static readonly Reply SameKey = new Reply.Error("ERR source and destination objects are the same");

    public static IEnumerable<StoreCommand> All =>
        [
            Atomic("move", 3, Move) with
            {
                MayUseOtherDatabase = true,
                Events = EventRule.Move,
            },
            // A script goes on in the database that it has selected.
            Reads("select", 2, Select).WithoutKeys() with
            {
                Users = CommandUsers.Scripts,
            },
        ];

    /// <summary>Returns an argument as the number of a database.</summary>
    /// <exception cref="CommandException">The argument names no database.</exception>
    public static int DatabaseAt(this Words request, int index) =>
        request.Integer(index) switch
        {
            < int.MinValue or > int.MaxValue => throw new CommandException(
                $"ERR value is out of range, value must between {int.MinValue} and {int.MaxValue}"
            ),
            < 0 or >= Databases.Count => throw new CommandException(OutOfRange),
            var database => (int)database,
        };

    private static Reply Select(Keyspace keys, Words request)
    {
        request.DatabaseAt(1);
        return Reply.Ok;
    }

    // Both keys are in one slot.
    private static Reply Move(Keyspace keys, Words request)
    {
        var database = request.DatabaseAt(2);
        var from = request.Key(1);
        if (!Databases.TryCreateKey(database, request[1].ToArray(), out var to) || to == from)
        {
            return to == from ? SameKey : Errors.BadKey;
        }

        if (keys.TypeOf(from) == KeyType.None || keys.TypeOf(to) != KeyType.None)
        {
            return Reply.Zero;
        }

        keys.Restore(to, keys[from].Content);
        return Reply.Of(keys.Delete(from));
    }
}
