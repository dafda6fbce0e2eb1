using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Clusters under <c>order slot</c>. The first node leads the main log at first.</summary>
internal static class SetLogWorld
{
    /// <summary>Six nodes in two owner sets.</summary>
    public static readonly ClusterShape Six = new(6)
    {
        IsLaidOut = true,
        ChangesLogs = true,
        Settings = new ClusterSettings(CommandOrder.Slot, WithoutMajority.Merge),
    };

    /// <summary>Runs a scenario once all slots are at their homes.</summary>
    public static void Run(ClusterShape shape, Func<TestCluster, Task> scenario) => LogWorld.Run(shape, async cluster =>
        {
            await cluster.UntilAsync(() => cluster.SlotsAtMain() == 0);
            await scenario(cluster);
        });

    /// <summary>Runs a scenario with <see cref="Six"/>.</summary>
    public static void Run(Func<TestCluster, Task> scenario) => Run(Six, scenario);

    /// <summary>Returns the number of slots that the main log holds; -1 if it has no leader.</summary>
    public static int SlotsAtMain(this TestCluster cluster) =>
        cluster.Leader() is >= 0 and var leader ? ((Tenure)cluster.Nodes[leader].Engine.Log.Tenure!).HeldSlots : -1;

    /// <summary>Returns the number of slots that a node runs, in all its logs.</summary>
    public static int SlotsAt(this TestCluster cluster, int node) =>
        cluster.Nodes[node].Engine.Tenures.Sum(static tenure => tenure.HeldSlots);

    /// <summary>Returns the set logs of the topology.</summary>
    public static IReadOnlyList<SetLog> SetLogs(this TestCluster cluster) =>
        cluster.Nodes.First(static node => node.IsUp).Engine.Snapshot.Topology.Settings.SetLogs;

    /// <summary>Returns a key whose first owner is a node. In <see cref="Six"/>, the last node of its set runs it.</summary>
    public static Key KeyLedBy(this TestCluster cluster, int node, string prefix = "key") =>
        cluster.KeyWhere(owners => owners[0] == node, prefix);

    /// <summary>Returns the owners of the set that lacks a node.</summary>
    public static int[] SetWithout(this TestCluster cluster, int node) =>
        cluster.OwnersOf(cluster.KeyWhere(owners => !owners.Contains(node)));

    /// <summary>Returns the number of operations that nodes have sent to each other for some logs.</summary>
    public static int OperationsSent(this TestCluster cluster, Predicate<LogId> counts) =>
        cluster.Fabric.Sent.Sum(sent => sent.Request is PeerRequest.RunBatch batch && counts(batch.Log) ? batch.Operations() : 0);

    public static void SetOrder(this TestCluster cluster, CommandOrder order) =>
        cluster.Change(topology => topology.Next().With(topology.Settings with { Order = order }));

    /// <summary>Waits for a condition, and fails after a minute.</summary>
    public static async Task UntilAsync(this TestCluster cluster, Func<bool> isSo)
    {
        for (var looks = 0; !isSo(); looks++)
        {
            Assert.True(looks < 600, "The condition has not come true.");
            await cluster.PassAsync(100);
        }
    }
}
