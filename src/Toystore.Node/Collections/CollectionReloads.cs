using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Toystore.Node.Runtime;

namespace Toystore.Node.Collections;

/// <summary>Counts the collections that are loaded again after an eviction, and tells the operator when that costs much.</summary>
internal sealed class CollectionReloads(ILogger log, TimeProvider time)
{
    /// <summary>The highest rate of reloads that is not a problem. The alert has the same rate.</summary>
    public const long QuietBytesPerSecond = 1 << 20;

    private const long QuietBytesMax = 60 * QuietBytesPerSecond; // in a minute
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new(); // guards the fields below, and writes of the properties
    private Deadline? _minuteEnds;
    private Deadline? _nextWarning;
    private long _bytesBeforeMinute;

    /// <summary>The number of reloads since the start.</summary>
    public long Count { get; private set; }

    /// <summary>The memory of the reloaded collections since the start, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Notes the reload of a collection of so many bytes, into a cache of this capacity.</summary>
    public void Note(long bytes, long capacity)
    {
        lock (_lock)
        {
            if (_minuteEnds?.HasPassed(time) ?? true)
            {
                _minuteEnds = Deadline.After(TimeSpan.FromMinutes(1), time);
                _bytesBeforeMinute = Bytes;
            }

            Count++;
            Bytes += bytes;
            if (Bytes - _bytesBeforeMinute > QuietBytesMax && (_nextWarning?.HasPassed(time) ?? true))
            {
                _nextWarning = Deadline.After(BetweenWarnings, time);
                log.CollectionsDoNotFit(capacity >> 20, (Bytes - _bytesBeforeMinute) >> 20);
            }
        }
    }

    /// <summary>Publishes the metrics of the reloads, and of the memory that collections take and may take.</summary>
    public void Publish(Meter meter, Func<long> memory, Func<long> capacity)
    {
        meter.CreateObservableGauge("toystore.collection.memory", memory, "By", "Memory of the cached collections.");
        meter.CreateObservableGauge("toystore.collection.capacity", capacity, "By", "Memory that collections may take now.");
        meter.CreateObservableCounter("toystore.collection.reloads", () => Count, "{load}", "Collections loaded again after an eviction.");
        meter.CreateObservableCounter("toystore.collection.reloaded", () => Bytes, "By", "Memory of the collections loaded again.");
    }
}
