using System.CommandLine;
using System.Diagnostics;
using static System.FormattableString;

namespace Toystore.Benchmarks.Programs;

/// <summary>
/// The rates that programs keep up for minutes, at three new nodes with <c>fsync</c>. Unlike a short run, that includes the purging of
/// what they delete. Needs Node.js for BullMQ.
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
        var seconds = BenchOptions.Count("--step-seconds", 15, "The length of a step.");
        var builds = BenchOptions.Builds();
        var only = BenchOptions.Only(BullMq, WorkQueueLoad.Name, ExpiringCache);
        var command = new RootCommand("Measures the mean and the worst rate of long runs.") { steps, warmUp, seconds, builds, only };
        command.SetAction(
            (parsed, _) =>
            {
                var plan = new Plan(parsed.GetValue(warmUp), parsed.GetValue(steps), TimeSpan.FromSeconds(parsed.GetValue(seconds)));
                return CompareAsync(output, parsed.GetRequiredValue(only), parsed.GetRequiredValue(builds), plan);
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    // Each run has the machine to itself: a cluster goes on purging after its load has ended.
    private static async Task CompareAsync(TextWriter output, string[] loads, Build[] others, Plan plan)
    {
        List<string> rows = [];
        foreach (var load in loads)
        {
            if (load == BullMq && !await BullMqLoad.TryInstallAsync())
            {
                await output.WriteLineAsync("BullMQ is left out: npm was not found. Install Node.js.");
                continue;
            }

            foreach (var build in others.Append(new Build("Toystore", BenchCluster.Toystore)))
            {
                await output.WriteAsync($"{load}, {build.Name}:");
                rows.Add(RowOf($"{load}, {build.Name}", await MeasureAsync(output, load, build, plan)));
                await output.WriteLineAsync();
            }
        }

        await output.WriteLineAsync("\n| jobs or calls a second | mean | worst step | best step | worst / best | nodes' µs for each |");
        await output.WriteLineAsync("|---|---|---|---|---|---|");
        await output.WriteLineAsync(string.Join('\n', rows));
    }

    private static async Task<List<Step>> MeasureAsync(TextWriter output, string load, Build build, Plan plan)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "fsync") { Executable = build.Path, IsStandalone = true };
        await cluster.StartAsync();
        await cluster.RestAsync();

        var done = 0;
        using var stopping = new CancellationTokenSource();
        var running = SustainAsync(load, cluster, count => Interlocked.Add(ref done, count), stopping.Token);
        List<Step> steps = [];
        while (steps.Count < plan.WarmUp + plan.Steps && !running.IsCompleted)
        {
            var began = Stopwatch.GetTimestamp();
            var processor = cluster.Processor;
            await Task.WhenAny(running, Task.Delay(plan.StepTime));
            steps.Add(new Step(Interlocked.Exchange(ref done, 0), Stopwatch.GetElapsedTime(began), cluster.Processor - processor));
            await output.WriteAsync(Invariant($" {steps[^1].Rate:0}"));
        }

        await stopping.CancelAsync();
        await running;
        return steps[plan.WarmUp..];
    }

    private static Task SustainAsync(string load, BenchCluster cluster, Action<int> count, CancellationToken cancellationToken) =>
        load switch
        {
            BullMq => BullMqLoad.SustainAsync(cluster.RedisPortOf(1), Callers, WaitingMax, count, cancellationToken),
            WorkQueueLoad.Name => WorkQueueLoad.SustainAsync(cluster.Client, Callers, WaitingMax, count, cancellationToken),
            ExpiringCache => CacheLoad.SustainAsync(cluster.RedisPortOf(1), count, cancellationToken),
            _ => throw new ArgumentOutOfRangeException(nameof(load), load, "unknown load"),
        };

    private static string RowOf(string name, List<Step> steps)
    {
        var done = steps.Sum(static step => (double)step.Done);
        var mean = done / steps.Sum(static step => step.Time.TotalSeconds);
        var worst = steps.Min(static step => step.Rate);
        var best = steps.Max(static step => step.Rate);
        var microseconds = steps.Sum(static step => step.Processor.TotalMicroseconds) / done;
        return Invariant($"| {name} | {mean:N0} | {worst:N0} | {best:N0} | {worst / best:0.00} | {microseconds:N0} |");
    }

    private sealed record Plan(int WarmUp, int Steps, TimeSpan StepTime);

    private sealed record Step(int Done, TimeSpan Time, TimeSpan Processor)
    {
        public double Rate => Done / Time.TotalSeconds;
    }
}
