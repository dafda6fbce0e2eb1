using System.Diagnostics;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>
/// The programs of docs/redis/programs.md, each with its own package and with both connection strings. They work side by side on one
/// cluster, so that one kill serves all. <see cref="Retries"/> says which failures are tolerated.
/// </summary>
public sealed class ProgramTests : RealProcessTests
{
    private const int RoundsPerStage = 3;
    private const int LeadMax = 4; // rounds ahead of the slowest program, so that the quick ones leave the processors to the nodes

    [Theory]
    [InlineData(5, true)]
    [InlineData(3, false, Traits = ["Category", "FullCheck"])]
    public async Task Programs_for_redis_go_on_and_lose_nothing_while_a_node_is_killed_and_comes_back(int size, bool isStandalone)
    {
        var cluster = NewCluster(
            new ClusterShape(size)
            {
                Durability = "os",
                IsStandalone = isStandalone,
                IsRedisCluster = !isStandalone,
            }
        );
        foreach (var node in cluster.Nodes)
        {
            node.Flags = isStandalone ? ["--redis-master", "hub"] : []; // so the programs lose their node and the log's leader at once
        }

        await cluster.StartAsync(Cancel);
        var victim = await MasterAsync(cluster);
        var nodes = cluster.Nodes.OrderBy(node => node != victim).Select(node => node.RedisAddress).ToList();
        string[] lists = [string.Join(',', nodes), string.Join(',', Enumerable.Reverse(nodes))];
        var outage = new Outage();
        List<Run> runs =
        [
            .. Scenarios(new Setting("servers", [.. lists.Select(list => $"{list},$CLUSTER=")], outage))
                .Concat(Scenarios(new Setting("plain", lists, outage)))
                .Select(scenario => new Run(scenario)),
        ];
        try
        {
            await StageAsync("start", runs, run => run.Scenario.StartAsync());
            await WorkAsync("all nodes up", runs, Task.CompletedTask);

            outage.Begin();
            await WorkAsync("a node is killed", runs, KillAsync(victim, runs));
            await WorkAsync("it comes back", runs, RestartAsync(victim, cluster));
            outage.End();

            await WorkAsync("all nodes up again", runs, Task.CompletedTask);
            await StageAsync("nothing is lost", runs, run => run.Scenario.CheckAsync(run.Rounds));
        }
        finally
        {
            runs.ForEach(run => Say($"{run.Scenario.Name}: {run.Rounds} rounds, {run.Scenario.Retried} calls made again"));
            await StageAsync("stop", runs, run => run.Scenario.DisposeAsync().AsTask());
        }
    }

    private static Scenario[] Scenarios(Setting setting) =>
        [
            new DistributedCacheScenario(setting),
            new HybridCacheScenario(setting),
            new SessionScenario(setting),
            new OutputCacheScenario(setting),
            new DataProtectionScenario(setting),
            new SignalRScenario(setting),
            new FusionCacheScenario(setting),
            new RedLockScenario(setting),
            new LockScenario(setting),
            new HangfireScenario(setting),
            new OrleansScenario(setting),
        ];

    // Clients that see a cluster send everything to the master, the first node in this reply. The others use the first in their list.
    private static async Task<RealNode> MasterAsync(RealCluster cluster)
    {
        using var connection = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        var slots = connection.Ask("CLUSTER", "SLOTS");
        return cluster.Nodes.MinBy(node => slots.IndexOf($"\r\n:{node.RedisPort}\r\n$", StringComparison.Ordinal))!;
    }

    private static async Task KillAsync(RealNode victim, List<Run> runs)
    {
        var before = runs.Sum(run => run.Rounds);
        await Polling.UntilAsync("the programs are at work", () => runs.Sum(run => run.Rounds) >= before + runs.Count, Cancel);
        await victim.KillAsync();
    }

    private static async Task RestartAsync(RealNode victim, RealCluster cluster)
    {
        await victim.StartAsync(Cancel);
        foreach (var node in cluster.Nodes)
        {
            await RealCluster.UntilStatusAsync(node, "all is well again", status => status.Healthy, Cancel);
        }
    }

    // Each program works until the change has happened, and then for some rounds that begin after it.
    private static async Task WorkAsync(string stage, List<Run> runs, Task change)
    {
        await StageAsync(stage, runs, run =>
        {
            var left = RoundsPerStage;
            return Polling.UntilAsync(
                "the program has done its rounds",
                async () =>
                {
                    if (!change.IsCompleted && run.Rounds >= runs.Min(other => other.Rounds) + LeadMax)
                    {
                        return false;
                    }

                    left -= change.IsCompleted ? 1 : 0;
                    await run.Scenario.RoundAsync(run.Rounds);
                    run.Rounds++;
                    return left == 0;
                },
                Cancel
            );
        });
        await change;
    }

    private static async Task StageAsync(string stage, List<Run> runs, Func<Run, Task> work)
    {
        var watch = Stopwatch.StartNew();
        var ends = await Task.WhenAll(
            runs.Select(async run =>
            {
                var failure = await Record.ExceptionAsync(() => Task.Run(() => work(run), Cancel));
                return (run.Scenario.Name, Failure: failure, watch.Elapsed);
            })
        );
        Say($"{stage}: {watch.Elapsed.TotalSeconds:0.0} s, the slowest is {ends.MaxBy(end => end.Elapsed).Name}");
        var failures = ends.Where(end => end.Failure is not null).Select(end => $"{end.Name}, at '{stage}': {end.Failure}").ToList();
        Assert.True(failures.Count == 0, string.Join("\n\n", failures));
    }

    private static void Say(string line) => TestContext.Current.TestOutputHelper?.WriteLine(line);

    private sealed class Run(Scenario scenario)
    {
        public Scenario Scenario => scenario;

        /// <summary>The number of rounds that have ended.</summary>
        public int Rounds { get; set; }
    }
}
