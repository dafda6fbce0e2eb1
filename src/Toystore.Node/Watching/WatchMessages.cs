using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Watching;

/// <summary>A request of a node with watchers to an owner (docs/protocols/watch.md).</summary>
internal abstract record WatchRequest
{
    private WatchRequest() { }

    /// <summary>Asks for the next observations of a stream, and waits up to a second for some. Number 0 opens the stream.</summary>
    /// <param name="Stream">The random id of the stream.</param>
    /// <param name="Number">The number of the polls before this one. A poll that is repeated keeps its number.</param>
    /// <param name="Interests">The new interests, with which the answer comes at once; null if they are as before.</param>
    public sealed record Poll(ulong Stream, ulong Number, Interests? Interests) : WatchRequest;

    /// <summary>Has the waiting poll of a stream answered now, or the next one. With <paramref name="Closes"/>, ends the stream.</summary>
    public sealed record Wake(ulong Stream, bool Closes) : WatchRequest;

    /// <summary>Asks for a page of the keys with a prefix in some slots.</summary>
    /// <param name="Slots">The slots.</param>
    /// <param name="Prefix">The prefix.</param>
    /// <param name="Since">The reading for each slot after which changes are wanted; null if none are.</param>
    /// <param name="ListsAll">True if all keys that have a value are wanted.</param>
    /// <param name="After">The key after which the page begins; null for the first page.</param>
    public sealed record Scan(SlotSet Slots, ReadOnlyMemory<byte> Prefix, SlotReadings? Since, bool ListsAll, Key? After) : WatchRequest;
}

/// <summary>The answer to a <see cref="WatchRequest"/>.</summary>
internal abstract record WatchReply
{
    private WatchReply() { }

    /// <summary>The stream has a gap or is unknown, or the owner does not know all slots of a scan.</summary>
    public sealed record Broken : WatchReply;

    /// <summary>Deletes that a scan asks for may have been purged.</summary>
    public sealed record Purged : WatchReply;

    /// <summary>The next part of a stream.</summary>
    /// <param name="Observations">The keys that have changed.</param>
    /// <param name="Events">The events of commands, in their order.</param>
    /// <param name="Report">The state of the owner; null in most replies.</param>
    public sealed record Polled(IReadOnlyList<Observation> Observations, IReadOnlyList<KeyEvent> Events, OwnerReport? Report) : WatchReply;

    /// <summary>A page of a scan. <paramref name="Next"/>: the key after which the next page begins; null after the last one.</summary>
    public sealed record Page(IReadOnlyList<Observation> Observations, Key? Next) : WatchReply;
}

/// <summary>The prefixes that a node's watchers have, and whether any wants the events of commands.</summary>
internal sealed record Interests(IReadOnlyList<ReadOnlyMemory<byte>> Prefixes, bool WantsEvents);

/// <summary>An owner's copy of a key, without values. A changed copy was read after the request for it had arrived.</summary>
internal readonly record struct Observation(Key Key, Container Container, ObservationKind Kind)
{
    /// <summary>True if the copy has expired.</summary>
    public bool IsOfExpiry => Kind is ObservationKind.Expired or ObservationKind.Overtaken;
}

/// <summary>The reasons for an observation.</summary>
internal enum ObservationKind : byte
{
    /// <summary>The copy has changed.</summary>
    Changed,

    /// <summary>The owner's timer has found the copy expired.</summary>
    Expired,

    /// <summary>A write from outside the log has replaced the copy after it had expired.</summary>
    Overtaken,

    /// <summary>The copy has changed, and the owner cannot read all of it.</summary>
    Unreadable,
}

/// <summary>The expiry of a key. <paramref name="IsOfLastField"/>: true if it is a hash that ends with its last field.</summary>
internal readonly record struct KeyExpiry(UnixTime At, bool IsOfLastField);

/// <summary>The event of a command, by its name in keyspace notifications.</summary>
/// <param name="Key">The key.</param>
/// <param name="Name">The name.</param>
/// <param name="Dot">The dot of a plain write, which has to be reported first; <c>default</c> if the write was acknowledged.</param>
internal readonly record struct KeyEvent(Key Key, string Name, Dot Dot)
{
    /// <summary>The expiry that the log's leader has found before a write; null for the event of a command.</summary>
    public KeyExpiry? Expiry { get; init; }
}

/// <summary>
/// The slots whose changes a stream has carried since the last report, and their floors; 0 if observations were left behind.
/// </summary>
internal sealed record OwnerReport(SlotSet Known, SlotReadings Floors);
