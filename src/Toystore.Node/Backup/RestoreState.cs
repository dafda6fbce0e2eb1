using Toystore.Queues;

namespace Toystore.Node.Backup;

/// <summary>The order for a restore.</summary>
/// <param name="Backup">The id of the backup.</param>
/// <param name="Mode">The fate of keys that have a value.</param>
/// <param name="Prefix">The prefix of the keys to restore.</param>
/// <param name="To">The prefix that they get in its place; null for the same.</param>
/// <param name="ExpiredLive">The time for which expired values live again; null to leave them out.</param>
/// <param name="Queues">The fate of work queues that the cluster has too; null to refuse the restore if there are any.</param>
internal sealed record RestoreOrder(
    string Backup,
    RestoreMode Mode,
    string Prefix,
    string? To,
    TimeSpan? ExpiredLive,
    QueueFate? Queues = null
);

/// <summary>A work queue in the plan of a restore.</summary>
/// <param name="Queue">The queue, by its name in the cluster.</param>
/// <param name="Fate">The fate.</param>
/// <param name="Slots">The slots of the backup that have its keys; none for a queue that an exact restore deletes.</param>
/// <param name="Problem">The reason why it cannot be restored; null if it can.</param>
internal sealed record PlannedQueue(StoredQueue Queue, QueueFate Fate, int[] Slots, string? Problem);

/// <summary>The state of a restore, as it is stored at the place of its backup.</summary>
/// <param name="Id">The id.</param>
/// <param name="Cluster">The name of the cluster that is written (<see cref="RestoreRun.NameOf"/>).</param>
/// <param name="Begun">The time at which it first began, by that cluster's clock.</param>
/// <param name="Order">The order.</param>
internal sealed record RestoreState(Guid Id, string Cluster, DateTimeOffset Begun, RestoreOrder Order)
{
    private const int ExamplesMax = 10;

    /// <summary>The slot of the first entry that is not known to be done.</summary>
    public int Slot { get; set; }

    /// <summary>The position of that entry in its slot.</summary>
    public long Entry { get; set; }

    /// <summary>
    /// The outcome already counted for the large collection that this entry belongs to, whose remaining parts are restored whatever its key
    /// holds by now. Null if no such collection is in progress.
    /// </summary>
    public Restored? Decided { get; set; }

    /// <summary>True if this restore has taken the place of one that left half a collection, which it is to replace.</summary>
    public bool InheritsHalfCollection { get; set; }

    /// <summary>The work queues that are not done yet; null until their fates are decided.</summary>
    public List<PlannedQueue>? Queues { get; set; }

    /// <summary>True once the work queues to replace are deleted.</summary>
    public bool HasDeletedQueues { get; set; }

    /// <summary>The number of keys for each outcome.</summary>
    public Dictionary<Restored, long> Counts { get; set; } = [];

    /// <summary>The first keys for each outcome, with the reason for those that were refused.</summary>
    public Dictionary<Restored, List<string>> Examples { get; set; } = [];

    /// <summary>The slots that were left out in whole or in part, since the backup is damaged.</summary>
    public SortedSet<int> DamagedSlots { get; set; } = [];

    /// <summary>
    /// The slots in which an exact restore may have left keys, since the backup or the cluster could not tell all of theirs.
    /// </summary>
    public SortedSet<int> InexactSlots { get; set; } = [];

    /// <summary>True if abandoning the restore may leave half a collection, which looks like a client's value.</summary>
    public bool MayLeaveHalfCollection() => Decided is not null || InheritsHalfCollection;

    /// <summary>Counts a key.</summary>
    public void Count(Restored outcome, Core.Key key, string? problem = null)
    {
        Counts[outcome] = Counts.GetValueOrDefault(outcome) + 1;
        if (Counts[outcome] <= ExamplesMax)
        {
            Examples[outcome] = [.. Examples.GetValueOrDefault(outcome, []), problem is null ? $"{key}" : $"{key}: {problem}"];
        }
    }

    /// <summary>Takes back the count of a key.</summary>
    public void Uncount(Restored outcome, Core.Key key)
    {
        Examples[outcome].Remove($"{key}");
        if (--Counts[outcome] == 0)
        {
            Counts.Remove(outcome);
            Examples.Remove(outcome);
        }
    }
}
