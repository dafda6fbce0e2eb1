using Toystore.Core.Healing;

namespace Toystore.Node.Runtime;

/// <summary>
/// Keeps background work from slowing clients down. Measures how long clients' requests take on this node, and derives the share of its
/// full pace at which background work may run (<see cref="BackgroundShare"/>). Background work reports how many bytes it moves, and is told
/// its share. The share is adjusted after each window of latencies, but only when work is reported, so this costs nothing while there is no
/// background work.
/// </summary>
internal sealed class Foreground(TimeProvider time)
{
    private const int RequestsWanted = 400; // enough that one or two slow requests do not decide the percentile
    private const double BusyBytesPerSecond = 4 << 10;
    private static readonly TimeSpan WindowMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WindowMax = TimeSpan.FromSeconds(5);

    private long _lastWaited = time.GetTimestamp(); // the last time when a client waited for this node, as far as is known
    private readonly Lock _lock = new(); // guards all fields below
    private readonly BackgroundShare _share = new();
    private LatencyWindow? _window;
    private long _windowBegan = time.GetTimestamp();
    private long _spentBytes;
    private TimeSpan _latestP99;

    /// <summary>The latencies of clients' requests.</summary>
    public LatencyCounts Latencies { get; } = new();

    /// <summary>
    /// Records the end of a client's request that began at <paramref name="began"/> (<see cref="TimeProvider.GetTimestamp"/>).
    /// </summary>
    public void Observe(long began)
    {
        var now = time.GetTimestamp();
        Volatile.Write(ref _lastWaited, now);
        Latencies.Count(time.GetElapsedTime(began, now));
    }

    /// <summary>Notes that another node has asked for something that a client waits for.</summary>
    public void Serve() => Volatile.Write(ref _lastWaited, time.GetTimestamp());

    /// <summary>True if no client has waited for this node for a second, so that background work disturbs nobody.</summary>
    public bool IsAlone => time.GetElapsedTime(Volatile.Read(ref _lastWaited)) >= WindowMin;

    /// <summary>
    /// Records how many bytes background work moves now. Returns its share of its full pace, <see cref="BackgroundShare.Least"/> to 1.
    /// </summary>
    public double Spend(long bytes)
    {
        lock (_lock)
        {
            Judge();
            _spentBytes += bytes;
            return _share.Share;
        }
    }

    /// <summary>
    /// Returns the current share of background work, the 99th percentile of the last window that was judged, and the 99th percentile
    /// without background work; zero where that is unknown.
    /// </summary>
    public (double Share, TimeSpan Latest, TimeSpan Idle) Look()
    {
        lock (_lock)
        {
            return (_share.Share, _latestP99, _share.Idle ?? TimeSpan.Zero);
        }
    }

    private void Judge()
    {
        var now = time.GetTimestamp();
        var lasted = time.GetElapsedTime(_windowBegan, now);
        if (lasted < WindowMin)
        {
            return;
        }

        var window = _window ??= new LatencyWindow(Latencies);
        var requests = window.Look();
        if (requests is > 0 and < RequestsWanted && lasted < WindowMax)
        {
            return;
        }

        _latestP99 = window.AllButOneIn(100);
        window.Turn();
        _share.Judge((int)Math.Min(int.MaxValue, requests), _latestP99, _spentBytes / lasted.TotalSeconds > BusyBytesPerSecond);
        _windowBegan = now;
        _spentBytes = 0;
    }
}
