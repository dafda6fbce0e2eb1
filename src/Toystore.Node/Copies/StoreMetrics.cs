using System.Diagnostics.Metrics;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Metrics of a node's store, its work and its free space; docs/operations/monitoring.md explains each.</summary>
internal static class StoreMetrics
{
    /// <summary>Registers the metrics.</summary>
    /// <param name="meter">The node's meter. Disposing of it ends these metrics, too.</param>
    /// <param name="store">The store.</param>
    /// <param name="isSlow">The function that returns <see cref="NodeStatus.HasSlowDisk"/>.</param>
    public static void Publish(Meter meter, IStore store, Func<bool> isSlow)
    {
        meter.CreateObservableUpDownCounter(
            "toystore.store.size",
            () => store.State.BytesUsed,
            "By",
            "Size of the store on disk, plus records that are not on disk yet."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.cache.blocks",
            () => store.State.BlockCacheBytes,
            "By",
            "Memory in use by the store's block cache and write buffers."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.cache.records",
            () => store.State.RecordCacheBytes,
            "By",
            "Memory in use by the store's record cache."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.free",
            () =>
                store.State is { BytesFree: < long.MaxValue and var free }
                    ? [new Measurement<long>(free)]
                    : Array.Empty<Measurement<long>>(),
            "By",
            "Free space on the store's disk."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.refusing",
            () => store.Writable == StoreWrite.Done ? 0L : 1,
            "{store}",
            "1 while the store refuses writes."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.slow",
            () => isSlow() ? 1L : 0,
            "{store}",
            "1 while the disk hangs or crawls, and while the node leaves leading to others because of that."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.store.problem",
            () => store.State.Problem is null ? 0L : 1,
            "{problem}",
            "1 while the store or its disk has a problem, whether or not it accepts writes."
        );
        meter.CreateObservableCounter(
            "toystore.store.write.count",
            () => store.State.Work.Writes,
            "{write}",
            "Writes to the store, from clients, other nodes and repairs."
        );
        meter.CreateObservableCounter("toystore.store.write.io", () => store.State.Work.Bytes, "By", "Keys and records that were written.");
        meter.CreateObservableCounter(
            "toystore.store.batch.count",
            () => store.State.Work.Batches,
            "{batch}",
            "Batches that the writes were grouped into."
        );
        meter.CreateObservableCounter(
            "toystore.store.sync.count",
            () => store.State.Work.Syncs,
            "{batch}",
            "Batches that waited for a disk sync."
        );
        meter.CreateObservableCounter(
            "toystore.store.sync.time",
            () => store.State.Work.Syncing.TotalSeconds,
            "s",
            "Total time spent waiting for disk syncs."
        );
    }
}
