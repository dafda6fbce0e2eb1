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

    private const int ItemIndexMax = 100_000;

    /// <summary>True if the elements of a type can be edited, and a user may run every command that saving takes.</summary>
    public static bool IsAllowed(Permit? permit, Key key, CollectionType type)
    {
        return permit?.May(Rights.Of("multi")) == true
            && permit.May(Rights.Of("exec"))
            && type switch
            {
                CollectionType.Hash => May("hget", KeyUse.Read) && May("hsetex", KeyUse.Write),
                CollectionType.SortedSet => May("zscore", KeyUse.Read) && May("zadd", KeyUse.Write),
                CollectionType.List => May("lindex", KeyUse.Read) && May("llen", KeyUse.Read) && May("lset", KeyUse.Write),
                _ => false,
            };

        bool May(string command, KeyUse use) => permit.May(Rights.Of(command), key.Span, use);
    }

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
            if (await ReadItemAsync() is ElementReadOutcome.Page { Elements: [] })
            {
                return new CommandOutcome.ConditionFailed(0);
            }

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
                    var saved = await CommitAsync(
                        Expect(shown.Value, "LINDEX", name, index),
                        ToystoreCommand.Of("LLEN", name) with
                        {
                            Expected = new CommandOutcome.Number(length.Value),
                        },
                        ToystoreCommand.Of("LSET", name, index, edited.Value)
                    );
                    return saved is CommandOutcome.Many && await HasMissedItemAsync()
                        ? new CommandOutcome.Unknown("The list moved during the save, so an equal item may have been changed instead.")
                        : saved;
                }

                options = options with { After = page.Next };
            } while (options.After is not null && index < ItemIndexMax);

            return options.After is null
                ? new CommandOutcome.ConditionFailed(0)
                : new CommandOutcome.Invalid($"Only the first {Figures.Count(ItemIndexMax)} items can be edited here. Use LSET.");
        }

        // A pop and a push just before the commit pass both conditions if they move an equal item to the index.
        async Task<bool> HasMissedItemAsync() =>
            !ElementText.HaveSameContent(shown, edited)
            && await ReadItemAsync() is ElementReadOutcome.Page page
            && page.Elements.All(item => ElementText.HaveSameContent(item, shown));

        ValueTask<ElementReadOutcome> ReadItemAsync() =>
            store.GetElementsAsync(key, new ElementReadOptions { Name = shown.Name }, cancellationToken);

        ValueTask<CommandOutcome> CommitAsync(params ToystoreCommand[] commands) =>
            store.RunAsync(new CommandRequest(commands) { IsTransaction = true, Database = Databases.Of(key.Span) }, cancellationToken);
    }

    private static ToystoreCommand Expect(ReadOnlyMemory<byte> reply, string command, params object[] arguments) =>
        ToystoreCommand.Of(command, arguments) with
        {
            Expected = new CommandOutcome.Text(reply),
        };
}
