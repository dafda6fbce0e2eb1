using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>Translates between <see cref="IToystore.ExecuteAsync"/> and the commands of the table.</summary>
internal static class SingleKeyCommands
{
    /// <summary>Returns the request for a command, whose only key is its first argument.</summary>
    /// <exception cref="CommandException">The command is unknown, has the wrong number of arguments, or uses other keys.</exception>
    public static WordList RequestOf(KeyCommand given)
    {
        var name = given.Key.Length > 0 ? Databases.NameOf(given.Key) : throw new CommandException(Errors.BadKey);
        var request = new WordList([Encoding.UTF8.GetBytes(given.Name), name, .. given.Arguments])
        {
            Database = Databases.Of(given.Key.Span),
        };
        if (request.Command is not { Users: CommandUsers.All or CommandUsers.Clients } command)
        {
            throw new CommandException(
                $"ERR '{Printable.Of(request.Word(0))}' is not a command on a key. docs/redis/commands.md lists the commands."
            );
        }

        if (!command.Takes(request.Count))
        {
            throw new CommandException(Errors.Arity(command.Name));
        }

        if (command.Name is "lmove" or "blmove" && request.Word(1).SequenceEqual(request.Word(2)))
        {
            return request;
        }

        // MOVE names one key, and writes another.
        var keys = command.KeysOf(request);
        var hasOneKey = keys.MoveNext() && keys.Current == 1 && !keys.MoveNext();
        return hasOneKey && command is { ReadsAnyKey: false, IsScript: false, MayUseOtherDatabase: false }
            ? request
            : throw new CommandException($"ERR {command.Name} may use other keys than its first argument: send it with a Redis client.");
    }

    /// <summary>Returns the length to which a command pads its string, and whether it writes; neither if it is invalid.</summary>
    public static (long PaddedBytes, bool IsWrite) CostOf(KeyCommand given)
    {
        try
        {
            var request = RequestOf(given);
            return (request.Command!.PadsTo?.Invoke(request) ?? 0, request.Command.IsWrite);
        }
        catch (CommandException)
        {
            return default;
        }
    }

    /// <summary>Returns the outcome for a reply.</summary>
    public static CommandOutcome OutcomeOf(Reply reply) =>
        reply switch
        {
            Reply.Integer(var number) => new CommandOutcome.Number(number),
            Reply.Boolean(var isTrue) => new CommandOutcome.Number(isTrue ? 1 : 0),
            Reply.Bulk(var bytes) => new CommandOutcome.Text(bytes),
            Reply.Simple(var text) => OutcomeOf(Reply.Of(text)),
            Reply.Verbatim(var text) => OutcomeOf(Reply.Of(text)),
            Reply.Double(var number) => OutcomeOf(Reply.Of(Doubles.Shortest(number))),
            Reply.Null or Reply.NullArray => new CommandOutcome.Nothing(),
            Reply.Array(var items) => Many(items),
            Reply.Set(var items) => Many(items),
            Reply.Map(var items) => Many(items),
            Reply.Pairs(var items) => Many(items),
            Reply.Either(var inVersion2, _) => OutcomeOf(inVersion2),
            Reply.Error error => CommandOutcome.OfFailure(FailureOf(error)),
            _ => throw new InvariantException($"{reply} is no reply to a command on one key"),
        };

    /// <summary>Returns the outcome of a write that has failed. An error without a cause is the command's own: nothing was done.</summary>
    public static ElementWriteOutcome FailureOf(Reply.Error error) =>
        error.Cause switch
        {
            null or ErrorCause.WrongType => new ElementWriteOutcome.Invalid(error.Detail) { IsWrongType = error.Cause is not null },
            ErrorCause.Unavailable or ErrorCause.Transient => new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, error.Detail),
            ErrorCause.Busy => new ElementWriteOutcome.NotDone(NotDoneReason.Overloaded, error.Detail),
            ErrorCause.ReadOnly => new ElementWriteOutcome.NotDone(NotDoneReason.ReadOnly, error.Detail),
            ErrorCause.DiskFull => new ElementWriteOutcome.NotDone(NotDoneReason.DiskFull, error.Detail),
            ErrorCause.TooLarge => new ElementWriteOutcome.NotDone(NotDoneReason.TooLarge, error.Detail),
            ErrorCause.TooManySiblings => new ElementWriteOutcome.NotDone(NotDoneReason.TooManySiblings, error.Detail),
            _ => new ElementWriteOutcome.Unknown(error.Detail),
        };

    private static CommandOutcome.Many Many(IReadOnlyList<Reply> items) => new([.. items.Select(OutcomeOf)]);
}
