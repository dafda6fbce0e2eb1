namespace Toystore.Node.Backup;

/// <summary>The snapshots under which a backup reads some slots of a row, from their beginning to their end.</summary>
internal sealed class RowSnapshots(RetryingCluster cluster)
{
    private static readonly TimeSpan BetweenRenewals = Rounds.SlotSnapshots.UnusedMax / 6;

    private Dictionary<int, SlotSnapshot> _held = [];
    private long _renewed;

    /// <summary>The snapshots that have begun, and are not known to be gone.</summary>
    public SlotSnapshot[] Held => [.. _held.Values];

    /// <summary>
    /// Begins a snapshot of each slot whose leader can be reached. Returns the slots that are empty, and need no reading.
    /// </summary>
    public async Task<int[]> BeginAsync(int[] slots, CancellationToken cancellationToken)
    {
        var answer = await AskAsync(
            SnapshotStep.Begin,
            [.. slots.Select(static slot => new SlotSnapshot(slot, 0, false))],
            cancellationToken
        );
        _held = answer.Held.ToDictionary(static each => each.Slot);
        _renewed = cluster.Time.GetTimestamp();
        return answer.Empty;
    }

    /// <summary>Returns the id of a slot's snapshot; null if it has none.</summary>
    public long? IdOf(int slot) => _held.GetValueOrDefault(slot)?.Id;

    /// <summary>Notes that a read has not found the snapshot of a slot.</summary>
    public void NoteLost(int slot) => _held.Remove(slot);

    /// <summary>Keeps the snapshots from expiring. Call it between any two reads.</summary>
    public async Task KeepAsync(CancellationToken cancellationToken)
    {
        if (_held.Count > 0 && cluster.Time.GetElapsedTime(_renewed) >= BetweenRenewals)
        {
            _renewed = cluster.Time.GetTimestamp();
            await AskAsync(SnapshotStep.Keep, Held, cancellationToken);
        }
    }

    /// <summary>Ends the snapshots of slots that have been read. Returns the slots that were read at one moment.</summary>
    public async Task<int[]> EndAsync(IEnumerable<int> slots, CancellationToken cancellationToken)
    {
        SlotSnapshot[] ended = [.. slots.Where(_held.ContainsKey).Select(slot => _held[slot])];
        Array.ForEach(ended, each => _held.Remove(each.Slot));
        return ended.Length == 0
            ? []
            : [.. (await AskAsync(SnapshotStep.End, ended, cancellationToken)).Held.Select(static each => each.Slot)];
    }

    private Task<SnapshotAnswer> AskAsync(SnapshotStep step, SlotSnapshot[] snapshots, CancellationToken cancellationToken) =>
        cluster.AskAsync(its => its.SnapshotAsync(new SnapshotOrder(step, snapshots), cancellationToken), cancellationToken);
}
