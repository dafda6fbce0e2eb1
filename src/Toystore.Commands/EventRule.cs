using Toystore.Commands.Streams;

namespace Toystore.Commands;

/// <summary>The rule by which a command names its changes in keyspace notifications. It is part of the command's row.</summary>
/// <param name="NameOf">Returns the event of a changed key; null if it has none.</param>
internal sealed record EventRule(Func<ChangedKey, string?> NameOf)
{
    /// <summary>The event of the command's own name, if Redis has one.</summary>
    public static EventRule OwnName { get; } = new(static key => KeyEvents.IfKnown(key.Command));

    /// <summary>The event of the subcommand's name, such as <c>xgroup-create</c>.</summary>
    public static EventRule Subcommand { get; } =
        new(static key => KeyEvents.IfKnown($"{key.Command}-{key.Request.Text(1).ToLowerInvariant()}"));

    /// <summary>The events of a command that sets or removes a key's expiry.</summary>
    public static EventRule Expiry { get; } = new(static key => key.Content.ExpiresAt is null ? "persist" : "expire");

    /// <summary>The events of a command that sets or removes the expiry of fields.</summary>
    public static EventRule FieldExpiry { get; } = new(static key => FieldEventOf(key.Changes) ?? "hpersist");

    /// <summary>The events of <c>RENAME</c>.</summary>
    public static EventRule Rename { get; } = new(static key => key.IsFirst ? "rename_from" : "rename_to");

    /// <summary>The events of <see cref="NodeCommands.Copy"/>.</summary>
    public static EventRule CopyOrRename { get; } = new(static key => key.Request.Is(4, "0"u8) ? "copy_to" : Rename.NameOf(key));

    /// <summary>The events of <c>MOVE</c>.</summary>
    public static EventRule Move { get; } = new(static key => key.IsFirst ? "move_from" : "move_to");

    /// <summary>The events of <c>SMOVE</c>.</summary>
    public static EventRule SetMove { get; } = new(static key => key.IsFirst ? "srem" : "sadd");

    /// <summary>The events of <c>ZADD</c>.</summary>
    public static EventRule AddsScores { get; } =
        new(static key =>
            HasSameMembers(key) ? null
            : key.HasWord("INCR"u8, 2, key.Request.Count - 2) ? "zincr"
            : "zadd"
        );

    /// <summary>The events of <c>HSETEX</c>.</summary>
    public static EventRule SetsFields { get; } =
        Named("hset") with
        {
            SecondOf = static key => key.HasWord("KEEPTTL"u8, 2, 4) ? null : FieldEventOf(key.Changes),
        };

    /// <summary>The events of <c>XADD</c>.</summary>
    public static EventRule AddsEntry { get; } = Named("xadd") with { SecondOf = static key => key.HasLostElements ? "xtrim" : null };

    /// <summary>The events of a command that creates its consumer if that is new.</summary>
    public static EventRule CreatesConsumer { get; } =
        new(static key =>
            key.Changes.Any(static change => change is Change.OfElement { Before: null, After.NameSpan: [StoredBytes.Consumer, ..] })
                ? "xgroup-createconsumer"
                : null
        );

    /// <summary>The events of a command that adds to a collection of any type.</summary>
    public static EventRule AddsElements { get; } = ByType("hset", "sadd", "zadd", "rpush", "xadd");

    /// <summary>The events of a command that removes from a collection of any type.</summary>
    public static EventRule RemovesElements { get; } = ByType("hdel", "srem", "zrem", "lrem", "xdel");

    /// <summary>The function that returns a further event of a key that still exists; null if there never is one.</summary>
    public Func<ChangedKey, string?>? SecondOf { get; init; }

    /// <summary>True if the event of the second key comes before that of the first, also if both are the same key.</summary>
    public bool IsTargetFirst { get; init; }

    /// <summary>Returns the rule of a command that always has the same event.</summary>
    public static EventRule Named(string name) => new(_ => name);

    /// <summary>Returns the rule of a command that has an event unless all its members were there already.</summary>
    public static EventRule AddsMembers(string name) => new(key => HasSameMembers(key) ? null : name);

    /// <summary>Returns the rule of a command that moves an item between lists.</summary>
    public static EventRule ListMove(Func<Words, (bool FromLeft, bool ToLeft)> endsOf) =>
        new(key => key.IsFirst ? (endsOf(key.Request).FromLeft ? "lpop" : "rpop") : (endsOf(key.Request).ToLeft ? "lpush" : "rpush"))
        {
            IsTargetFirst = true,
        };

    private static EventRule ByType(string hash, string set, string sortedSet, string list, string stream) =>
        new(key =>
            key.Content.Collection?.Type switch
            {
                KeyType.Hash => hash,
                KeyType.Set => set,
                KeyType.SortedSet => sortedSet,
                KeyType.List => list,
                _ => stream,
            }
        );

    private static bool HasSameMembers(ChangedKey key) => key.Changes.OfType<Change.OfElement>().All(IsSameMember);

    // A member that is added again is written again, so that it outlasts a concurrent removal.
    private static bool IsSameMember(Change.OfElement change) =>
        change is { Before: { } before, After: { } after } && before.Value.Span.SequenceEqual(after.Value.Span);

    private static string? FieldEventOf(IEnumerable<Change> changes) =>
        changes.OfType<Change.OfElement>().LastOrDefault() switch
        {
            { After: null } => "hdel",
            { After.ExpiresAt: not null } => "hexpire",
            _ => null,
        };
}

/// <summary>A key that a request has just changed.</summary>
/// <param name="Command">The name of the command.</param>
/// <param name="Request">The request.</param>
/// <param name="Content">The key's content afterwards.</param>
/// <param name="IsFirst">True for the request's first key.</param>
/// <param name="Changes">The request's changes of this key.</param>
internal readonly record struct ChangedKey(string Command, Words Request, KeyContent Content, bool IsFirst, IEnumerable<Change> Changes)
{
    /// <summary>True if the request has removed an element.</summary>
    public bool HasLostElements => Changes.Any(static change => change is Change.OfElement { After: null });

    /// <summary>True if the request has a word at an index from <paramref name="start"/> to before <paramref name="end"/>.</summary>
    public bool HasWord(ReadOnlySpan<byte> word, int start, int end)
    {
        for (var index = start; index < end; index++)
        {
            if (Request.Is(index, word))
            {
                return true;
            }
        }

        return false;
    }
}
