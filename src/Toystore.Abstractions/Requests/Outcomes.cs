using Toystore.Core;

namespace Toystore;

/// <summary>The outcome of a read.</summary>
public abstract record ReadOutcome
{
    private ReadOutcome() { }

    /// <summary>
    /// The number of answers that came from stand-ins instead of owners. If owners differed, the read first writes the merged values back
    /// to them; then this is the number of stand-ins that took such a copy because an owner accepted no writes. 0 if there were enough
    /// owners: unless it <see cref="MayBeStale"/>, the read then saw every completed strict write, and every later read of this kind sees
    /// what this one shows.
    /// </summary>
    public int StandIns { get; init; }

    /// <summary>
    /// True if the read lacked the leader or its quorum, and was answered by the owners in reach: the values may have been replaced or
    /// deleted elsewhere. Nodes with the setting <c>StaleReads</c> answer like this, and a single owner never with
    /// <see cref="NotFound"/>. Whatever that setting is, a read with R = 1 is marked too if it can reach no owner that serves the key.
    /// </summary>
    public bool MayBeStale { get; init; }

    /// <summary>True if the key has a local prefix, so that it takes no conditional write.</summary>
    internal HiddenFlag IsLocal { get; init; }

    /// <summary>The key has a value, or several that were written concurrently.</summary>
    /// <param name="Values">At least one value. The last one is the last write.</param>
    /// <param name="Context">The context to send with a write that replaces all these values.</param>
    public sealed record Found(IReadOnlyList<Value> Values, ContextToken Context) : ReadOutcome;

    /// <summary>The key has no value.</summary>
    /// <param name="Context">The versions that were deleted, if any: a write with this context replaces no value that is written meanwhile.
    /// Null if the caller asked for no context.</param>
    public sealed record NotFound(ContextToken? Context) : ReadOutcome;

    /// <summary>Too few voters or owners answered in time. Nothing is known about the key.</summary>
    public sealed record Unavailable(int Needed, int Got, string Detail) : ReadOutcome
    {
        private readonly HiddenFlag _isTransient;

        /// <summary>The detail, with the number of answers if they were too few.</summary>
        internal string Explanation => Got < Needed ? $"{Got} of {Needed} owners answered. {Detail}" : Detail;

        /// <inheritdoc cref="WriteOutcome.NotDone.IsTransient"/>
        internal bool IsTransient
        {
            get => _isTransient.Value;
            init => _isTransient = new(value);
        }
    }

    /// <summary>The cluster is overloaded; retry after a moment.</summary>
    public sealed record Overloaded(TimeSpan RetryAfter) : ReadOutcome;

    /// <summary>The request is invalid; <paramref name="Problem"/> says why, and what would be valid.</summary>
    public sealed record Invalid(string Problem) : ReadOutcome
    {
        /// <summary>True if the key holds a collection, which has no single value: see <see cref="IToystore.GetElementsAsync"/>.</summary>
        public bool IsCollection => Problem == RequestRules.HoldsCollection;

        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }
}

/// <summary>
/// The outcome of a write or delete: done, not done or unknown. A write whose outcome is unknown is never reported as done or not done.
/// </summary>
public abstract record WriteOutcome
{
    private WriteOutcome() { }

    /// <summary>At least W members hold the write.</summary>
    /// <param name="Context">The versions that the writer had seen, and this write. This write may be left out if it is a sibling of a
    /// value that the writer had not seen; the next write with this context then becomes a sibling of both. To replace all values, send the
    /// context of a read.</param>
    /// <param name="Copies">The number of members known to hold the write: owners and stand-ins.</param>
    /// <param name="Durability">The weakest durability that any of these members promised.</param>
    public sealed record Done(ContextToken Context, int Copies, WriteDurability Durability) : WriteOutcome
    {
        /// <summary>The number of copies that stand-ins hold in place of owners. Stand-ins deliver them once the owners are back.</summary>
        public int StandIns { get; init; }

        /// <summary>The result of an update; null for other writes.</summary>
        public UpdateResult? Update { get; init; }
    }

    /// <summary>The write was not done: the key does not meet the precondition.</summary>
    /// <param name="Context">The present versions of the key; null if the store gives none.</param>
    public sealed record PreconditionFailed(ContextToken? Context) : WriteOutcome;

    /// <summary>The write was not done, and will not happen later either.</summary>
    public sealed record NotDone(NotDoneReason Reason, string Detail) : WriteOutcome
    {
        /// <summary>The number by which nodes recognize the refusal.</summary>
        internal RefusalCode Code { get; init; }

        /// <summary>
        /// True if the request is unavailable although the owners may be reachable: a node is starting, stopping or overloaded, the owners
        /// have changed, or the request came too late.
        /// </summary>
        internal bool IsTransient { get; init; }

        /// <summary>True if the reason and the detail are equal.</summary>
        public bool Equals(NotDone? other) => other is not null && Reason == other.Reason && Detail == other.Detail;

        /// <inheritdoc/>
        public override int GetHashCode() => HashCode.Combine(Reason, Detail);
    }

    /// <summary>
    /// Fewer than W owners are known to hold the write, but some member holds it, or may hold it. The write may become visible later.
    /// Sending it again with the same request id does no harm.
    /// </summary>
    public sealed record Unknown(int Needed, int Got, string Detail) : WriteOutcome
    {
        /// <summary>
        /// The versions that the write replaces, if the coordinator determined them itself
        /// (<see cref="Core.Placement.ConflictPolicy.Replace"/>). Repeat the write with this context, or it may replace values that were
        /// written after it. Null if there are none, or if the connection broke.
        /// </summary>
        public ContextToken? Context { get; init; }
    }

    /// <summary>The write was not done: the request is invalid; <paramref name="Problem"/> says why, and what would be valid.</summary>
    public sealed record Invalid(string Problem) : WriteOutcome
    {
        /// <summary>True if the key holds a collection, which has no single value to update.</summary>
        public bool IsCollection => Problem == RequestRules.HoldsCollection;

        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }
}

/// <summary>The reason why a write was not done.</summary>
public enum NotDoneReason
{
    /// <summary>A majority of the voters, or W owners, cannot be reached.</summary>
    Unavailable,

    /// <summary>The cluster is overloaded; retry after a moment.</summary>
    Overloaded,

    /// <summary>The owners' disks are full.</summary>
    DiskFull,

    /// <summary>The owners' disks are read-only.</summary>
    ReadOnly,

    /// <summary>The key has too many concurrent values already: read it and write with the context.</summary>
    TooManySiblings,

    /// <summary>The value is larger than the cluster allows.</summary>
    TooLarge,

    /// <summary>The update adds to a value that is not a number.</summary>
    NotANumber,

    /// <summary>The sum is too large, or too small, to be stored.</summary>
    OutOfRange,
}

/// <summary>The outcome of a listing.</summary>
public abstract record ListOutcome
{
    private ListOutcome() { }

    /// <summary>A page of keys. Every key that exists throughout the listing is on one of the pages.</summary>
    /// <param name="Keys">The keys in order; may be empty although more pages follow.</param>
    /// <param name="Next">The value of <see cref="ListOptions.After"/> for the next page; null on the last page.</param>
    public sealed record Page(IReadOnlyList<Key> Keys, Key? Next) : ListOutcome
    {
        /// <summary>
        /// The distinct prefixes of further keys, each up to the delimiter, in order; empty without <see cref="ListOptions.Delimiter"/>.
        /// They count towards <see cref="ListOptions.Limit"/>. Use one as the prefix of another listing to see its keys.
        /// </summary>
        public IReadOnlyList<Key> Prefixes { get; init; } = [];

        /// <summary>The keys and prefixes of the page, in the order of the listing.</summary>
        internal IEnumerable<Key> Entries => Prefixes.Count == 0 ? Keys : Keys.Concat(Prefixes).Order();

        /// <summary>
        /// The numbers of all keys, if they were requested (<see cref="ListOptions.Counts"/>) and can be determined. The page then lists no
        /// keys.
        /// </summary>
        internal KeyCounts? Counts { get; init; }
    }

    /// <summary>Too few owners of some slot answered in time.</summary>
    public sealed record Unavailable(string Detail) : ListOutcome
    {
        private readonly HiddenFlag _isTransient;

        /// <inheritdoc cref="WriteOutcome.NotDone.IsTransient"/>
        internal bool IsTransient
        {
            get => _isTransient.Value;
            init => _isTransient = new(value);
        }
    }

    /// <summary>The cluster is overloaded; retry after a moment.</summary>
    public sealed record Overloaded(TimeSpan RetryAfter) : ListOutcome;

    /// <summary>The request is invalid; <paramref name="Problem"/> says why, and what would be valid.</summary>
    public sealed record Invalid(string Problem) : ListOutcome
    {
        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }
}
