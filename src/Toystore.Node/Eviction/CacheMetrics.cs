using System.Diagnostics.Metrics;

namespace Toystore.Node.Eviction;

/// <summary>The metrics of marked caches and of the purge gate; docs/operations/monitoring.md says what each means.</summary>
internal static class CacheMetrics
{
    /// <summary>Publishes the metrics.</summary>
    public static void Publish(Meter meter, MarkedCaches caches)
    {
        meter.CreateObservableGauge(
            "toystore.eviction.size",
            () => Each(static cache => cache.Bytes),
            "By",
            "Size of a cache in the whole cluster."
        );
        meter.CreateObservableGauge(
            "toystore.eviction.limit",
            () => Each(static cache => cache.Mark.BytesMax),
            "By",
            "Size beyond which a cache evicts."
        );
        meter.CreateObservableCounter(
            "toystore.eviction.keys",
            () => Each(static cache => cache.EvictedHere),
            "{key}",
            "Keys that this node has evicted."
        );
        meter.CreateObservableCounter(
            "toystore.eviction.waits",
            () => Each(static cache => cache.Gate.Waits),
            "{wait}",
            "Writes that waited for a cache to be measured or to make room."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.floor.backlog",
            () => caches.Purges.Backlog,
            "{record}",
            "Deleted, evicted and expired records that have not been purged yet."
        );
        meter.CreateObservableCounter(
            "toystore.floor.waits",
            () => caches.Purges.Waits,
            "{wait}",
            "Writes that waited because purging was behind."
        );

        IEnumerable<Measurement<long>> Each(Func<Cache, long> read) =>
            from cache in caches.Now?.All ?? []
            select new Measurement<long>(
                read(cache),
                new KeyValuePair<string, object?>("toystore.cache", $"{cache.Mark.Database}/{cache.Mark.Prefix}")
            );
    }
}
