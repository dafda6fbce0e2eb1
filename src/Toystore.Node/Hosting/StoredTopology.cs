using Toystore.Core;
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
    /// <exception cref="StoreException">The topology is of the newest level, and has no log.</exception>
    public static async Task<Topology?> ReadAsync(NodeSetup setup, IStore store, TimeProvider time, CancellationToken cancellationToken)
    {
        var record = await SystemReads.ReadAsync(store, HostedAcceptor.Place, time, cancellationToken);
        if (record.Status == StoreReadStatus.Absent)
        {
            return setup.Topology;
        }

        var stored = HostedAcceptor.NewestOf(record.Bytes) is { } decree ? Edition.Of(decree, setup.Topology, default)?.Topology : null;
        return stored is { Level.Number: ClusterLevel.Newest, Settings.Electorate: null }
            ? throw new StoreException(
                $"The data is at level {ClusterLevel.Newest} and has no log, so it comes from a build that was never released. Back it up with that build, and restore the backup into a new cluster."
            )
            : stored;
    }
}
