using System.Text;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>
/// A work queue as restores and imports see it: the keys <c>queue:{NAME}:...</c> of one database. Its <em>parts</em> are the collections
/// that only make sense together. Its other keys, signals and receipts, each stand alone.
/// </summary>
/// <param name="Database">The database.</param>
/// <param name="Name">The name of the queue.</param>
internal sealed record StoredQueue(int Database, string Name)
{
    private static readonly byte[] Prefix = Encoding.UTF8.GetBytes(QueueKeys.Prefix);

    // In the order of QueuePart.
    private static readonly (string Suffix, CollectionType Type)[] Parts =
    [
        ("jobs", CollectionType.Hash),
        ("states", CollectionType.Hash),
        ("waiting", CollectionType.SortedSet),
        ("leased", CollectionType.SortedSet),
        ("dead", CollectionType.SortedSet),
        ("errors", CollectionType.Hash),
        ("failures", CollectionType.SortedSet),
        ("completed", CollectionType.SortedSet),
        ("clock", CollectionType.Hash),
        ("types", CollectionType.Hash),
        ("receipt:hosts", CollectionType.Hash),
        ("recurring", CollectionType.Hash),
        ("schedules", CollectionType.Hash),
        ("triggers", CollectionType.Hash),
        ("receipt:control", CollectionType.Hash),
        ("receipt:index", CollectionType.SortedSet),
    ];

    /// <summary>Returns the queue of a key; null if it has none.</summary>
    public static StoredQueue? Of(Key key) => Split(key.Span)?.Queue;

    /// <summary>
    /// Returns the part that a key is; null if it is none. Another program may use such a name for another <paramref name="type"/>, which
    /// is null if it is unknown.
    /// </summary>
    public static QueuePart? PartOf(Key key, CollectionType? type) =>
        Split(key.Span) is var (_, suffix)
        && Array.FindIndex(Parts, part => part.Suffix == suffix && part.Type == (type ?? part.Type)) is >= 0 and var index
            ? (QueuePart)index
            : null;

    /// <summary>Returns the type of a part.</summary>
    public static CollectionType TypeOf(QueuePart part) => Parts[(int)part].Type;

    /// <summary>True if keys with a prefix can belong to a queue.</summary>
    public static bool MayBeUnder(ReadOnlySpan<byte> prefix) => prefix.StartsWith(Prefix) || Prefix.AsSpan().StartsWith(prefix);

    /// <summary>True if a prefix can select some keys of a queue without the others.</summary>
    public static bool IsSplitBy(ReadOnlySpan<byte> prefix) => Split(prefix) is { Suffix.Length: > 0 };

    /// <summary>Returns the key of a part, without the database.</summary>
    public Key KeyOf(QueuePart part) => $"{QueueKeys.Prefix}{Name}}}:{Parts[(int)part].Suffix}";

    /// <inheritdoc/>
    public override string ToString() => Database == 0 ? Name : FormattableString.Invariant($"{Name} (database {Database})");

    private static (StoredQueue Queue, string Suffix)? Split(ReadOnlySpan<byte> key)
    {
        var name = Databases.NameOf(key);
        if (!name.StartsWith(Prefix) || !Utf8.IsValid(name))
        {
            return null;
        }

        return Encoding.UTF8.GetString(name[Prefix.Length..]).Split("}:", 2) is [var queue, var suffix] && QueueKeys.IsValid(queue)
            ? (new StoredQueue(Databases.Of(key), queue), suffix)
            : null;
    }
}

/// <summary>A collection of a work queue (<see cref="QueueKeys"/>). Those before <see cref="Completed"/> have an element per job.</summary>
internal enum QueuePart
{
    Jobs,
    States,
    Waiting,
    Leased,
    Dead,
    Errors,
    Failures,
    Completed,
    Clock,
    Types,
    Hosts,
    Recurring,
    Schedules,
    Triggers,
    Control,
    Index,
}
