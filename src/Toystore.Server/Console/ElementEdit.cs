using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;

namespace Toystore.Server.Console;

/// <summary>Changes a field's value, a member's score or a list's item, in a transaction that fails unless it is still as shown.</summary>
internal static class ElementEdit
{
    /// <summary>The largest value that can be edited, in bytes. Even if every byte is escaped, it fits a message to the node.</summary>
    public const int BytesMax = 64 << 10;

    /// <summary>Returns the right to edit the elements of a type; null if they have nothing to edit.</summary>
    public static Right? RightFor(CollectionType type) =>
        type switch
        {
            CollectionType.Hash => Rights.Of("hsetex"),
            CollectionType.SortedSet => Rights.Of("zadd"),
            CollectionType.List => Rights.Of("lset"),
            _ => null,
        };

    /// <summary>
    /// Gives an element the value or score of <paramref name="edited"/>, and keeps its expiry. Returns
    /// <see cref="CommandOutcome.ConditionFailed"/> if it has changed or is gone.
    /// </summary>
    public static async Task<CommandOutcome> SaveAsync(
        IToystore store,
        Key key,
        CollectionType type,
        CollectionElement shown,
        CollectionElement edited,
        CancellationToken cancellationToken
    )
    {
        var name = Databases.NameOf(key);
        return type switch
        {
            CollectionType.Hash => await CommitAsync(
                Expect(shown.Value, "HGET", name, shown.Name),
                ToystoreCommand.Of("HSETEX", name, "KEEPTTL", "FIELDS", 1, shown.Name, edited.Value)
            ),
            CollectionType.SortedSet => await CommitAsync(
                Expect(Encoding.ASCII.GetBytes(Doubles.Shortest(shown.Score)), "ZSCORE", name, shown.Name),
                ToystoreCommand.Of("ZADD", name, edited.Score, shown.Name)
            ),
            CollectionType.List => await SaveItemAsync(),
            _ => throw new InvariantException($"the elements of a {type} cannot be edited"),
        };

        // The item's index changes with every push and pop at the head, so it is looked up by the item's position.
        async Task<CommandOutcome> SaveItemAsync()
        {
            var options = new ElementReadOptions { Limit = ElementReadOptions.LimitMax };
            var index = 0L;
            long? length = null;
            do
            {
                var outcome = await store.GetElementsAsync(key, options, cancellationToken);
                if (outcome is not ElementReadOutcome.Page page)
                {
                    return Outcomes.Say(outcome.AsFailure()) is { } problem
                        ? new CommandOutcome.NotDone(NotDoneReason.Unavailable, problem)
                        : new CommandOutcome.ConditionFailed(0);
                }

                length ??= page.Count;
                var before = page.Elements.TakeWhile(item => !item.Name.Span.SequenceEqual(shown.Name.Span)).Count();
                index += before;
                if (before < page.Elements.Count)
                {
                    return await CommitAsync(
                        Expect(shown.Value, "LINDEX", name, index),
                        ToystoreCommand.Of("LLEN", name) with { Expected = new CommandOutcome.Number(length.Value) },
                        ToystoreCommand.Of("LSET", name, index, edited.Value)
                    );
                }

                options = options with { After = page.Next };
            } while (options.After is not null && index < length);

            return new CommandOutcome.ConditionFailed(0);
        }

        ValueTask<CommandOutcome> CommitAsync(params ToystoreCommand[] commands) =>
            store.RunAsync(new CommandRequest(commands) { IsTransaction = true, Database = Databases.Of(key.Span) }, cancellationToken);
    }

    private static ToystoreCommand Expect(ReadOnlyMemory<byte> reply, string command, params object[] arguments) =>
        ToystoreCommand.Of(command, arguments) with { Expected = new CommandOutcome.Text(reply) };
}
