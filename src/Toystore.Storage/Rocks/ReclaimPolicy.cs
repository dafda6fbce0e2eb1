using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Decides when a shard merges all its files to give back the space of removed records, although its disk is not full. RocksDB merges
/// files when writes have piled up, and removals are too small for that: an expired cache would keep its space until it is filled again.
/// </summary>
/// <remarks>
/// A merge is due once removals have paused, if the shard has lost as many records since the last merge as it has left. Counts say nothing
/// about sizes, so a few large values among many short-lived keys would be rewritten again and again. Merges therefore rewrite no more
/// bytes in all than the shard was given, plus its largest size. Safe to call from any thread.
/// </remarks>
/// <param name="trees">The trees, which count the records of each slot.</param>
/// <param name="share">The slots of the shard.</param>
/// <param name="writtenBytes">Returns the bytes that were written to the shard since it was opened.</param>
/// <param name="time">The clock.</param>
internal sealed class ReclaimPolicy(SlotTrees trees, ShardSlots share, Func<long> writtenBytes, TimeProvider time)
{
    // Longer than the wait between the sweep of expired collections and the purge of their elements.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new(); // guards all fields below
    private long _removed;
    private long _removedAt;
    private long _rewrittenBytes;
    private long _largestBytes;

    /// <summary>True while more removals are likely to follow.</summary>
    public bool IsRemoving
    {
        get
        {
            lock (_lock)
            {
                return _removed > 0 && time.GetElapsedTime(_removedAt) < Quiet;
            }
        }
    }

    /// <summary>Counts records that were removed.</summary>
    public void NoteRemoved(int records)
    {
        lock (_lock)
        {
            _removed += records;
            _removedAt = time.GetTimestamp();
        }
    }

    /// <summary>True if a merge is worth its cost, in a shard that takes so many bytes.</summary>
    public bool IsDue(long usedBytes)
    {
        var left = RecordsLeft();
        lock (_lock)
        {
            _largestBytes = Math.Max(_largestBytes, usedBytes);
            return _removed > 0 && _removed >= left && _rewrittenBytes <= writtenBytes() + _largestBytes;
        }
    }

    /// <summary>Notes that a merge begins, which covers all removals so far.</summary>
    public void NoteMerging()
    {
        lock (_lock)
        {
            _removed = 0;
        }
    }

    /// <summary>Notes that a merge has ended, and has left so many bytes.</summary>
    public void NoteMerged(long usedBytes)
    {
        lock (_lock)
        {
            _rewrittenBytes += usedBytes;
        }
    }

    // Null while some slots have not been counted. A slot that is scanned again keeps its last count, which is close enough.
    private long? RecordsLeft()
    {
        var left = 0L;
        for (var index = share.Index; index < Slot.Count; index += share.Shards)
        {
            var slot = new Slot((ushort)index);
            if (!trees.IsReady(slot) && trees.KeysOf(slot) == 0)
            {
                return null;
            }

            left += trees.KeysOf(slot);
        }

        return left;
    }
}
