namespace Toystore;

/// <summary>The outcome of a read of a collection's elements.</summary>
public abstract record ElementReadOutcome
{
    private ElementReadOutcome() { }

    /// <inheritdoc cref="ReadOutcome.MayBeStale"/>
    public bool MayBeStale { get; init; }

    /// <summary>
    /// A page of elements, as they were at one moment. An element that does not change between the first page and the last appears on one
    /// of the pages.
    /// </summary>
    /// <param name="Type">The type of the collection.</param>
    /// <param name="Count">The number of elements in the whole collection.</param>
    /// <param name="Elements">The elements: sorted by name for a hash or a set, and in the collection's own order for other types.</param>
    /// <param name="Next">The value of <see cref="ElementReadOptions.After"/> for the next page; null on the last page.</param>
    public sealed record Page(CollectionType Type, long Count, IReadOnlyList<CollectionElement> Elements, string? Next) : ElementReadOutcome
    {
        /// <summary>The time at which the collection expires; null for never.</summary>
        public DateTimeOffset? ExpiresAt { get; init; }

        /// <summary>True for a stream as it is stored (<see cref="ElementReadOptions.IsRaw"/>).</summary>
        public bool IsRaw { get; init; }

        /// <summary>The key's version just before the read, for <see cref="CommandRequest.Watched"/>; 0 unless it was wanted.</summary>
        internal long Version { get; init; }
    }

    /// <summary>The key holds nothing. A collection is deleted with its last element, unless it is a stream.</summary>
    public sealed record NotFound : ElementReadOutcome;

    /// <summary>Too few voters or owners answered in time. Nothing is known about the key.</summary>
    public sealed record Unavailable(string Detail) : ElementReadOutcome;

    /// <summary>The cluster is overloaded; retry after a moment.</summary>
    public sealed record Overloaded(TimeSpan RetryAfter) : ElementReadOutcome;

    /// <summary>The request is invalid; <paramref name="Problem"/> says why, and what would be valid.</summary>
    public sealed record Invalid(string Problem) : ElementReadOutcome
    {
        /// <summary>True if the key holds a single value, not a collection.</summary>
        public bool IsWrongType { get; init; }

        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }

    /// <summary>
    /// Returns the outcome of a value's read that has failed for the same reason, so that endpoints report both the same way.
    /// </summary>
    internal ReadOutcome AsFailure() =>
        this switch
        {
            NotFound => new ReadOutcome.NotFound(null),
            Unavailable(var detail) => new ReadOutcome.Unavailable(0, 0, detail),
            Overloaded(var retryAfter) => new ReadOutcome.Overloaded(retryAfter),
            Invalid(var problem) => new ReadOutcome.Invalid(problem),
            _ => throw new InvalidOperationException($"No failure: {this}."),
        };
}

/// <summary>The outcome of adding or removing elements: done, not done or unknown.</summary>
public abstract record ElementWriteOutcome
{
    private ElementWriteOutcome() { }

    /// <summary>At least W members hold the write.</summary>
    /// <param name="Changed">The number of elements that are new, or were removed. Overwritten elements do not count.</param>
    public sealed record Done(int Changed) : ElementWriteOutcome;

    /// <summary>The write was not done, and will not happen later either.</summary>
    public sealed record NotDone(NotDoneReason Reason, string Detail) : ElementWriteOutcome;

    /// <summary>
    /// The write may have been done, or may become visible later. Sending it again does no harm, except that items without a name may then
    /// be in their list twice.
    /// </summary>
    public sealed record Unknown(string Detail) : ElementWriteOutcome;

    /// <summary>The write was not done: the request is invalid; <paramref name="Problem"/> says why, and what would be valid.</summary>
    public sealed record Invalid(string Problem) : ElementWriteOutcome
    {
        /// <summary>True if the key holds a single value, or a collection of another type.</summary>
        public bool IsWrongType { get; init; }

        /// <summary>True if the node refused the client's credentials, or the user lacks the right.</summary>
        internal HiddenFlag IsDenied { get; init; }
    }

    /// <summary>
    /// Returns the outcome of a value's write that has failed for the same reason, so that endpoints report both the same way.
    /// </summary>
    internal WriteOutcome AsFailure() =>
        this switch
        {
            NotDone(var reason, var detail) => new WriteOutcome.NotDone(reason, detail),
            Unknown(var detail) => new WriteOutcome.Unknown(0, 0, detail),
            Invalid(var problem) => new WriteOutcome.Invalid(problem),
            _ => throw new InvalidOperationException($"No failure: {this}."),
        };
}
