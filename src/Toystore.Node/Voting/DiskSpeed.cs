using Toystore.Storage;

namespace Toystore.Node.Voting;

/// <summary>
/// Tells a disk that hangs or crawls from one that is slow now and then. A disk <em>hangs</em> if one write takes 0.8 s, and
/// <em>crawls</em> if six samples in a row find a write of a quarter of a second. One loop takes the samples, and any thread may read.
/// </summary>
internal sealed class DiskSpeed(IStore store, TimeProvider time)
{
    /// <summary>The time between two samples.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>The duration at which a write counts as slow.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(250);

    private const int Samples = 6;
    private const int SamplesAfterPause = 3;
    private static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Hung = TimeSpan.FromMilliseconds(800);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(600);

    private readonly TimeSpan[] _samples = new TimeSpan[Samples]; // a ring
    private int _next;
    private int _samplesToSkip;
    private long? _sampledAt;

    /// <summary>True if the disk hangs or crawls.</summary>
    public bool IsSlow => Array.Exists(_samples, static each => each >= Hung) || Array.TrueForAll(_samples, static each => each >= Slow);

    /// <summary>True if a write in the last second was slow, which alone proves nothing.</summary>
    public bool HasSlowWrite => SlowestWrite >= Slow;

    /// <summary>The time of the slowest write in the last second, including one that is under way; zero if all were fast.</summary>
    public TimeSpan SlowestWrite
    {
        get
        {
            var slowest = TimeSpan.FromTicks(Math.Max(_samples.Max().Ticks, store.WriteTime.Ticks));
            return slowest >= Noticeable ? slowest : TimeSpan.Zero;
        }
    }

    /// <summary>Takes a sample. Call it at each <see cref="Interval"/>.</summary>
    public void Sample()
    {
        // A write that was under way while the whole process stood still says nothing about the disk.
        if (_sampledAt is { } last && time.GetElapsedTime(last) > Interval + Pause)
        {
            _samplesToSkip = SamplesAfterPause;
        }

        _sampledAt = time.GetTimestamp();
        if (_samplesToSkip > 0)
        {
            _samplesToSkip--;
            return;
        }

        _samples[_next] = store.WriteTime;
        _next = (_next + 1) % Samples;
    }
}
