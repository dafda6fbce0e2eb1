using Toystore.Core;

namespace Toystore;

/// <summary>
/// Shows the recent history of the cluster, and the copies of a key at each owner, to find the cause of a problem. Works the same in
/// process and over the wire.
/// </summary>
public interface IClusterInspection
{
    /// <summary>
    /// Returns the samples and events that every member recorded over the time span <paramref name="last"/> until now, an hour at most. A
    /// member's record begins with its process. A member that does not answer within a second is reported as unknown.
    /// </summary>
    ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default);

    /// <summary>
    /// Returns the copies of a key at each owner, side by side. Merges and repairs nothing. An owner that does not answer within a second
    /// is reported with the reason.
    /// </summary>
    ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default);
}

/// <summary>The recent history of the members, as <c>GET /v1/cluster/history</c> shows it and <c>toystore top</c> draws it.</summary>
/// <param name="Members">Every member that answered, by id.</param>
/// <param name="Unknown">Members that did not answer.</param>
public sealed record HistoryReport(IReadOnlyList<NodeHistory> Members, IReadOnlyList<string> Unknown);

/// <summary>The recent history of one node.</summary>
/// <param name="Id">The node id.</param>
/// <param name="IntervalSeconds">The time between two samples, in seconds.</param>
/// <param name="Samples">The samples, oldest first: 360 at most.</param>
/// <param name="Events">The events from the node's log, oldest first: 500 at most.</param>
public sealed record NodeHistory(string Id, double IntervalSeconds, IReadOnlyList<NodeSample> Samples, IReadOnlyList<NodeEvent> Events);

/// <summary>The load and state of a node between one sample and the next. A client request counts at the node that received it.</summary>
/// <param name="At">The end of the interval, by the node's clock.</param>
/// <param name="Reads">Client reads per second.</param>
/// <param name="Writes">Client writes and deletes per second.</param>
/// <param name="Failures">Those requests that ended unavailable, not done or unknown, per second.</param>
/// <param name="MedianSeconds">The median latency of these requests, in seconds; 0 if there were none.</param>
/// <param name="P99Seconds">The 99th percentile of their latency, in seconds; 0 if there were none.</param>
/// <param name="Processor">Processor time used per second: 1 is one core.</param>
/// <param name="ResidentBytes">Resident memory of the process, in bytes.</param>
/// <param name="BytesUsed">The estimated size of the node's store, in bytes.</param>
/// <param name="BytesFree">Free space on the node's disk, in bytes.</param>
public sealed record NodeSample(
    DateTimeOffset At,
    double Reads,
    double Writes,
    double Failures,
    double MedianSeconds,
    double P99Seconds,
    double Processor,
    long ResidentBytes,
    long BytesUsed,
    long BytesFree
);

/// <summary>An event that a node has reported, as its log has it.</summary>
/// <param name="At">The time of the event, by the node's clock.</param>
/// <param name="Level"><c>information</c>, <c>warning</c> or <c>error</c>.</param>
/// <param name="Area">The subject: <c>node</c>, <c>identity</c>, <c>membership</c>, <c>hints</c>, <c>healing</c>, <c>topology</c>,
/// <c>moves</c>, <c>network</c> or <c>storage</c>.</param>
/// <param name="Number">The number of the message, as listed in <c>docs/operations/events.md</c>.</param>
/// <param name="Text">The message.</param>
public sealed record NodeEvent(DateTimeOffset At, string Level, string Area, int Number, string Text);

/// <summary>The copies of one key at its owners, as <c>GET /v1/cluster/copies/{key}</c> shows them.</summary>
/// <param name="Slot">The key's slot.</param>
/// <param name="Agree">True if all owners answered and hold the same versions.</param>
/// <param name="Copies">One copy for each owner, in order of preference; while the slot moves, also for its future owners.</param>
public sealed record CopiesReport(int Slot, bool Agree, IReadOnlyList<OwnerCopy> Copies);

/// <summary>The copy of a key at one owner.</summary>
/// <param name="Id">The node id of the owner.</param>
/// <param name="Problem">The reason why the owner did not report its copy, in one sentence; null if it did.</param>
/// <param name="Unknowing">True if the owner may have lost part of the copy, and does not vouch for it.</param>
/// <param name="Hash">A hash over the versions: equal for owners that hold the same. Null if the owner did not report its copy, or holds
/// nothing.</param>
/// <param name="Context">The writes of the key that the owner has seen, in words: for each node, all up to a moment.</param>
/// <param name="Versions">The values and tombstones that the owner holds as siblings; usually one.</param>
public sealed record OwnerCopy(
    string Id,
    string? Problem,
    bool Unknowing,
    string? Hash,
    string Context,
    IReadOnlyList<CopyVersion> Versions
);

/// <summary>One version of a key at an owner.</summary>
/// <param name="Dot">The name of the write: the node that coordinated it, and a reading of that node's clock.</param>
/// <param name="At">The time of the write, by that clock.</param>
/// <param name="Deleted">True for a delete.</param>
/// <param name="Bytes">The length of the value; for a head, that of the names and values of the elements in its record.</param>
/// <param name="ContentType">The content type that the client gave; null if it gave none.</param>
/// <param name="ExpiresAt">The time at which the value expires; null for never.</param>
public sealed record CopyVersion(string Dot, DateTimeOffset At, bool Deleted, long Bytes, string? ContentType, DateTimeOffset? ExpiresAt)
{
    /// <summary>
    /// The type of the collection whose head this version is: <c>hash</c>, <c>set</c>, <c>zset</c>, <c>list</c> or <c>stream</c>.
    /// Null for a value or a delete.
    /// </summary>
    public string? Collection { get; init; }
}
