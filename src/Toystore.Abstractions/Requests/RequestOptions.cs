using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore;

/// <summary>Options of one read. A property that is null takes the cluster's setting.</summary>
public sealed record ReadOptions
{
    /// <summary>
    /// The number of owners that must answer, 1..N. A read that names its R fails rather than settle for fewer answers, but for R = 1,
    /// which works on either side of a partition: without any owner it finds nothing (<see cref="ReadOutcome.MayBeStale"/>). A read with
    /// R = 1 may miss the last 1 to 5 s of writes, which only the log has.
    /// </summary>
    public int? R { get; init; }

    /// <summary>The policy for concurrent values: show all of them, or the last write only.</summary>
    public ConflictPolicy? Policy { get; init; }

    /// <summary>The time limit of the read, 1 ms to 60 s; 2 s unless configured otherwise.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// True (the default) to accept answers from stand-ins for owners that cannot be reached (Dynamo §4.6), and an answer that
    /// <see cref="ReadOutcome.MayBeStale"/>. False to require a majority: the read then sees every strict write completed before it.
    /// </summary>
    public bool? Sloppy { get; init; }

    /// <summary>
    /// True if the caller does not need the context of the answer. The context is then left out, provided that the node that was asked
    /// coordinates the read. Encoding a context takes as long as some reads do.
    /// </summary>
    internal bool OmitsContext { get; init; }

    /// <summary>True if the read does not count as a use of its key in a cache that evicts, as that of an operator's tool.</summary>
    internal bool IsNoTouch { get; init; }

    /// <summary>
    /// True if the caller has already waited for memory for the value. The read then does not queue again with the reads of large values.
    /// </summary>
    internal bool HasRoom { get; init; }

    /// <summary>True if a write will build on the answer, so that it must not be stale. Not sent to other nodes.</summary>
    internal bool RefusesStale { get; init; }

    /// <summary>True for the read of a Redis client, which obeys the setting <c>without-majority</c>. Not sent to other nodes.</summary>
    internal bool IsOfRedis { get; init; }
}

/// <summary>Options of one write or delete. A property that is null takes the cluster's setting.</summary>
public sealed record WriteOptions
{
    /// <summary>
    /// The versions that the writer had seen, which the write replaces: the context of a read. The context of a write works too if that
    /// write replaced all values (<see cref="WriteOutcome.Done"/>).
    /// </summary>
    public ContextToken? Context { get; init; }

    /// <summary>
    /// The number of copies that must exist before the write counts as done, 1..N: at owners, or at their stand-ins (<see cref="Sloppy"/>).
    /// </summary>
    public int? W { get; init; }

    /// <summary>The conflict policy for this write, in place of the key's own.</summary>
    public ConflictPolicy? Policy { get; init; }

    /// <summary>
    /// The condition that must hold for the write to happen. The leader checks it and writes atomically, so it needs a majority.
    /// </summary>
    public Precondition? Precondition { get; init; }

    /// <summary>An id that makes retries safe: sent again with the same id, it is the same write.</summary>
    public Guid? RequestId { get; init; }

    /// <summary>The durability that an owner must reach before it acknowledges a quorum write. The log is always synced.</summary>
    public WriteDurability? Durability { get; init; }

    /// <summary>The time limit of the write, 1 ms to 60 s; 2 s unless configured otherwise.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>
    /// True (the default) to let stand-ins hold the write in place of owners that cannot be reached, and count towards <see cref="W"/>
    /// (Dynamo §4.6). False to count only owners. Conditional writes are always strict.
    /// </summary>
    public bool? Sloppy { get; init; }

    /// <summary>True if the caller does not need the context of the answer, as with <see cref="ReadOptions.OmitsContext"/>.</summary>
    internal bool OmitsContext { get; init; }

    /// <summary>The update given to <see cref="IToystore.UpdateAsync"/>, on its way to the leader.</summary>
    internal Update? Update { get; init; }

    /// <summary>The try of a .NET client's numbered write, at the node that has got it; null for any other request.</summary>
    internal Calls.CallTry? Try { get; init; }

    /// <summary>True for the write of a Redis client, which obeys the setting <c>without-majority</c>. Not sent to other nodes.</summary>
    internal bool IsOfRedis { get; init; }

    /// <summary>True if the write builds on the present value. The leader then does it, with strict R and W.</summary>
    internal bool DependsOnValue => Precondition is not null || Update is not null;
}

/// <summary>The durability that an owner reaches before it acknowledges a write.</summary>
public enum WriteDurability
{
    /// <summary>Flushed to the owner's disk: the write survives a power loss.</summary>
    Fsync,

    /// <summary>Handed to the owner's operating system: the write survives a crash of the process.</summary>
    Os,
}

/// <summary>A condition that a key must meet for a write to happen.</summary>
public abstract record Precondition
{
    private Precondition() { }

    /// <summary>The key has no value.</summary>
    public sealed record Absent : Precondition;

    /// <summary>The key has a value.</summary>
    public sealed record Present : Precondition;

    /// <summary>The key has a value, and no version that this context does not cover.</summary>
    public sealed record Unchanged(ContextToken Since) : Precondition;
}

/// <summary>The order of a listing.</summary>
public enum ListOrder
{
    /// <summary>The order of the store: by slot, then by a hash of the key. The cheapest way to list many keys.</summary>
    Store,

    /// <summary>The order of the keys' bytes, as in a directory.</summary>
    Name,
}

/// <summary>Options of a listing of keys.</summary>
public sealed record ListOptions
{
    /// <summary>The largest number of keys on one page.</summary>
    public const int LimitMax = 10_000;

    /// <summary>
    /// The prefix of the keys to list; empty for all keys of database 0. To list another database, use its <see
    /// cref="Databases.PrefixOf"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>
    /// The key after which the page begins: <see cref="ListOutcome.Page.Next"/> of the previous page. Null to start from the beginning.
    /// </summary>
    public Key? After { get; init; }

    /// <summary>
    /// The position at which to begin if there is no <see cref="After"/>: the first key of this slot whose hash is this one or higher.
    /// </summary>
    internal (Slot Slot, KeyHash Hash) From { get; init; }

    /// <summary>
    /// True if the caller needs only the number of keys under last-write-wins: <see cref="ListOutcome.Page.Counts"/>. The answer is a page
    /// of keys if they cannot be counted without listing them.
    /// </summary>
    internal bool Counts { get; init; }

    /// <summary>True for a listing of the console, which is not a client's use of the store. Not sent to other nodes.</summary>
    internal bool IsNoTouch { get; init; }

    /// <summary>
    /// The policy that decides whether a key is listed if its value has a later delete as a sibling; with last-write-wins it is not. Null
    /// for the key's own policy.
    /// </summary>
    internal ConflictPolicy? Policy { get; init; }

    /// <summary>The order of the keys; that of the store by default.</summary>
    public ListOrder Order { get; init; }

    /// <summary>
    /// The bytes that end a folder's name, for listings by name that show one level of a tree, as in <c>/</c>. Keys that have them after
    /// the prefix are not listed one by one: their common prefix up to the delimiter is in <see cref="ListOutcome.Page.Prefixes"/>. Empty
    /// to list all keys.
    /// </summary>
    public ReadOnlyMemory<byte> Delimiter { get; init; }

    /// <summary>The largest number of keys to return, 1..<see cref="LimitMax"/>; 1000 by default.</summary>
    public int Limit { get; init; } = 1000;

    /// <summary>The number of owners of each slot that must answer, 1..N.</summary>
    public int? R { get; init; }

    /// <summary>The time limit of the listing, 1 ms to 60 s; 10 s unless configured otherwise.</summary>
    public TimeSpan? Timeout { get; init; }
}
