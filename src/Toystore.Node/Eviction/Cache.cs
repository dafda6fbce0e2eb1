using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Eviction;

/// <summary>
/// One cache, as this node knows it. A cache is a database or prefix that an operator has <em>marked</em> with a size limit. Its figures
/// come from <em>surveys</em> (polls of all members), and only the <see cref="Evictor"/> changes them.
/// </summary>
internal sealed class Cache(CacheMark mark, CacheIndex index, WriteGate gate)
{
    // A cache stays within 1.2 times its limit: writers are stopped at 1.08, and all nodes together may write another 0.1 that no survey
    // has measured yet.
    private const double Ceiling = 1.08;
    private const double Unmeasured = 0.1;

    private readonly Dictionary<NodeId, long> _evictedBy = []; // as last reported
    private long _evictedHere;
    private long _written; // since the last survey

    /// <summary>The mark, whose size may change.</summary>
    public CacheMark Mark { get; set; } = mark;

    public CacheIndex Index => index;

    public WriteGate Gate => gate;

    /// <summary>The size in the whole cluster, by the last survey.</summary>
    public long Bytes { get; private set; }

    /// <summary>The keys that all members have evicted.</summary>
    public long Evicted { get; private set; }

    /// <summary>The keys that this node has evicted.</summary>
    public long EvictedHere => Volatile.Read(ref _evictedHere);

    /// <summary>True once a scan has shown all of this node's records to the index.</summary>
    public bool IsScanned { get; set; }

    /// <summary>The timestamp since which the cache is too large and loses no keys; null if that is not so.</summary>
    public long? StuckSince { get; private set; }

    /// <summary>True if the cache has been stuck for so long that writes no longer wait.</summary>
    public bool IsStalled { get; set; }

    /// <summary>The bytes beyond the cache's size; negative while it has room.</summary>
    public long Excess => Bytes - Mark.BytesMax;

    /// <summary>The most bytes that the next survey is expected to evict.</summary>
    public long WantedBytes => Math.Max(0, Excess + (long)(Unmeasured * Mark.BytesMax));

    /// <summary>Returns the bytes that the clients of one member may write between two surveys.</summary>
    public static long AllowanceOf(CacheMark mark, int members) => (long)(Unmeasured * mark.BytesMax / members);

    /// <summary>Counts a key that this node has evicted. Safe to call from any thread.</summary>
    public void CountEviction() => Interlocked.Increment(ref _evictedHere);

    /// <summary>Counts bytes that this node has stored. Returns true if a survey is due. Safe to call from any thread.</summary>
    public bool CountWritten(long bytes) => Interlocked.Add(ref _written, bytes) > Unmeasured / 2 * Mark.BytesMax;

    /// <summary>Takes the members' shares from a survey. Returns the allowance for writes until the next one.</summary>
    public long Update(IReadOnlyList<(NodeId Member, CachePortion Share)> shares, long timestamp)
    {
        var bytesBefore = Bytes;
        var evictedBefore = Evicted;
        Volatile.Write(ref _written, 0);
        Bytes = shares.Sum(static each => each.Share.Bytes);
        foreach (var (member, share) in shares)
        {
            var before = _evictedBy.GetValueOrDefault(member);
            Evicted += share.Evicted >= before ? share.Evicted - before : share.Evicted; // a member that restarts counts from 0
            _evictedBy[member] = share.Evicted;
        }

        var freed = Math.Max(0, bytesBefore - Bytes);
        var hasProgressed = Evicted > evictedBefore || freed > Mark.BytesMax / 100; // a few expiries are no progress
        StuckSince = Excess <= 0 || hasProgressed ? null : StuckSince ?? timestamp;

        // A cache that is far too large, as just after it was marked, still accepts writes: half as many bytes as it has freed.
        var allowance = AllowanceOf(Mark, shares.Count);
        return Bytes <= Ceiling * Mark.BytesMax ? allowance : Math.Min(allowance, freed / 2 / shares.Count);
    }
}
