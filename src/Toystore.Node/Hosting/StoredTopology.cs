using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>Reads the topology on a node's disk, for the decisions that come before the node listens.</summary>
internal static class StoredTopology
{
    /// <summary>Returns the stored topology, or that of the options for a new disk. Null if the disk has one that cannot be read.</summary>
    public static async Task<Topology?> ReadAsync(NodeSetup setup, IStore store, TimeProvider time, CancellationToken cancellationToken)
    {
        var record = await SystemReads.ReadAsync(store, HostedAcceptor.Place, time, cancellationToken);
        return record.Status == StoreReadStatus.Absent ? setup.Topology
            : HostedAcceptor.NewestOf(record.Bytes) is { } decree ? Edition.Of(decree, setup.Topology, default)?.Topology
            : null;
    }
}
