using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Atomic;

/// <summary>Six real nodes under <c>order slot</c>, whose two owner sets have a log each.</summary>
public sealed class OrderSlotTests : RealProcessTests
{
    [Fact]
    public async Task Clients_are_sent_to_the_leaders_and_transfers_stay_atomic_through_a_crash_and_changes_of_order()
    {
        var cluster = await StartClusterAsync(new ClusterShape(6) { InitialOrder = "slot", IsRedisCluster = true });
        using var redis = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        var leaders = await UntilLeadersAsync(cluster, count: 2);
        var masters = redis
            .Ask("CLUSTER", "NODES")
            .Split('\n')
            .Where(static line => line.Contains(" connected ", StringComparison.Ordinal))
            .Select(static line => line.Split(' ', '@')[1]);
        Assert.Equal(leaders.Select(static node => node.RedisAddress).Order(), masters.Order());

        using var bank = new BankLoad(token: null, Cancel);
        foreach (var node in cluster.Nodes)
        {
            bank.AddClient(node.RedisAddress);
        }

        await bank.UntilProgressAsync();
        await leaders[^1].KillAsync();
        await bank.UntilProgressAsync();
        await leaders[^1].StartAsync(Cancel);

        (await cluster[1].RunAsync("cluster", "set", "order", "all")).Expect(0);
        await UntilLeadersAsync(cluster, count: 1);
        await bank.UntilProgressAsync();
        await Polling.UntilAsync(
            "the leader is the master",
            async () => redis.Ask("CLUSTER", "SLOTS").Split("\r\n")[7] == $":{(await cluster.LeaderAsync(Cancel)).RedisPort}",
            Cancel
        );

        (await cluster[1].RunAsync("cluster", "set", "order", "slot")).Expect(0);
        await UntilLeadersAsync(cluster, count: 2);
        await bank.UntilProgressAsync();
        await bank.CheckAsync(cluster[2].RedisAddress);
    }

    private static async Task<List<RealNode>> UntilLeadersAsync(RealCluster cluster, int count)
    {
        using var client = cluster[1].Connect();
        List<RealNode> leaders = [];
        await Polling.UntilAsync(
            $"the slots have {count} leaders",
            async () =>
            {
                var ring = await client.RingAsync(Cancel);
                leaders = [.. cluster.Nodes.Where(node => ring.Ranges.Any(range => range.Leader == node.Id))];
                return leaders.Count == count;
            },
            Cancel
        );
        return leaders;
    }
}
