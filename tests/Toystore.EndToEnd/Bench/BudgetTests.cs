using System.Globalization;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Bench;

/// <summary>
/// What one request costs three warm nodes with <c>fsync</c>, summed over all of them. The client's node does not lead. Pipelines are 50
/// connections of 16 requests, on 10,000 keys.
/// </summary>
[FullCheck]
[Collection(nameof(TimedTests))]
public sealed partial class BudgetTests : RealProcessTests
{
    private const int RunsMax = 6; // the first ones run code that the runtime has not optimized yet

    [Theory]
    [InlineData(50, 16, 100_000, "INCR counter:__rand_int__", 4.5)]
    [InlineData(50, 16, 100_000, "HSET hash:__rand_int__ absexp -1 sldexp -1 data value", 9)]
    [InlineData(1, 1, 3000, "INCR counter", 32)]
    public async Task A_command_stays_within_its_budget(int connections, int pipeline, int requests, string request, double allocatedMax)
    {
        var cluster = await StartAsync();
        var port = await FollowerPortAsync(cluster);
        string[] load = ["-p", port, "-c", $"{connections}", "-P", $"{pipeline}", "-n", $"{requests}", "-r", "10000"];
        await CheckAsync(cluster, requests, new Cost(allocatedMax), () =>
            RunAsync("redis-benchmark", [.. load, "-q", .. request.Split(' ')])
        );
    }

    [Fact]
    public async Task A_BullMQ_job_stays_within_its_budget()
    {
        const int Jobs = 3000;
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Budgets", "bullmq.js"), Path.Combine(Root, "bullmq.js"));
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Programs", "queues", "package.json"), Path.Combine(Root, "package.json"));
        await RunAsync("npm", "install", "--no-audit", "--no-fund", "--omit=optional");
        var cluster = await StartAsync();
        var port = await FollowerPortAsync(cluster);
        var budget = new Cost(AllocatedKilobytes: 240, SentKilobytes: 14, ScriptRuns: 2.4);
        await CheckAsync(cluster, Jobs, budget, () => RunAsync("node", "bullmq.js", port, $"{Jobs}", "10"));
    }

    [GeneratedRegex(@"bytes_received:(\d+)")]
    private static partial Regex BytesReceived();

    private static async Task<string> FollowerPortAsync(RealCluster cluster) =>
        $"{cluster.OtherThan(await cluster.LeaderAsync(Cancel)).RedisPort}";

    private Task<RealCluster> StartAsync() => StartClusterAsync(new ClusterShape(3) { IsStandalone = true });

    private async Task CheckAsync(RealCluster cluster, int requests, Cost budget, Func<Task> load)
    {
        var costs = new List<Cost>();
        while (costs.Count < RunsMax && !costs.Exists(cost => cost.IsWithin(budget)))
        {
            var before = await CostSoFarAsync(cluster);
            await load();
            costs.Add((await CostSoFarAsync(cluster)).Since(before, requests));
            TestContext.Current.TestOutputHelper?.WriteLine($"{costs[^1]}");
        }

        Assert.Contains(costs, cost => cost.IsWithin(budget));
    }

    private async Task<Cost> CostSoFarAsync(RealCluster cluster)
    {
        var status = await RealCluster.UntilStatusAsync(
            cluster[1],
            "all report",
            static now => now.Members.All(static member => member.Node is not null),
            Cancel
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var sent = 0.0;
        var runs = 0.0;
        foreach (var node in cluster.Nodes)
        {
            var sockets = await RunAsync("ss", "-tinH", $"( sport = :{node.PeerPort} or dport = :{node.PeerPort} )");
            sent += BytesReceived().Matches(sockets).Sum(static match => double.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture));
            var metrics = (await http.GetStringAsync(new Uri(node.Http, "/metrics"), Cancel)).Split('\n');
            var line = metrics.Single(static line => line.StartsWith("toystore_script_runs", StringComparison.Ordinal));
            runs += double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
        }

        return new Cost(status.Members.Sum(static member => member.Node!.AllocatedBytes) / 1000.0, sent / 1000, runs);
    }

    private async Task<string> RunAsync(string program, params string[] words) =>
        (await Keep(RunningProcess.Start(Machine.RequireProgram(program), words, directory: Root)).EndAsync(Cancel)).Expect(0).Output;

    private sealed record Cost(double AllocatedKilobytes, double SentKilobytes = double.MaxValue, double ScriptRuns = 0)
    {
        public bool IsWithin(Cost budget) =>
            AllocatedKilobytes <= budget.AllocatedKilobytes && SentKilobytes <= budget.SentKilobytes && ScriptRuns <= budget.ScriptRuns;

        public Cost Since(Cost before, int requests) =>
            new(
                (AllocatedKilobytes - before.AllocatedKilobytes) / requests,
                (SentKilobytes - before.SentKilobytes) / requests,
                (ScriptRuns - before.ScriptRuns) / requests
            );
    }
}
