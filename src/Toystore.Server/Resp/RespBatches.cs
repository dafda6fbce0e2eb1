using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Eviction;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <summary>The batches that the plain requests of all Redis connections of a node join.</summary>
internal sealed class RespBatches(ToystoreNode node, TimeProvider time)
{
    private readonly OpenBatches _batches = new(node.BatchAfter, time);

    /// <summary>The marked caches; null unless the node runs.</summary>
    public MarkedCaches? Caches => node.Caches;

    /// <summary>The order that connections have to keep; null while the node takes no requests.</summary>
    public JobOrder? Order => node.CommandsFor(writes: false, out _)?.Order;

    /// <summary>True if the cluster has a log. Of the requests for global keys, only <c>GET</c> then joins batches.</summary>
    public bool HasLog => node.CommandsFor(writes: false, out _)?.HasLog == true;

    /// <summary>Returns the limit on pipelines of local or of global keys; null while the node takes no requests.</summary>
    public PipelineLimit? PipelinesFor(bool isLocal) =>
        node.CommandsFor(writes: false, out _) is not { } commands ? null
        : isLocal ? commands.LocalPipelines
        : commands.Pipelines;

    /// <summary>True if the first argument of a request is a local key. That decides which limits the request is under.</summary>
    public bool IsLocal(RespRequest request) => request is { Problem: null, Count: > 1 } && node.IsLocal(request.Word(1));

    /// <summary>True for a local key.</summary>
    public bool IsLocal(Key key) => node.IsLocal(key.Span);

    /// <summary>Returns the batch for a read of a key, as <see cref="OpenBatches.Open"/> does.</summary>
    public OpenBatches.Batch? OpenReads(ReadOnlySpan<byte> key) => _batches.Open(OpenBatches.Kind.Reads, isLocal: node.IsLocal(key));

    /// <summary>Returns the batch for a write of a key, as <see cref="OpenBatches.Open"/> does.</summary>
    public OpenBatches.Batch? OpenWrites(Key key) =>
        _batches.Open(node.MayOwn(key) ? OpenBatches.Kind.OwnWrites : OpenBatches.Kind.ForeignWrites, isLocal: node.IsLocal(key.Span));

    /// <summary>Announces the keys of those requests to the store that may be reads, which are carried out as they join.</summary>
    public void Prefetch(ReadOnlySpan<RespRequest> requests, int database)
    {
        if (HasLog || node.Records is not { } store)
        {
            return;
        }

        var keys = new Prefetching(store);
        foreach (var request in requests)
        {
            if (request.Count == 2 && Databases.TryCreateKey(database, request[1], out var key))
            {
                keys.Add(key);
            }
        }

        keys.Flush();
    }
}
