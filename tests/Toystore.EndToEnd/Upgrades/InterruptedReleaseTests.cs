using Toystore.Core;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>
/// All nodes of an earlier release are killed in the middle of their work, and this build is started on their directories. Nobody does
/// anything else. A stopped node keeps a move or a refill from ending before the kill, however fast the machine is.
/// </summary>
[Collection(nameof(EarlierBuild))]
public sealed class InterruptedReleaseTests : RealProcessTests
{
    private const int KeysBefore = 300;
    private const int AttemptsMax = 3;

    [Theory]
    [MemberData(nameof(EarlierBuild.Releases), MemberType = typeof(EarlierBuild))]
    public async Task Transactions_are_whole_hints_arrive_and_the_move_ends(string release, int level)
    {
        // Votes are open unless all clients happen to pause before the kill. Every attempt has to pass all other checks.
        for (var attempt = 1; ; attempt++)
        {
            var hasRecovered = await InterruptTransactionsAndMoveAsync(release, level);
            if (hasRecovered || level < ClusterLevel.OfBallots)
            {
                return;
            }

            Assert.True(attempt < AttemptsMax, $"No vote of {release} was recovered in {attempt} attempts.");
        }
    }

    [Theory]
    [MemberData(nameof(EarlierBuild.Releases), MemberType = typeof(EarlierBuild))]
    public async Task The_refill_of_a_wiped_node_ends(string release, int level)
    {
        var history = new WriteHistory();
        var cluster = await StartEarlierAsync(release, new ClusterShape(4));
        var stopped = cluster[3];
        var wiped = cluster[4];
        await Copies.WriteAsync(cluster[1], history, KeysBefore, longest: 500);
        var steps = new StepLoad([wiped], level);
        await steps.UntilBusyAsync();
        await wiped.StopAsync(Cancel);
        await steps.UntilEndedAsync();
        await stopped.StopAsync(Cancel);
        Directory.Delete(wiped.DataDirectory, recursive: true);

        // A slot is refilled from both of its other owners, so those that n4 shares with n3 have to wait.
        wiped.Start();
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "n4 has some of its slots again, but not all",
            status =>
                status.Members.Single(member => member.Id == wiped.Id) is { Node.SlotsUnknown: > 0 } own
                && own.Node.SlotsUnknown < own.Slots,
            Cancel
        );
        await cluster.KillAllAsync();

        await StartThisBuildAsync(cluster, level, cluster.Nodes);
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "all nodes have all their slots",
            static status => status.Members.All(static member => member.Node is { SlotsUnknown: 0 }),
            Cancel
        );
        await ExpectWholeAsync(cluster.Nodes, history, steps);
        await steps.DeleteAsync(wiped);
    }

    // Returns true if this build has recovered a vote.
    private async Task<bool> InterruptTransactionsAndMoveAsync(string release, int level)
    {
        var history = new WriteHistory();
        var cluster = await StartEarlierAsync(release, new ClusterShape(4));
        var leaving = cluster[3];
        var stopped = cluster[4];
        using var client = cluster[1].Connect();
        await stopped.StopAsync(Cancel);
        await Copies.WriteAsync(cluster[1], history, KeysBefore, longest: 500);

        // n1 and n2 begin to copy their shares of n3's slots, and n4 cannot.
        (await cluster[1].RunAsync("cluster", "leave", leaving.Id, "--timeout", "60s")).Expect(0);
        var steps = new StepLoad([cluster[1], cluster[2], leaving], level);
        await Polling.UntilAsync(
            "slots move, and hints wait for n4",
            async () =>
                await client.MovesAsync(Cancel) is { SlotsMoving: > 0 }
                && (await client.HintsAsync(Cancel)).Kept.Any(kept => kept.Target == stopped.Id),
            Cancel
        );
        await steps.UntilBusyAsync();
        await cluster.KillAllAsync();
        await steps.UntilEndedAsync();

        RealNode[] staying = [cluster[1], cluster[2], stopped];
        await StartThisBuildAsync(cluster, level, staying);
        await Polling.UntilAsync(
            "n3 has left, and nothing moves",
            async () =>
                await client.MovesAsync(Cancel) is { Settled: true } moves
                && moves.Members.Select(static member => member.Id).SequenceEqual(staying.Select(static node => node.Id)),
            Cancel
        );
        await ExpectWholeAsync(staying, history, steps);

        // This build has run no write so far, so a vote that it recovers is one of the earlier release.
        var hasRecovered = cluster.Nodes.Any(static node =>
            node.Process.Text.Contains("Recovering an interrupted atomic operation", StringComparison.Ordinal)
        );
        await steps.DeleteAsync(stopped);
        await cluster.KillAllAsync();
        return hasRecovered;
    }

    private static async Task StartThisBuildAsync(RealCluster cluster, int level, IEnumerable<RealNode> staying)
    {
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(level, node.Level);
            node.Program = Dotnet.ToystoreDll;
            node.Start();
        }

        foreach (var node in staying)
        {
            await node.ReadyAsync(Cancel);
            Assert.Equal(ClusterLevel.Newest, node.Level);
        }
    }

    private static async Task ExpectWholeAsync(IReadOnlyList<RealNode> nodes, WriteHistory history, StepLoad steps)
    {
        await Copies.UntilNoHintsAsync(nodes[0]);
        await Copies.UntilEqualAsync(nodes[0]);
        foreach (var node in nodes)
        {
            await Copies.CheckAsync(node, history);
            await steps.CheckAsync(node);
        }
    }
}
