using Toystore.Node.Copies;
using Toystore.Node.Eviction;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that keep marked caches within their sizes, wired together.</summary>
internal sealed class EvictionParts
{
    public EvictionParts(NodeBasis basis, RequestParts requests, OperationParts operations, LocalChanges local, OutsideVersions outside)
    {
        var parts = requests.Coordination;
        var fields = new ExpiredFields(parts.Replica, local, hash => Caches!.Now?.CacheOf(hash) is not null, () => operations.Commands);
        Caches = new MarkedCaches(parts.Cluster, parts.Store, parts.Limits, parts.Time, basis.Seams.CacheMemory, fields.Timers);
        Survey = new CacheSurvey(parts.Cluster, parts.Peers, parts.Replica, parts.HintStore, parts.Time, Caches);
        Evictor = new Evictor(
            parts.Cluster,
            parts.Store,
            parts.Limits,
            parts.Wheel,
            parts.Time,
            Caches,
            Survey,
            fields,
            operations.Commands,
            requests.Router.Ways!,
            outside,
            basis.Seams.Log
        );
        parts.Replica.Applied += Caches.NoteApplied;
        operations.CacheUsed = Caches.NoteUse;
        if (basis.Seams.Meter is { } meter)
        {
            CacheMetrics.Publish(meter, Caches);
        }
    }

    public MarkedCaches Caches { get; }

    public CacheSurvey Survey { get; }

    public Evictor Evictor { get; }
}
