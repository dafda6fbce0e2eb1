using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Lets nodes of a test go by another topology, each when the test says so, or when somebody shows it one.</summary>
internal static class Following
{
    /// <summary>These nodes go by it from now on. Any other asks for it as soon as it hears of it.</summary>
    public static void Follow(this TestCluster cluster, Topology topology, params IEnumerable<int> nodes)
    {
        foreach (var node in cluster.Nodes)
        {
            var current = node.Engine.Current;
            current.HeardOf = (from, epoch) =>
            {
                var theirs = cluster.Nodes.Find(other => other.Id == from)!.Engine.Snapshot.Topology;
                if (theirs.Epoch.Number >= epoch.Number)
                {
                    Follow(node, theirs);
                }
            };
        }

        foreach (var node in nodes)
        {
            Follow(cluster.Nodes[node], topology);
        }
    }

    /// <summary>All nodes go by it.</summary>
    public static void FollowAll(this TestCluster cluster, Topology topology) =>
        cluster.Follow(topology, Enumerable.Range(0, cluster.Nodes.Count));

    /// <summary>Returns the topology in which these nodes leave, and their slots have begun to move.</summary>
    public static Topology Leaving(this TestCluster cluster, params int[] nodes)
    {
        var wanted = cluster
            .Nodes[0]
            .Engine.Snapshot.Topology.After([.. nodes.Select(node => new TopologyChange.Leave(cluster.Nodes[node].Id))]);
        return wanted.Step(wanted.Nothing())!;
    }

    private static void Follow(TestNode node, Topology topology)
    {
        var next = new ClusterSnapshot(node.Id, topology, new Ring(topology));
        node.Engine.Current.Follow(next);
        node.Engine.Current.Settle(next);
    }
}
