using System.CommandLine;
using static System.FormattableString;

namespace Toystore.Benchmarks.Programs;

/// <summary>
/// The rates that programs keep up for minutes, at three new nodes with <c>fsync</c>. Unlike a short run, that includes the purging of
/// what they delete. A Redis with two replicas and <c>appendfsync always</c> runs the Redis programs too. Needs <c>redis-server</c>, and
/// Node.js for BullMQ.
/// </summary>
internal static class SustainedRates
{
    private const string BullMq = "BullMQ";
    private const string ExpiringCache = "Expiring cache";
    private const int FirstPort = 20_700;
    private const int Callers = 10;
    private const int WaitingMax = 200;

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var steps = BenchOptions.Count("--steps", 40, "The steps that are measured.");
        var warmUp = BenchOptions.Count("--warm-up", 4, "The steps before those, which are printed, but do not count.");
        var redisSteps = BenchOptions.Count("--redis-steps", 4, "The steps that are measured at Redis, after one of warming up.");
        var seconds = BenchOptions.Count("--step-seconds", 15, "The length of a step.");
        var builds = BenchOptions.Builds();
        var only = BenchOptions.Only(BullMq, WorkQueueLoad.Name, ExpiringCache);
        var command = new RootCommand("Measures the mean and the worst rate of long runs.")
        {
            steps,
            warmUp,
            redisSteps,
            seconds,
            builds,
            only,
        };
        command.SetAction(
            (parsed, _) =>
            {
                var plan = new StepPlan(parsed.GetValue(warmUp), parsed.GetValue(steps), TimeSpan.FromSeconds(parsed.GetValue(seconds)));
                var atRedis = plan with { WarmUp = 1, Steps = parsed.GetValue(redisSteps) };
                return CompareAsync(output, parsed.GetRequiredValue(only), parsed.GetRequiredValue(builds), plan, atRedis);
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    // Each run has the machine to itself: a cluster goes on purging after its load has ended.
    private static async Task CompareAsync(TextWriter output, string[] loads, Build[] others, StepPlan plan, StepPlan atRedis)
    {
        List<string> rows = [];
        foreach (var load in loads)
        {
            if (load == BullMq && !await BullMqLoad.TryInstallAsync())
            {
                output.WriteLine("BullMQ is left out: npm was not found. Install Node.js.");
                continue;
            }

            foreach (var build in others.Append(new Build("Toystore", BenchCluster.Toystore)))
            {
                await output.WriteAsync($"{load}, {build.Name}:");
                rows.Add(RowOf($"{load}, {build.Name}", await MeasureAsync(output, load, build, plan)));
                output.WriteLine();
            }

            if (load != WorkQueueLoad.Name)
            {
                rows.Add(RowOf($"{load}, Redis", await MeasureRedisAsync(output, load, atRedis)));
                output.WriteLine();
            }
        }

        output.WriteLine("\n| jobs or calls a second | mean | worst step | best step | worst / best | servers' µs for each |");
        output.WriteLine("|---|---|---|---|---|---|");
        output.WriteLine(string.Join('\n', rows));
    }

    private static async Task<SteadyRun> MeasureAsync(TextWriter output, string load, Build build, StepPlan plan)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "fsync") { Executable = build.Path, IsStandalone = true };
        await cluster.StartAsync();
        await cluster.RestAsync();
        var nodes = cluster.AsContender(build.Name);
        return await SteadyRun.MeasureAsync(output, nodes.Processor, plan, (count, stopping) =>
            load == WorkQueueLoad.Name
                ? WorkQueueLoad.SustainAsync(cluster.Client, Callers, WaitingMax, count, stopping)
                : SustainAsync(load, nodes.Port, count, stopping)
        );
    }

    private static async Task<SteadyRun> MeasureRedisAsync(TextWriter output, string load, StepPlan plan)
    {
        await using var rivals = new RedisRivals(FirstPort - 10, "always", withGarnet: false);
        var redis = await rivals.StartWithReplicasAsync(output, 2);
        await output.WriteAsync($"{load}, Redis:");
        return await SteadyRun.MeasureAsync(output, redis.Processor, plan, (count, stopping) =>
            SustainAsync(load, redis.Port, count, stopping)
        );
    }

    private static Task SustainAsync(string load, int port, Action<int> count, CancellationToken cancellationToken) =>
        load == BullMq
            ? BullMqLoad.SustainAsync(port, Callers, WaitingMax, count, cancellationToken)
            : CacheLoad.SustainAsync(port, count, cancellationToken);

    private static string RowOf(string name, SteadyRun run) =>
        Invariant($"| {name} | {run.Mean:N0} | {run.Worst:N0} | {run.Best:N0} | {run.Worst / run.Best:0.00} | {run.Microseconds:N0} |");
}
