using System.Numerics;

namespace Toystore.Node.Runtime;

/// <summary>
/// The latencies of clients' requests since the node started, counted in buckets of an eighth of a power of two microseconds. Each request
/// increments one counter, without a lock. The counters are never reset, and may wrap around. To measure a span of time, take the
/// difference (<see cref="LatencyWindow"/>); any number of readers may do so.
/// </summary>
/// <remarks>
/// Up to 15 µs each microsecond has a bucket; from there on eight buckets share each octave, so that a bucket's top is at most an eighth
/// above whatever it counts:
/// <code>
/// µs      0 1 … 15  16-17 18-19 … 30-31  32-35 … 60-63  64-71 …
/// bucket  0 1 … 15  16    17    … 23     24    … 31     32    …
/// </code>
/// </remarks>
internal sealed class LatencyCounts
{
    private const int BucketsOfAnOctave = 8;
    private const long MicrosecondsMax = (1L << 36) - 1;

    /// <summary>The number of buckets.</summary>
    public static readonly int Buckets = BucketOf(MicrosecondsMax) + 1;

    private readonly uint[] _counts = new uint[Buckets];

    /// <summary>Counts a request that took this long.</summary>
    public void Count(TimeSpan took) => Interlocked.Increment(ref _counts[BucketOf((long)took.TotalMicroseconds)]);

    /// <summary>Copies the current count of each bucket.</summary>
    public void Read(Span<uint> counts) => _counts.CopyTo(counts);

    /// <summary>Returns the bucket that counts a number of microseconds.</summary>
    public static int BucketOf(long microseconds)
    {
        microseconds = Math.Clamp(microseconds, 0, MicrosecondsMax);
        var shift = Math.Max(0, BitOperations.Log2((ulong)microseconds) - BitOperations.Log2(BucketsOfAnOctave));
        return (shift * BucketsOfAnOctave) + (int)(microseconds >> shift);
    }

    /// <summary>Returns the highest number of microseconds that a bucket counts.</summary>
    public static long TopOf(int bucket)
    {
        var shift = Math.Max(0, (bucket / BucketsOfAnOctave) - 1);
        return ((bucket - (shift * BucketsOfAnOctave) + 1L) << shift) - 1;
    }
}
