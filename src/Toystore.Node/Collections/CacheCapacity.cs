using Toystore.Node.Runtime;

namespace Toystore.Node.Collections;

/// <summary>Decides how much memory the collections may take: their share, and what they can borrow of the heap. Not thread-safe.</summary>
/// <remarks>
/// Only a full garbage collection tells live objects from garbage. A cache that counted garbage as used would shrink for no reason, and one
/// that waited for the collector would shrink too late. So there are three thresholds, as parts of the heap limit:
/// <code>
/// 55%   The cache grows until it and the other live objects take this much.
/// 70%   With garbage, this much is used. A garbage collection is started, to find out how much of it is live. That is not
///       needed while the runtime's cheap collections of young objects bring the heap back to 60%.
/// 80%   There is no time to wait for the result. The cache gives back a byte for each further byte that is used.
/// </code>
/// </remarks>
/// <param name="share">The memory that the cache has in any case, in bytes.</param>
/// <param name="heap">The heap.</param>
/// <param name="time">The clock.</param>
internal sealed class CacheCapacity(long share, IHeap heap, TimeProvider time)
{
    private const int LivePercent = 55;
    private const int KeptPercent = 60;
    private const int CollectPercent = 70;
    private const int UrgentPercent = 80;
    private static readonly TimeSpan BetweenGcs = TimeSpan.FromSeconds(1);

    private long _lastFullGc;
    private long _otherLiveBytes;
    private long _evictedBefore; // later evictions are taken to be garbage that is still in the heap
    private Deadline? _nextGc;

    /// <summary>Returns the capacity, given the bytes in the cache, and those that it has evicted since the start.</summary>
    public long Measure(long cached, long evicted)
    {
        // `used` includes all garbage, `kept` is what the last garbage collection of any kind left, and `live` what the last full one left.
        var (limit, used, kept, live, lastFullGc) = heap.Read();
        if (lastFullGc != _lastFullGc)
        {
            _lastFullGc = lastFullGc;
            _otherLiveBytes = live - cached;
            _evictedBefore = evicted;
        }

        _otherLiveBytes = Math.Max(0, Math.Min(_otherLiveBytes, used - cached));
        var capacity = (limit * LivePercent / 100) - _otherLiveBytes;
        if (used <= limit * CollectPercent / 100)
        {
            _evictedBefore = evicted;
        }
        else if (kept > limit * KeptPercent / 100 && Math.Min(cached, capacity) > share && IsGcAllowed())
        {
            _nextGc = Deadline.After(BetweenGcs, time);
            heap.Collect();
        }

        // At worst, everything is live except the collections that were evicted lately.
        var otherBytesAtWorst = used - cached - (evicted - _evictedBefore);
        return Math.Max(share, Math.Min(capacity, (limit * UrgentPercent / 100) - otherBytesAtWorst));
    }

    /// <summary>
    /// Compacts the heap after an allocation has failed, and returns true if there is room now. The collector keeps the memory of evicted
    /// small objects for a while, and may refuse a large one meanwhile, although most of the heap is free. Any thread may call this.
    /// </summary>
    public bool TryMakeRoom()
    {
        heap.Compact();
        var reading = heap.Read();
        return reading.Kept <= reading.Limit * CollectPercent / 100;
    }

    private bool IsGcAllowed() => _nextGc is not { } next || next.HasPassed(time);
}
