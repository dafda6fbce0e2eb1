using System.Text.Json;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;
using Toystore.Simulation.Linearizability;

namespace Toystore.EndToEnd.Atomic;

/// <summary>Histories of all kinds of command on the same keys, while real nodes fail one at a time. The leader fails most.</summary>
[ManyProcessors]
public sealed class OneOrderTests : RealProcessTests
{
    private static readonly RequestMix Mix = new() { Tags = [.. Enumerable.Range(0, 12).Select(static tag => $"{tag}")], PipelineMax = 3 };

    // Five nodes have stand-ins. They refuse, since a busy machine can make a second owner look unreachable, and writes would then merge.
    [Theory]
    [InlineData(3, "merge")]
    [InlineData(5, "refuse", Traits = ["Category", "FullCheck"])]
    public async Task Commands_are_linearizable_while_nodes_die_hang_lose_a_link_and_restart(int nodes, string withoutMajority)
    {
        var cluster = NewCluster(new ClusterShape(nodes) { IsStandalone = true, Policy = "replace" });
        foreach (var node in cluster.Nodes)
        {
            node.Flags = ["--initial-order", "all", "--initial-without-majority", withoutMajority, "--dev", FaultsFolderOf(node)];
        }

        await cluster.StartAsync(Cancel);
        using var load = new OrderLoad(cluster, "mixed", Mix);
        await load.UntilProgressAsync("in a healthy cluster");

        var hung = await cluster.LeaderAsync(Cancel);
        hung.Process.Pause();
        await load.UntilProgressAsync("while the leader hangs", away: hung);
        hung.Process.Continue();
        await load.UntilProgressAsync("after it has woken up");

        var killed = await cluster.LeaderAsync(Cancel);
        await killed.KillAsync();
        await load.UntilProgressAsync("while the leader is dead", away: killed);
        await killed.StartAsync(Cancel);
        await load.UntilProgressAsync("after it is back");

        var leader = await cluster.LeaderAsync(Cancel);
        var follower = cluster.OtherThan(leader);
        SetUnreachable(leader, [follower]);
        SetUnreachable(follower, [leader]);
        await load.UntilProgressAsync("without the link between the leader and a follower");
        SetUnreachable(leader, []);
        SetUnreachable(follower, []);

        await RestartInTurnAsync(cluster);
        await load.UntilProgressAsync("after a rolling restart");
        await load.CheckAsync();
    }

    private static async Task RestartInTurnAsync(RealCluster cluster)
    {
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync(Cancel);
            await node.StartAsync(Cancel);
        }
    }

    // The nodes of `toystore dev` share one file of faults, which cuts between sides. With a file for each node, it cuts single links.
    private void SetUnreachable(RealNode from, RealNode[] others)
    {
        var faults = new { Cuts = others.Select(static other => new[] { other.PeerAddress }) };
        File.WriteAllText(Path.Combine(FaultsFolderOf(from), "faults.json"), JsonSerializer.Serialize(faults));
    }

    private string FaultsFolderOf(RealNode node) => Directory.CreateDirectory(Path.Combine(Root, $"faults-{node.Id}")).FullName;
}
