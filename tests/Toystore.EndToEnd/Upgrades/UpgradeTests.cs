using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>A cluster of an earlier release gets this build, and its first cluster key, with a full stop.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class UpgradeTests : RealProcessTests
{
    private const int KeysBefore = 300;

    [Fact]
    public async Task A_node_that_is_upgraded_alone_is_refused_clearly_and_a_full_stop_loses_nothing()
    {
        var history = new WriteHistory();
        var cluster = await StartEarlierAsync(EarlierBuild.LastRelease, new ClusterShape(3));
        var old = cluster[1];
        var upgraded = cluster[3];
        await Copies.WriteAsync(old, history, KeysBefore, longest: 500);

        await upgraded.StopAsync(Cancel);
        Upgrade(upgraded);
        foreach (var node in (RealNode[])[old, upgraded])
        {
            await Polling.UntilAsync(
                $"{node.Id} says what to do",
                () => node.Process.Text.Contains("n1 runs an older release of Toystore than n3 can work with", StringComparison.Ordinal),
                Cancel
            );
        }

        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync(Cancel)));
        cluster.Nodes.ToList().ForEach(Upgrade);
        foreach (var node in cluster.Nodes)
        {
            await RealCluster.UntilStatusAsync(node, "all is well", static status => status.Healthy, Cancel);
            await Copies.CheckAsync(node, history, r: null);
        }
    }

    private static void Upgrade(RealNode node)
    {
        node.Program = Dotnet.ToystoreDll;
        node.Variables = [$"TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(new byte[32])}"];
        node.Start();
    }
}
