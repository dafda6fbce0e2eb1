using Toystore.Client;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Atomic;

/// <summary>Atomic operations in and across slots, while real nodes fail. The log's leader fails most.</summary>
[ManyProcessors]
public sealed class AtomicTests : LocalClusterTests
{
    [Fact]
    public async Task Increments_and_transfers_stay_atomic_when_nodes_die_hang_lose_their_disk_join_and_leave()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4));
        using var bank = new BankLoad(token: null, Cancel);
        foreach (var node in cluster.Nodes.Concat(cluster.Nodes))
        {
            bank.AddClient(node.RedisAddress);
        }

        await bank.UntilProgressAsync();
        var killed = await cluster.LeaderAsync(Cancel);
        await killed.KillAsync();
        await bank.UntilProgressAsync();
        await killed.StartAsync(Cancel);
        await bank.UntilProgressAsync();

        var hung = await cluster.LeaderAsync(Cancel);
        hung.Process.Pause();
        await bank.UntilProgressAsync();
        hung.Process.Continue();
        await bank.UntilProgressAsync();

        var wiped = await cluster.LeaderAsync(Cancel);
        await wiped.KillAsync();
        Directory.Delete(wiped.DataDirectory, recursive: true);
        await wiped.StartAsync(Cancel);
        await bank.UntilProgressAsync();

        var joining = cluster.NewNode(cluster[3], isNamed: true);
        await joining.StartAsync(Cancel);
        bank.AddClient(joining.RedisAddress);
        await UntilSettledAsync(cluster[3], members: 5);

        var leaving = await cluster.LeaderAsync(Cancel);
        var staying = cluster.OtherThan(leaving);
        (await staying.RunAsync("cluster", "leave", leaving.Id, "--watch")).Expect(0);
        await UntilSettledAsync(staying, members: 4);
        await leaving.StopAsync(Cancel);
        await bank.UntilProgressAsync();
        await bank.CheckAsync(staying.RedisAddress);
    }

    [Fact]
    [Smoke]
    public async Task Increments_and_transfers_stay_atomic_when_partitions_come_and_heal()
    {
        var dev = await StartAsync();
        using var bank = new BankLoad(token: null, Cancel);
        for (var client = 0; client < 10; client++)
        {
            bank.AddClient(RedisAddressOf(1 + (client % 5)));
        }

        // The leader is cut off alone, and then its successor with another node.
        using var operators = new ToystoreHttpClient(ToystoreHttpOptions.Parse(Members()[0].Http));
        foreach (var nodes in (int[])[1, 2])
        {
            await bank.UntilProgressAsync();
            var leader = await RealCluster.LeaderIdAsync(operators, Cancel);
            var side = string.Join(',', Members().Select(static member => member.Id).OrderBy(id => id != leader).Take(nodes));
            (await ToystoreAsync("dev", "cut", side, "--data", Data)).Expect(0);
            await bank.UntilProgressAsync();
            (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        }

        await bank.UntilProgressAsync();
        await bank.CheckAsync(RedisAddressOf(3));
        (await ToystoreAsync("dev", "stop", "--data", Data)).Expect(0);
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    [Fact]
    [FullCheck]
    public async Task Increments_and_transfers_stay_atomic_when_the_first_leader_is_cut_off_one_way()
    {
        const string token = "known-to-all-three-nodes";
        var network = KeepLongest(await PrivateNetwork.CreateAsync(Cancel));
        var cluster = await StartClusterAsync(
            new ClusterShape(3) { Token = token, PlaceOf = node => node == 1 ? network.There : new NodePlace(network.Here, []) }
        );
        using var bank = new BankLoad(token, Cancel);
        foreach (var node in cluster.Nodes.Concat(cluster.Nodes))
        {
            bank.AddClient(node.RedisAddress);
        }

        // First n1 reaches the others, but they cannot reach it. Then the other way round.
        foreach (var (isInbound, unreachable) in ((bool, RealNode[])[])[(true, [cluster[1]]), (false, [cluster[2], cluster[3]])])
        {
            await bank.UntilProgressAsync();
            await network.CutOneWayAsync(isInbound, unreachable.Select(static node => node.PeerPort), Cancel);
            await bank.UntilProgressAsync();
            await bank.UntilProgressAsync();
            await network.RepairAsync(Cancel);
        }

        await bank.UntilProgressAsync();
        await bank.CheckAsync(cluster[3].RedisAddress);
    }

    private static async Task UntilSettledAsync(RealNode node, int members)
    {
        using var client = node.Connect();
        await Polling.UntilAsync(
            $"there are {members} members and nothing moves",
            async () =>
                await client.MovesAsync(Cancel) is { Settled: true } moves && moves.Members.Count(member => member.Copies > 0) == members,
            Cancel
        );
    }

    private string RedisAddressOf(int node) => $"127.0.0.1:{7100 + Offset + node}";
}
