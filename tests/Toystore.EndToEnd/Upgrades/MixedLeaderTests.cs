using System.Globalization;
using System.Net;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>Ballots and loans between this build and the last release. The hub is n1, or n2 while that is away.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class MixedLeaderTests : RealProcessTests
{
    private const string AddJob = "return redis.call('hset', KEYS[2], 'number', redis.call('incr', KEYS[1]))";

    [Fact]
    public async Task Transfers_stay_atomic_while_hubs_of_both_releases_take_turns()
    {
        var cluster = await StartEarlierAsync(EarlierBuild.OldestPeer, new ClusterShape(3));
        using var bank = new BankLoad(token: null, Cancel);
        foreach (var node in cluster.Nodes)
        {
            bank.AddClient(node.RedisAddress);
        }

        await bank.UntilProgressAsync();
        await UpgradeAsync(cluster[1]);
        await DrawSlotsToAsync(cluster[1]);
        await bank.UntilProgressAsync();

        await UpgradeAsync(cluster[3]);
        await cluster[1].KillAsync();
        await bank.UntilProgressAsync();
        await cluster[1].StartAsync(Cancel);
        await bank.UntilProgressAsync();
        await bank.CheckAsync(cluster[2].RedisAddress);

        async Task UpgradeAsync(RealNode node)
        {
            await node.StopAsync(Cancel);
            node.Program = Dotnet.ToystoreDll;
            await node.StartAsync(Cancel);
            await bank.UntilProgressAsync();
        }
    }

    // Adds jobs with a key each, until the hub has borrowed far more slots than they use. The script names both keys, so that it goes to
    // the first hub that is fit. With one, it would stay with n2 if it began while n1 was still catching up after its restart.
    private static async Task DrawSlotsToAsync(RealNode hub)
    {
        const int JobsAtOnce = 50;
        using var redis = await RawRedis.ConnectAsync(IPEndPoint.Parse(hub.RedisAddress), Cancel);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var jobs = 0;
        await Polling.UntilAsync(
            "the hub has borrowed slots ahead of their use",
            async () =>
            {
                for (var last = jobs + JobsAtOnce; jobs < last; jobs++)
                {
                    redis.Ask("EVAL", AddJob, "2", "jobs", $"job{jobs}");
                }

                var metrics = (await http.GetStringAsync(new Uri(hub.Http, "/metrics"), Cancel)).Split('\n');
                var borrowed = metrics.Single(static line => line.StartsWith("toystore_leader_borrowed", StringComparison.Ordinal));
                return int.Parse(borrowed.Split(' ')[1], CultureInfo.InvariantCulture) > jobs + 8000;
            },
            Cancel
        );
    }
}
