using HdrHistogram;

namespace Toystore.Cli.Bench;

/// <summary>
/// The measurements of one connection. Its thread writes them; other threads may read the counts of ended and failed requests during the
/// run, and the rest afterwards.
/// </summary>
internal sealed class Measures
{
    /// <summary>The longest latency that the histograms can hold: an hour.</summary>
    private const long NanosecondsMax = 3_600_000_000_000;

    private long _ended;
    private long _failed;

    /// <summary>The latencies of reads in nanoseconds, to three digits.</summary>
    public LongHistogram Reads { get; } = new(NanosecondsMax, 3);

    /// <summary>The latencies of writes in nanoseconds, to three digits.</summary>
    public LongHistogram Writes { get; } = new(NanosecondsMax, 3);

    /// <summary>The delays with which the generator itself woke up for requests of an open loop, in nanoseconds.</summary>
    public LongHistogram Lateness { get; } = new(NanosecondsMax, 3);

    /// <summary>The number of failures of each kind: <c>429</c>, <c>timeout</c>, <c>refused</c> …</summary>
    public Dictionary<string, long> Errors { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of requests that were sent again.</summary>
    public long Retries { get; set; }

    /// <summary>The number of reads that found no value.</summary>
    public long Misses { get; set; }

    /// <summary>
    /// The number of requests of an open loop that were due but not begun when the time was up. The histograms include them with the time
    /// that they had waited.
    /// </summary>
    public long NeverBegun { get; private set; }

    /// <summary>The number of requests that succeeded.</summary>
    public long Ended => Volatile.Read(ref _ended);

    /// <summary>The number of requests that failed, retries included.</summary>
    public long Failed => Volatile.Read(ref _failed);

    /// <summary>Counts a successful request.</summary>
    public void Done(bool read, TimeSpan latency)
    {
        (read ? Reads : Writes).RecordValue(Nanoseconds(latency));
        Volatile.Write(ref _ended, _ended + 1);
    }

    /// <summary>Counts a request that was due but not begun when the time was up.</summary>
    public void NotBegun(bool read, TimeSpan waited)
    {
        (read ? Reads : Writes).RecordValue(Nanoseconds(waited));
        NeverBegun++;
    }

    /// <summary>Counts a request whose last try failed.</summary>
    public void Fail(string kind)
    {
        Errors[kind] = Errors.GetValueOrDefault(kind) + 1;
        Volatile.Write(ref _failed, _failed + 1);
    }

    /// <summary>Forgets all measurements. New histograms would cost page faults and a garbage collection while they are filled.</summary>
    public void Clear()
    {
        Reads.Reset();
        Writes.Reset();
        Lateness.Reset();
        Errors.Clear();
        Retries = 0;
        Misses = 0;
        NeverBegun = 0;
        _ended = 0;
        _failed = 0;
    }

    /// <summary>Adds the measurements of another connection.</summary>
    public void Add(Measures other)
    {
        Reads.Add(other.Reads);
        Writes.Add(other.Writes);
        Lateness.Add(other.Lateness);
        Retries += other.Retries;
        Misses += other.Misses;
        NeverBegun += other.NeverBegun;
        _ended += other.Ended;
        _failed += other.Failed;
        foreach (var (kind, count) in other.Errors)
        {
            Errors[kind] = Errors.GetValueOrDefault(kind) + count;
        }
    }

    /// <summary>Returns a duration in nanoseconds, limited to the range of the histograms.</summary>
    public static long Nanoseconds(TimeSpan span) => Math.Clamp((long)span.TotalNanoseconds, 1, NanosecondsMax);
}
