using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Operators;

/// <summary>
/// Samples of this node's recent load: one every <see cref="Interval"/>, and the last <see cref="Most"/> of them. Each is a difference
/// between counters that requests update anyway, so a request costs nothing more.
/// </summary>
internal sealed class LoadHistory : IDisposable
{
    /// <summary>The time between two samples.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The number of samples that are kept; the oldest go first.</summary>
    public const int Most = 360;

    private readonly NodeCounters _counters;
    private readonly LatencyWindow _latencies;
    private readonly IStore _store;
    private readonly Func<ProcessFigures> _process;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _lock = new(); // guards the queue, and that the timer is not set once this is disposed
    private readonly Queue<NodeSample> _samples = new();
    private Figures _last; // used by the timer only, as is the window
    private bool _isDisposed;

    /// <summary>Starts the first interval.</summary>
    public LoadHistory(NodeCounters counters, LatencyCounts latencies, IStore store, Func<ProcessFigures> process, TimeProvider time)
    {
        _counters = counters;
        _latencies = new LatencyWindow(latencies);
        _store = store;
        _process = process;
        _time = time;
        _last = Read();
        _timer = time.CreateTimer(static self => ((LoadHistory)self!).TakeSample(), this, Interval, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called with each sample, never twice at once.</summary>
    public Action? Sampled { get; init; }

    /// <summary>Returns the samples since a moment, oldest first.</summary>
    public IReadOnlyList<NodeSample> Since(DateTimeOffset moment)
    {
        lock (_lock)
        {
            return [.. _samples.Where(sample => sample.At >= moment)];
        }
    }

    /// <summary>Stops taking samples.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
        }

        _timer.Dispose();
    }

    private void TakeSample()
    {
        var before = _last;
        var now = Read();
        var state = _store.State;
        var seconds = _time.GetElapsedTime(before.Timestamp, now.Timestamp).TotalSeconds;
        _latencies.Look();
        var sample = new NodeSample(
            _time.GetUtcNow(),
            (now.Reads - before.Reads) / seconds,
            (now.Writes - before.Writes) / seconds,
            (now.Failures - before.Failures) / seconds,
            _latencies.AllButOneIn(2).TotalSeconds,
            _latencies.AllButOneIn(100).TotalSeconds,
            Math.Max(0, now.Process.CpuSeconds - before.Process.CpuSeconds) / seconds,
            now.Process.WorkingSetBytes,
            state.BytesUsed,
            state.BytesFree
        );
        _latencies.Turn();
        _last = now;
        Sampled?.Invoke();
        lock (_lock)
        {
            if (_samples.Count == Most)
            {
                _samples.Dequeue();
            }

            _samples.Enqueue(sample);
            if (!_isDisposed)
            {
                _timer.Change(Interval, Timeout.InfiniteTimeSpan); // set anew each time, so that no two samples are taken at once
            }
        }
    }

    private Figures Read() => new(_time.GetTimestamp(), _counters.Reads, _counters.Writes, _counters.Failures, _process());

    private readonly record struct Figures(long Timestamp, long Reads, long Writes, long Failures, ProcessFigures Process);
}
