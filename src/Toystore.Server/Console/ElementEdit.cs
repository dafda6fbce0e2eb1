using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Server.Access;

namespace Toystore.Server.Console;

/// <summary>Adds, changes and removes single elements. None of these replaces or removes anything that was not shown.</summary>
internal static class ElementEdit
{
    /// <summary>The largest value that can be edited, in bytes. Even if every byte is escaped, it fits a message to the node.</summary>
    public const int BytesMax = 64 << 10;

    private const int ItemIndexMax = 100_000;

    /// <summary>True if the elements of a type can be edited, and a user may run every command that saving takes.</summary>
    public static bool IsAllowed(Permit? permit, Key key, CollectionType type)
    {
        return MayTransact(permit)
            && type switch
            {
                CollectionType.Hash => May("hget", KeyUse.Read) && May("hsetex", KeyUse.Write),
                CollectionType.SortedSet => May("zscore", KeyUse.Read) && May("zadd", KeyUse.Write),
                CollectionType.List => May("lset", KeyUse.Write),
                _ => false,
            };

        bool May(string command, KeyUse use) => permit?.May(Rights.Of(command), key.Span, use) == true;
    }

    /// <summary>True if a user may run transactions.</summary>
    public static bool MayTransact(Permit? permit) => permit?.May(Rights.Of("multi")) == true && permit.May(Rights.Of("exec"));

    /// <summary>True if elements of a type can be added, and a user may do it.</summary>
    public static bool MayAdd(Permit? permit, Key key, CollectionType type) =>
        type != CollectionType.Stream && permit?.May(Rights.Of(AdditionOf(key, type, new(default)).Name), key.Span, KeyUse.Write) == true;

    /// <summary>True if a user may remove elements of a type.</summary>
    public static bool MayRemove(Permit? permit, Key key, CollectionType type) =>
        permit?.May(type == CollectionType.Stream ? Rights.Of("xdel") : GuardedStore.Remove, key.Span, KeyUse.Write) == true;

    /// <summary>Adds an element. Returns the number 0, and changes nothing, if there is one of that name.</summary>
    public static ValueTask<CommandOutcome> AddAsync(
        IToystore store,
        Key key,
        CollectionType type,
        CollectionElement element,
        CancellationToken cancellationToken
    ) => store.ExecuteAsync(AdditionOf(key, type, element), cancellationToken);

    /// <summary>Removes an element. Returns <see cref="CommandOutcome.ConditionFailed"/> if it has changed or is gone.</summary>
    public static async Task<CommandOutcome> RemoveAsync(
        IToystore store,
        Permit? permit,
        Key key,
        CollectionType type,
        CollectionElement shown,
        CancellationToken cancellationToken
    )
    {
        var name = Databases.NameOf(key);
        var removal = type == CollectionType.Hash ? "hdel" : "zrem";
        if (
            type is CollectionType.Hash or CollectionType.SortedSet
            && IsAllowed(permit, key, type)
            && permit!.May(Rights.Of(removal), key.Span, KeyUse.Write)
        )
        {
            return await CommitAsync(
                store,
                key,
                [Unchanged(key, type, shown), ToystoreCommand.Of(removal, name, shown.Name)],
                cancellationToken
            );
        }

        // Members and entries never change. No command removes an item by its position, so it is compared just before.
        var found = await store.GetElementsAsync(key, new ElementReadOptions { Name = shown.Name }, cancellationToken);
        if (
            found is not ElementReadOutcome.Page { Elements: [var element] } page
            || page.Type != type
            || !ElementText.HaveSameContent(element, shown)
        )
        {
            return FailureOf(found);
        }

        if (type == CollectionType.Stream)
        {
            return await store.ExecuteAsync(KeyCommand.Of("XDEL", key, shown.Name), cancellationToken);
        }

        var outcome = await store.RemoveElementsAsync(key, [shown.Name], cancellationToken);
        return outcome switch
        {
            ElementWriteOutcome.Done(var count) => new CommandOutcome.Number(count),
            ElementWriteOutcome.NotDone(var reason, var detail) => new CommandOutcome.NotDone(reason, detail),
            ElementWriteOutcome.Unknown(var detail) => new CommandOutcome.Unknown(detail),
            ElementWriteOutcome.Invalid(var problem) => new CommandOutcome.Invalid(problem),
            _ => throw new InvariantException($"an unknown outcome: {outcome}"),
        };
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
        if (type == CollectionType.List)
        {
            return await SaveItemAsync(store, key, shown, edited, cancellationToken);
        }

        var change =
            type == CollectionType.Hash
                ? ToystoreCommand.Of("HSETEX", name, "KEEPTTL", "FIELDS", 1, shown.Name, edited.Value)
                : ToystoreCommand.Of("ZADD", name, edited.Score, shown.Name);
        return await CommitAsync(store, key, [Unchanged(key, type, shown), change], cancellationToken);
    }

    private static KeyCommand AdditionOf(Key key, CollectionType type, CollectionElement element) =>
        type switch
        {
            CollectionType.Hash => KeyCommand.Of("hsetnx", key, element.Name, element.Value),
            CollectionType.Set => KeyCommand.Of("sadd", key, element.Name),
            CollectionType.SortedSet => KeyCommand.Of("zadd", key, "NX", element.Score, element.Name),
            CollectionType.List => KeyCommand.Of("rpush", key, element.Value),
            _ => throw new InvariantException($"no element can be added to a {type}"),
        };

    private static ToystoreCommand Unchanged(Key key, CollectionType type, CollectionElement shown) =>
        type switch
        {
            CollectionType.Hash => Expect(shown.Value, "HGET", Databases.NameOf(key), shown.Name),
            CollectionType.SortedSet => Expect(
                Encoding.ASCII.GetBytes(Doubles.Shortest(shown.Score)),
                "ZSCORE",
                Databases.NameOf(key),
                shown.Name
            ),
            _ => throw new InvariantException($"no command compares an element of a {type}"),
        };

    private static ValueTask<CommandOutcome> CommitAsync(
        IToystore store,
        Key key,
        ToystoreCommand[] commands,
        CancellationToken cancellationToken
    ) => store.RunAsync(new CommandRequest(commands) { IsTransaction = true, Database = Databases.Of(key.Span) }, cancellationToken);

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
