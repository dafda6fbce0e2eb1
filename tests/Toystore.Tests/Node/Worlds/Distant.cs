using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Clusters with regions in which only followers and hints bring writes, and what their disks hold.</summary>
internal static class Distant
{
    /// <summary>Runs a scenario once the nodes have met, without anti-entropy until the cluster is healed.</summary>
    public static void Run(RegionPlan plan, Func<TestCluster, Task> scenario, long hintBytesMax = 1L << 30) =>
        TestCluster.Run(ClusterShape.Of(plan) with { Set = options => options.HintBytesMax = hintBytesMax }, async cluster =>
        {
            await cluster.PassAsync(15_000);
            cluster.Fabric.Links.Set(Passage.Deliver);
            cluster.Fabric.Sent.Clear();
            await scenario(cluster);
        });

    /// <summary>Sets the fate of all requests on some links, and refuses those of anti-entropy.</summary>
    public static void Set(this IEnumerable<Link> links, Passage passage)
    {
        foreach (var link in links)
        {
            link.Rule = request => request is PeerRequest.Rounds ? Passage.Refuse : passage;
        }
    }

    /// <summary>Returns the last value of a key on the disk of each owner in a region; "-" where there is none.</summary>
    public static async Task<string> CopiesInAsync(this TestCluster cluster, string region, Key key)
    {
        var ring = cluster.Nodes[0].Engine.Snapshot.Whole.Ring;
        var values = new List<string>();
        foreach (var node in cluster.NodesIn(region).Select(node => cluster.Nodes[node]).Where(node => ring.IsOwner(Slot.Of(key), node.Id)))
        {
            var read = await node.Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None);
            values.Add(
                RecordFormat.TryDecode(StoreKey.Data(key), read.Bytes, out var container, out _)
                    ? Encoding.UTF8.GetString(container.LastWrite!.Value.Span)
                    : "-"
            );
        }

        return string.Join(' ', values);
    }

    /// <summary>Returns a next topology in which every slot has a new since, and the same owners.</summary>
    public static Topology WithAllSlotsChanged(this TestCluster cluster) =>
        Assert
            .IsType<ChangeOutcome.Made>(
                cluster.Nodes[0].Engine.Snapshot.Topology.Change([new TopologyChange.SetLocal("other/", true)], ChangeConsent.None)
            )
            .Next;

    /// <summary>Returns the number of hints that a node keeps.</summary>
    public static long CountHints(this TestCluster cluster, int node) =>
        cluster.Nodes[node].Engine.Hints.Tallies().Sum(tally => tally.Count);
}
