using Toystore.Core;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>What the tests share that start this build on the archived directories of a killed cluster, and can record them.</summary>
/// <remarks>Addresses are part of the stored topology. So these tests cannot choose free ports, and run one after the other.</remarks>
[Collection(nameof(KilledClusterTests))]
public abstract class KilledClusterTests : RealProcessTests
{
    /// <summary>Starts a cluster of the release that is recorded.</summary>
    internal async Task<RealCluster> StartRecordedAsync(ClusterShape shape)
    {
        // Other tests take their ports above these. Archives get different ones, so that two checks on one machine rarely meet.
        var cluster = NewCluster(shape with { FirstPort = 10_000 + (20 * Random.Shared.Next(99)) });
        foreach (var node in cluster.Nodes)
        {
            node.Program = ReleasedArchive.RecordedProgram;
        }

        await cluster.StartAsync(Cancel);
        return cluster;
    }

    /// <summary>Gives the leader time to write the clients' first steps to the copies. Too little only costs another attempt.</summary>
    internal static Task UntilWrittenBehindAsync() => Task.Delay(TimeSpan.FromSeconds(12), TimeProvider.System, Cancel);

    /// <summary>Unpacks a cluster, whose nodes must be at that level. It is not started.</summary>
    internal async Task<RealCluster> UnpackAsync(ReleasedArchive archive, int level)
    {
        var directory = Path.Combine(Root, "unpacked");
        await archive.ExtractAsync(directory);
        var cluster = OpenCluster(directory);
        Assert.All(cluster.Nodes, node => Assert.Equal(level, node.Level));
        return cluster;
    }

    /// <summary>Starts all nodes, and waits until those that stay members serve at the newest level.</summary>
    internal static async Task StartThisBuildAsync(RealCluster cluster, IEnumerable<RealNode> staying)
    {
        await Polling.UntilAsync(
            "no other process has the cluster's ports",
            () => cluster.Nodes.All(static node => FreePorts.IsFree(node.PeerPort)),
            Cancel
        );
        foreach (var node in cluster.Nodes)
        {
            node.Start();
        }

        foreach (var node in staying)
        {
            await node.ReadyAsync(Cancel);
            Assert.Equal(ClusterLevel.Newest, node.Level);
        }
    }
}
