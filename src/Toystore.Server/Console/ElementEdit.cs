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
                CollectionType.List => May("lset", KeyUse.Write),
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
            CollectionType.List => await SaveItemAsync(store, key, shown, edited, cancellationToken),
            _ => throw new InvariantException($"the elements of a {type} cannot be edited"),
        };

        ValueTask<CommandOutcome> CommitAsync(params ToystoreCommand[] commands) =>
            store.RunAsync(new CommandRequest(commands) { IsTransaction = true, Database = Databases.Of(key.Span) }, cancellationToken);
    }

    // An item's index changes with every push and pop at the head. So it is looked up by the item's position, while the list is watched.
    private static async Task<CommandOutcome> SaveItemAsync(
        IToystore store,
        Key key,
        CollectionElement shown,
        CollectionElement edited,
        CancellationToken cancellationToken
    )
    {
        var found = await store.GetElementsAsync(key, new ElementReadOptions { Name = shown.Name, WantsVersion = true }, cancellationToken);
        if (
            found is not ElementReadOutcome.Page { Elements: [var item], Version: var version }
            || !ElementText.HaveSameContent(item, shown)
        )
        {
            return FailureOf(found);
        }

        var options = new ElementReadOptions { Limit = ElementReadOptions.LimitMax };
        for (var index = 0L; index < ItemIndexMax; )
        {
            var outcome = await store.GetElementsAsync(key, options, cancellationToken);
            if (outcome is not ElementReadOutcome.Page page)
            {
                return FailureOf(outcome);
            }

            var before = page.Elements.TakeWhile(each => !each.Name.Span.SequenceEqual(shown.Name.Span)).Count();
            index += before;
            if (before < page.Elements.Count)
            {
                var request = new CommandRequest([ToystoreCommand.Of("LSET", Databases.NameOf(key), index, edited.Value)])
                {
                    IsTransaction = true,
                    Database = Databases.Of(key.Span),
                    Watched = [(key, version)],
                };
                var saved = await store.RunAsync(request, cancellationToken);
                return saved is CommandOutcome.Nothing ? new CommandOutcome.ConditionFailed(0) : saved;
            }

            if (page.Next is null)
            {
                return new CommandOutcome.ConditionFailed(0);
            }

            options = options with { After = page.Next };
        }

        return new CommandOutcome.Invalid($"Only the first {Figures.Count(ItemIndexMax)} items can be edited here. Use LSET.");
    }

    private static CommandOutcome FailureOf(ElementReadOutcome read) =>
        read is not ElementReadOutcome.Page && Outcomes.Say(read.AsFailure()) is { } problem
            ? new CommandOutcome.NotDone(NotDoneReason.Unavailable, problem)
            : new CommandOutcome.ConditionFailed(0);

    private static ToystoreCommand Expect(ReadOnlyMemory<byte> reply, string command, params object[] arguments) =>
        ToystoreCommand.Of(command, arguments) with
        {
            Expected = new CommandOutcome.Text(reply),
        };
}
