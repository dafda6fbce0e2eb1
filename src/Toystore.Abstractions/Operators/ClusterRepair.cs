namespace Toystore;

/// <summary>
/// The state of anti-entropy, which keeps the members' copies equal, as <c>toystore repair status</c> and <c>GET /v1/cluster/repair</c>
/// show it.
/// </summary>
/// <param name="PairsEqual">Pairs of members whose hash trees are equal now over the slots that both own.</param>
/// <param name="PairsDiffering">Pairs of members whose hash trees differ. While clients write, a pair differs for as long as a write is in
/// flight. A difference that lasts for minutes means that something is being repaired.</param>
/// <param name="PairsUnknown">Pairs of members of which one did not answer, or has not scanned all its slots.</param>
/// <param name="Members">Every member that answered, by id; for a report on one slot, only the slot's owners.</param>
/// <param name="Unknown">Members that did not answer.</param>
public sealed record RepairReport(
    int PairsEqual,
    int PairsDiffering,
    int PairsUnknown,
    IReadOnlyList<NodeRepair> Members,
    IReadOnlyList<string> Unknown
);

/// <summary>The state of one node's repairs. Counters start at 0 with the node's process.</summary>
/// <param name="Id">The node id.</param>
/// <param name="Slots">The number of slots that the node owns; 1 for a report on one slot.</param>
/// <param name="SlotsScanned">The number of those slots that have a hash tree, and so can be compared: all of them, except for some time
/// after a start.</param>
/// <param name="SlotsUnknown">The number of those slots that the node does not vouch for: its disk lost some of their data, and other
/// owners have not restored it yet.</param>
/// <param name="SlotsWithoutFloor">The number of those slots that have no floor yet, so that their tombstones are kept.</param>
/// <param name="OldestFloorSeconds">The age of the lowest floor among the other slots, in seconds. Tombstones from before it are purged.
/// Null if no slot has a floor.</param>
/// <param name="BytesPerSecond">The present limit on the speed of repairs, in bytes per second.</param>
/// <param name="BackgroundShare">The share of its repair speed that the node uses now, 1/64 to 1. It falls while clients would notice the
/// repairs.</param>
/// <param name="LatencySeconds">The recent latency of client requests at this node, 99th percentile, in seconds; 0 if not known.</param>
/// <param name="IdleLatencySeconds">The same latency while nothing was being repaired; 0 if not known.</param>
/// <param name="ReadRepairs">Reads coordinated by this node that found different copies and repaired them. The counts in <c>Peers</c> do
/// not include them.</param>
/// <param name="CorruptRecords">The number of times that a record was read and failed its checksum.</param>
/// <param name="RestoredRecords">Damaged records that other owners have restored.</param>
/// <param name="DamagedRecords">Records that are known to be damaged and are not restored yet.</param>
/// <param name="Scrub">The progress of verifying the disk; null if that is switched off.</param>
/// <param name="Peers">The members that share slots with this node, by id.</param>
public sealed record NodeRepair(
    string Id,
    int Slots,
    int SlotsScanned,
    int SlotsUnknown,
    int SlotsWithoutFloor,
    double? OldestFloorSeconds,
    double BytesPerSecond,
    double BackgroundShare,
    double LatencySeconds,
    double IdleLatencySeconds,
    long ReadRepairs,
    long CorruptRecords,
    long RestoredRecords,
    long DamagedRecords,
    ScrubProgress? Scrub,
    IReadOnlyList<PeerRepair> Peers
)
{
    /// <summary>
    /// Bytes of keys and records that the node sent in anti-entropy sessions that it began, including those for slots that move.
    /// </summary>
    public long BytesSent { get; init; }

    /// <summary>Bytes of keys and records that the node received in anti-entropy sessions that it began.</summary>
    public long BytesReceived { get; init; }
}

/// <summary>
/// The progress of a node that reads and verifies everything on its disk, pass after pass. Counters start at 0 with its process.
/// </summary>
/// <param name="Done">The finished part of this pass, 0 to 1; 0 between two passes.</param>
/// <param name="Rounds">The number of finished passes.</param>
/// <param name="Records">The number of records verified, in all passes.</param>
/// <param name="Bytes">The bytes of these records.</param>
public sealed record ScrubProgress(double Done, long Rounds, long Records, long Bytes);

/// <summary>
/// The state of repairs between a node and another owner of its slots: the last anti-entropy session that the node began. For a report on
/// one slot, the last session that was requested for that slot.
/// </summary>
/// <param name="Id">The id of the other owner.</param>
/// <param name="Away">True if the other owner accepts no connection, or is considered dead. It is compared as soon as it is back.</param>
/// <param name="Ordered">True if an operator requested a comparison (<c>toystore repair now</c>) that is not finished.</param>
/// <param name="BeganSeconds">The time since the session began, in seconds; null if there was none yet.</param>
/// <param name="TookSeconds">The duration of the session, in seconds.</param>
/// <param name="SlotsCompared">The number of slots that the session compared.</param>
/// <param name="SlotsUnfinished">The number of those slots that the session did not finish. The next session continues with them.</param>
/// <param name="KeysSent">Keys that were missing or out of date at the other owner. After a requested comparison, the sum over all its
/// sessions.</param>
/// <param name="KeysReceived">Keys that were missing or out of date at this node; summed in the same way.</param>
/// <param name="BytesSent">Bytes of keys and records sent; summed in the same way.</param>
/// <param name="BytesReceived">Bytes of keys and records received; summed in the same way.</param>
/// <param name="Problem">The reason why the session did not begin, or ended early, in one sentence; null if all went well.</param>
/// <param name="Trees">A hash over the trees of all the slots that both nodes own. Both report the same hash if they hold the same data.
/// Null while some slots are not scanned.</param>
public sealed record PeerRepair(
    string Id,
    bool Away,
    bool Ordered,
    double? BeganSeconds,
    double TookSeconds,
    int SlotsCompared,
    int SlotsUnfinished,
    long KeysSent,
    long KeysReceived,
    long BytesSent,
    long BytesReceived,
    string? Problem,
    string? Trees
);
