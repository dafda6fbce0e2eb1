using Toystore.Node.Peers.Messages;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Clusters for tests of quorums alone: keys that begin with <c>k</c>, <c>lww:</c> or <c>new:</c> are local.</summary>
internal static class Dynamo
{
    /// <summary>Runs a scenario with a cluster whose nodes are all up.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) =>
        TestCluster.Run(shape with { Set = shape.Set + (static options => options.LocalPrefixes = ["k", "lww:", "new:"]) }, scenario);

    /// <summary>Runs a scenario with three nodes, N = 3, R = W = 2.</summary>
    public static void Run(Func<TestCluster, Task> scenario) => Run(new ClusterShape(), scenario);

    /// <summary>True for the requests with which the voters elect and keep a leader, and the nodes look for it.</summary>
    public static bool IsOfLog(this PeerRequest request) => request is PeerRequest.ToVoter or PeerRequest.RunBatch;
}
