using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Operators;

/// <summary>
/// Tells a disk that hangs or crawls from one that is slow now and then. A disk <em>hangs</em> if one write takes 0.8 s, and
/// <em>crawls</em> if six samples in a row find a write of a quarter of a second. Any thread may read.
/// </summary>
internal sealed class DiskWatch(IStore store, TimeProvider time) : BackgroundLoop
{
    /// <summary>The duration at which a write counts as slow.</summary>
    public static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(250);

    private const int Samples = 6;
    private const int SamplesAfterPause = 3;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Noticeable = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Hung = TimeSpan.FromMilliseconds(800);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(600);
    private static readonly TimeSpan Remembered = TimeSpan.FromSeconds(30); // so that an alert outlasts a moment without writes

    private readonly TimeSpan[] _samples = new TimeSpan[Samples]; // a ring
    private int _next;
    private long _slowUntil = long.MinValue;

    /// <summary>True if the disk hangs or crawls, or did so a short while ago.</summary>
    public bool IsSlow => time.GetTimestamp() < Volatile.Read(ref _slowUntil);

    /// <summary>The time of the slowest write in the last second, including one that is under way; zero if all were fast.</summary>
    public TimeSpan SlowestWrite
    {
        get
        {
            var slowest = TimeSpan.FromTicks(Math.Max(_samples.Max().Ticks, store.WriteTime.Ticks));
            return slowest >= Noticeable ? slowest : TimeSpan.Zero;
        }
    }

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        while (true)
        {
            var began = time.GetTimestamp();
            await Task.Delay(Interval, time, Stopping);

            // A write that was under way while the whole process stood still says nothing about the disk.
            if (time.GetElapsedTime(began) > Interval + Pause)
            {
                await Task.Delay(SamplesAfterPause * Interval, time, Stopping);
            }

            Sample();
        }
    }

    private void Sample()
    {
        var sample = store.WriteTime;
        _samples[_next] = sample;
        _next = (_next + 1) % Samples;
        if (sample >= Hung || Array.TrueForAll(_samples, static each => each >= Slow))
        {
            Volatile.Write(ref _slowUntil, Deadline.After(Remembered, time).Timestamp);
        }
    }
}
