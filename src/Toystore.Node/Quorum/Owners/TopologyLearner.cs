using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>Lets a request wait for a newer topology that another node has shown.</summary>
internal sealed class TopologyLearner(CurrentCluster current, TimerWheel wheel)
{
    /// <summary>Waits until this node follows that topology, or a later one. Returns null if it does not by the deadline.</summary>
    public ValueTask<ClusterSnapshot?> LearnAsync(Newer newer, Deadline deadline) =>
        current.LearnAsync(newer.At, newer.Epoch, deadline, wheel);

    /// <summary>
    /// Returns the topology to go on with if a node has refused a request as sent under an older one. Null if the node has not, or if that
    /// topology does not come in time.
    /// </summary>
    public ValueTask<ClusterSnapshot?> LearnFromAsync(ClusterSnapshot cluster, NodeId node, PeerReply reply, Deadline deadline) =>
        reply is PeerReply.StaleEpoch(var theirs) && Newer.Of(cluster, node, theirs) is { IsThere: true } newer
            ? LearnAsync(newer, deadline)
            : default;

    /// <summary>Waits for the topology in which one of some keys is local. False if it does not come in time.</summary>
    public async ValueTask<bool> LearnLocalAsync(NodeId? from, Key[] keys, Deadline deadline)
    {
        var now = current.Now;
        if (from is { } node && !HasLocal(now))
        {
            current.HeardOf(node, now.Epoch with { Number = now.Epoch.Number + 1 });
        }

        return await current.ReachAsync(HasLocal, deadline, wheel) is not null;

        bool HasLocal(ClusterSnapshot cluster) => cluster.Topology.Regions.LocalPrefixAmong(keys) is not null;
    }

    /// <summary>True if this node has learned a newer topology, so that the request must restart.</summary>
    public async ValueTask<bool> IsOvertakenAsync(Newer newer, Deadline deadline) =>
        newer.IsThere && await LearnAsync(newer, deadline) is not null;
}
