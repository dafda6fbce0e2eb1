using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Node.Runtime;

/// <summary>
/// Tells the slow log where a slow request spent its time, by keeping the long waits that have just ended at this node, by key. The code
/// that waits notes them, and the slow log takes the longest one that lies within its request. So a request carries nothing through the
/// layers, and a fast one pays only for reading the clock. Holds 4,096 waits, of which one key can have 16. Safe to use from any thread.
/// </summary>
internal sealed class RecentWaits(TimeProvider time)
{
    private const int Buckets = 256;
    private const int BucketSize = 16;
    private static readonly TimeSpan Threshold = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new(); // guards both arrays
    private readonly Wait[] _waits = new Wait[Buckets * BucketSize];
    private readonly int[] _next = new int[Buckets]; // the position to overwrite in each bucket
    private long _longRunAt = long.MinValue;

    /// <summary>True if a command that ran for long has ended since a timestamp. Takes no lock.</summary>
    public bool HasLongRunSince(long timestamp) => Volatile.Read(ref _longRunAt) >= timestamp;

    /// <summary>True if a wait that ends now is long enough to note.</summary>
    public bool IsLong(long began, out double seconds)
    {
        var took = time.GetElapsedTime(began);
        seconds = took.TotalSeconds;
        return took >= Threshold;
    }

    /// <summary>Notes a wait for disks that ends now, if it was long.</summary>
    public void NoteDisk(Key key, long began)
    {
        if (IsLong(began, out var seconds))
        {
            Note(key, began, new TimeSpent(Disk: seconds));
        }
    }

    /// <summary>Notes a wait. <paramref name="isBlocking"/>: true for an attempt of a command such as <c>BLPOP</c>.</summary>
    public void Note(Key key, long began, TimeSpent spent, bool isBlocking = false)
    {
        var hash = StoreOrder.HashOf(key).Value;
        var bucket = (int)(hash % Buckets);
        lock (_lock)
        {
            _waits[(bucket * BucketSize) + _next[bucket]] = new Wait(hash, isBlocking, began, spent);
            _next[bucket] = (_next[bucket] + 1) % BucketSize;
            if (spent.Run >= Threshold.TotalSeconds)
            {
                Volatile.Write(ref _longRunAt, time.GetTimestamp());
            }
        }
    }

    /// <summary>Removes and returns the longest wait for a key since a timestamp; all zero if there is none.</summary>
    public TimeSpent Take(Key key, long since, bool isBlocking)
    {
        var hash = StoreOrder.HashOf(key).Value;
        lock (_lock)
        {
            var none = default(Wait);
            ref var longest = ref none;
            foreach (ref var wait in _waits.AsSpan((int)(hash % Buckets) * BucketSize, BucketSize))
            {
                if (wait.Hash == hash && wait.IsBlocking == isBlocking && wait.Began >= since && wait.Spent.Sum() > longest.Spent.Sum())
                {
                    longest = ref wait;
                }
            }

            var spent = longest.Spent;
            longest = default;
            return spent;
        }
    }

    private readonly record struct Wait(ulong Hash, bool IsBlocking, long Began, TimeSpent Spent);
}
