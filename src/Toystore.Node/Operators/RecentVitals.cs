using Toystore.Core.Versions;

namespace Toystore.Node.Operators;

/// <summary>
/// Turns a node's counters into the rates of the last minute, and times how long its lowest floor stands still. Tombstones are purged only
/// below a floor, so a stalled floor wastes space.
/// </summary>
internal sealed class RecentVitals(Func<VitalCounts> read, TimeProvider time)
{
    private static readonly int IntervalsMax = (int)(TimeSpan.FromMinutes(1) / LoadHistory.Interval);

    private readonly Queue<(long Timestamp, VitalCounts Counts)> _samples = new([(time.GetTimestamp(), default)]);
    private HybridTime? _floor;
    private long _floorSince;
    private volatile NodeVitals _latest = new();

    /// <summary>The vitals as of the last sample. Safe to read from any thread.</summary>
    public NodeVitals Latest => _latest;

    /// <summary>Takes a sample. To be called once in each <see cref="LoadHistory.Interval"/>.</summary>
    public void Sample()
    {
        var now = time.GetTimestamp();
        var counts = read();
        if (counts.LowestFloor is null || counts.LowestFloor != _floor)
        {
            _floor = counts.LowestFloor;
            _floorSince = now;
        }

        var (since, before) = _samples.Count == IntervalsMax ? _samples.Dequeue() : _samples.Peek();
        var seconds = Math.Max(1, time.GetElapsedTime(since, now).TotalSeconds);
        _samples.Enqueue((now, counts));
        _latest = new NodeVitals
        {
            FloorStalledSeconds = time.GetElapsedTime(_floorSince, now).TotalSeconds,
            ReloadedBytesPerSecond = (counts.ReloadedBytes - before.ReloadedBytes) / seconds,
        };
    }
}

/// <summary>A node's reloads since its start, and the lowest floor of its slots, which is null if nothing waits to be purged.</summary>
internal readonly record struct VitalCounts(long ReloadedBytes, HybridTime? LowestFloor);
