namespace Toystore.Queues;

/// <summary>A queue at one moment, as operators see it.</summary>
/// <param name="At">The cluster's time.</param>
/// <param name="Counts">The numbers of its jobs.</param>
/// <param name="IsPaused">True if it hands out no jobs.</param>
/// <param name="Completed">A counter of completed jobs, for rates. It begins again at 0 after the queue has been idle.</param>
/// <param name="LongestWait">The time for which the oldest job has been due, or its lease expired; zero if there is none.</param>
/// <param name="Hosts">The hosts that have announced themselves within the last 45 s.</param>
/// <param name="Types">The registered types, also those that no live host has.</param>
/// <param name="Stranded">The due jobs that no live host can run, as far as <see cref="SearchedTo"/>.</param>
internal sealed record QueueReport(
    DateTimeOffset At,
    WorkQueueCounts Counts,
    bool IsPaused,
    long Completed,
    TimeSpan LongestWait,
    IReadOnlyList<HostReport> Hosts,
    IReadOnlyList<string> Types,
    IReadOnlyList<StrandedJobs> Stranded
)
{
    /// <summary>The last job that the search for stranded jobs has read; null if it has read all.</summary>
    public JobCursor? SearchedTo { get; init; }

    /// <summary>The number of leases that have not expired.</summary>
    public long LiveLeases { get; init; }

    /// <summary>The number of its schedules.</summary>
    public long Schedules { get; init; }

    /// <summary>
    /// True if jobs have waited for a minute, and nothing suggests that anybody works on the queue. Callers of
    /// <see cref="WorkQueue{T}.ReceiveAsync"/> show only by their leases.
    /// </summary>
    public bool IsUnattended =>
        !IsPaused && Hosts.Count == 0 && LongestWait >= TimeSpan.FromMinutes(1) && (LiveLeases == 0 || Counts.Ready == 0);
}

/// <summary>A host that works on a queue: its machine and process, the time of its last announcement, and its types.</summary>
internal sealed record HostReport(string Name, DateTimeOffset SeenAt, IReadOnlyList<string> Types);

/// <summary>The due jobs of one type that no live host can run.</summary>
internal sealed record StrandedJobs(string Type, long Count);

/// <summary>The outcome of changing a schedule, or of forgetting a type. The scripts return these numbers.</summary>
internal enum ChangeOutcome
{
    /// <summary>A live host has it, so it would come back.</summary>
    InUse = -1,

    /// <summary>The queue has none of this name.</summary>
    NotFound = 0,

    /// <summary>The change was made.</summary>
    Done = 1,
}
