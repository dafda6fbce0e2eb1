using Toystore.Core;

namespace Toystore.Node.Eviction;

/// <summary>
/// The times at which keys of caches were last read, in a table of fixed size that forgets the oldest reads. The reads of this node's
/// clients also go into a log, which the other members poll. Threads that race may lose a read.
/// </summary>
internal sealed class RecentReads
{
    /// <summary>The number of reads that the log keeps.</summary>
    public const int LogLength = 1 << 16;

    private const int BucketBits = 18;
    private const int BucketLength = 4;
    private const int TimeBits = 43;
    private const ulong TimeMask = (1UL << TimeBits) - 1;

    private readonly ulong[] _entries = new ulong[BucketLength << BucketBits]; // 8 MiB: more bits of the id, and the time
    private readonly Lock _lock = new(); // guards the log and its count
    private readonly KeyId[] _log = new KeyId[LogLength];
    private long _logged;
    private long _polledAt = long.MaxValue;

    /// <summary>Notes a read by a client of this node. A key that is read often is logged about once between two polls.</summary>
    public void NoteOwn(KeyId key, UnixTime now)
    {
        var before = Note(key, now);
        if (before < now && before.Milliseconds <= Volatile.Read(ref _polledAt))
        {
            lock (_lock)
            {
                _log[_logged++ % LogLength] = key;
            }
        }
    }

    /// <summary>Notes a read. Returns the time that was known before.</summary>
    public UnixTime Note(KeyId key, UnixTime at)
    {
        ref var entry = ref EntryOf(key);
        var before = TimeIn(entry, key);
        if (at > before)
        {
            entry = TagOf(key) | ((ulong)at.Milliseconds & TimeMask);
        }

        return before;
    }

    /// <summary>Returns the time of a key's last read; <c>default</c> if none is known.</summary>
    public UnixTime LastOf(KeyId key) => TimeIn(EntryOf(key), key);

    /// <summary>Returns the logged keys from a position on, and the position for the next poll.</summary>
    public (List<KeyId> Keys, long Next) Poll(long from, UnixTime now)
    {
        lock (_lock)
        {
            Volatile.Write(ref _polledAt, now.Milliseconds);
            var keys = new List<KeyId>();
            var isOfEarlierLog = from < 0 || from > _logged;
            for (var at = Math.Max(isOfEarlierLog ? 0 : from, _logged - LogLength); at < _logged; at++)
            {
                keys.Add(_log[at % LogLength]);
            }

            return (keys, _logged);
        }
    }

    private static ulong TagOf(KeyId key) => key.Value >> BucketBits << TimeBits;

    private static UnixTime TimeIn(ulong entry, KeyId key) => (entry & ~TimeMask) == TagOf(key) ? new((long)(entry & TimeMask)) : default;

    // Returns the entry of a key, or else the oldest one of its bucket.
    private ref ulong EntryOf(KeyId key)
    {
        var bucket = _entries.AsSpan((int)(key.Value % (1 << BucketBits)) * BucketLength, BucketLength);
        ref var oldest = ref bucket[0];
        foreach (ref var entry in bucket)
        {
            if ((entry & ~TimeMask) == TagOf(key))
            {
                return ref entry;
            }

            if ((entry & TimeMask) < (oldest & TimeMask))
            {
                oldest = ref entry;
            }
        }

        return ref oldest;
    }
}
