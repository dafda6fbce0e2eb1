using System.Text.Json;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Membership;

/// <summary>Nodes that are restarted under load, gently one by one or roughly one after the other, cost nobody anything.</summary>
[ManyProcessors]
public sealed class RollingRestartTests : RealProcessTests
{
    private const int Rounds = 10;

    [Theory]
    [InlineData(1)]
    [InlineData(3, Traits = ["Category", "FullCheck"])]
    public async Task No_request_fails_twice_while_nodes_are_drained_and_restarted_beginning_with_the_leader(int restarts)
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        var doors = cluster.Nodes.SelectMany(node => (string[])["--node", node.HttpAddress]).ToArray();
        var leader = await cluster.LeaderAsync(Cancel);
        foreach (var node in cluster.Nodes.OrderBy(node => node != leader).Take(restarts))
        {
            var other = cluster.OtherThan(node);
            await using var bench = RunningProcess.Toystore([
                "bench",
                .. doors,
                "--json",
                "--duration",
                "12s",
                "--warmup",
                "1s",
                "--connections",
                "6",
                "--keys",
                "300",
                "--value-size",
                "100",
                "--retry",
                "1",
            ]);
            await Polling.UntilAsync("the load is on", async () => await RequestsAsync(node) > 500 || !bench.IsRunning, Cancel);

            Assert.Contains(
                $"{node.Id} has no clients any more",
                (await other.RunAsync("drain", node.Id)).Expect(0).Output,
                StringComparison.Ordinal
            );
            await node.StopAsync(Cancel);
            await node.StartAsync(Cancel);
            (await other.RunAsync("hints", "wait")).Expect(0);

            var report = JsonElement.Parse((await bench.EndAsync(Cancel)).Expect(0).Output);
            Assert.Equal((0, 0), (report.GetProperty("failed").GetInt64(), report.GetProperty("errors").EnumerateObject().Count()));
            await RealCluster.UntilStatusAsync(other, "all is well", status => status.Healthy, Cancel);
        }
    }

    [Fact]
    public async Task Drain_is_refused_without_force_while_another_node_is_down()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        await cluster[3].KillAsync();
        var refused = (await cluster[1].RunAsync("drain", "n2")).Expect(4);
        Assert.Contains("n2 should not be drained now: n3 is already down", refused.Error, StringComparison.Ordinal);
        (await cluster[1].RunAsync("drain", "n2", "--force")).Expect(0);
        Assert.Contains("about to stop", await ReadyTextAsync(cluster[2]), StringComparison.Ordinal);
        (await cluster[1].RunAsync("drain", "n2", "--undo")).Expect(0);
        Assert.Equal("ready\n", await ReadyTextAsync(cluster[2]));
    }

    // Killed, or asked to stop; started again at once, and the next one is chosen before it has caught up.
    [Theory]
    [InlineData(20261123)]
    [FullCheck]
    public async Task Nothing_acknowledged_is_lost_while_random_nodes_are_restarted_quickly(int seed)
    {
        var random = new Random(seed);
        var cluster = await StartClusterAsync(new ClusterShape(5));
        var history = new WriteHistory();
        using var load = new Load(history) { Timeout = TimeSpan.FromSeconds(5), DeleteEvery = 9 };
        var clients = Task.WhenAll(
            cluster.Nodes.SelectMany(node => Enumerable.Range(0, 2).Select(i => load.RunAsync(node, $"{node.Id}.{i}")))
        );
        for (var round = 0; round < Rounds; round++)
        {
            var node = cluster.Nodes[random.Next(cluster.Nodes.Count)];
            var until = load.Requests + random.Next(10, 120);
            await Polling.UntilAsync("some work is done", () => load.Requests > until || clients.IsCompleted, Cancel);
            if (random.Next(3) == 0)
            {
                await node.StopAsync(Cancel);
            }
            else
            {
                await node.KillAsync();
            }

            await node.StartAsync(Cancel);
        }

        load.End();
        await clients;
        foreach (var node in cluster.Nodes)
        {
            await RealCluster.UntilStatusAsync(node, "all is well again", status => status.Healthy, Cancel);
        }

        (await cluster[1].RunAsync("hints", "wait")).Expect(0);
        await Copies.CheckAsync(cluster.Nodes[random.Next(cluster.Nodes.Count)], history, r: null);
        TestContext.Current.TestOutputHelper?.WriteLine($"{history.Acknowledged} writes and deletes acknowledged in {Rounds} rounds");
    }

    private static async ValueTask<long> RequestsAsync(RealNode node)
    {
        using var client = node.Connect();
        return (await client.DrainReportAsync(Cancel)).Requests;
    }

    private static async Task<string> ReadyTextAsync(RealNode node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync(new Uri(node.Http, "/health/ready"), Cancel);
        return await response.Content.ReadAsStringAsync(Cancel);
    }
}
