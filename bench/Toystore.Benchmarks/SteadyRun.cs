using System.Diagnostics;
using Toystore.Queues;
using static System.FormattableString;

namespace Toystore.Benchmarks;

/// <summary>The steps of a run: how many warm up, how many are measured after those, and the length of each.</summary>
internal sealed record StepPlan(int WarmUp, int Steps, TimeSpan StepTime);

/// <summary>The figures of a load that has run for a fixed time. Rates are operations a second.</summary>
/// <param name="Mean">The rate of all measured steps together.</param>
/// <param name="Worst">The lowest rate of a measured step.</param>
/// <param name="Best">The highest rate of a measured step.</param>
/// <param name="Peak">The highest rate of any step, including the warm-up.</param>
/// <param name="Microseconds">The processor time of all servers for one operation.</param>
internal sealed record SteadyRun(double Mean, double Worst, double Best, double Peak, double Microseconds)
{
    /// <summary>
    /// Measures a load, and prints the rate of each step. <paramref name="sustain"/> runs the load until it is cancelled, and reports what
    /// it has done. <paramref name="processor"/> returns the processor time that the servers have used.
    /// </summary>
    public static async Task<SteadyRun> MeasureAsync(
        TextWriter output,
        Func<TimeSpan> processor,
        StepPlan plan,
        Func<Action<int>, CancellationToken, Task> sustain
    )
    {
        var counted = 0;
        using var stopping = new CancellationTokenSource();
        var running = sustain(count => Interlocked.Add(ref counted, count), stopping.Token);
        List<Step> steps = [];
        while (steps.Count < plan.WarmUp + plan.Steps && !running.IsCompleted)
        {
            var began = Stopwatch.GetTimestamp();
            var used = processor();
            await running.EndsWithinAsync(plan.StepTime, TimeProvider.System);
            steps.Add(new Step(Interlocked.Exchange(ref counted, 0), Stopwatch.GetElapsedTime(began), processor() - used));
            await output.WriteAsync(Invariant($" {steps[^1].Rate:0}"));
        }

        await stopping.CancelAsync();
        await running;
        var measured = steps[plan.WarmUp..];
        var done = measured.Sum(static step => (double)step.Done);
        return new SteadyRun(
            done / measured.Sum(static step => step.Time.TotalSeconds),
            measured.Min(static step => step.Rate),
            measured.Max(static step => step.Rate),
            steps.Max(static step => step.Rate),
            measured.Sum(static step => step.Processor.TotalMicroseconds) / done
        );
    }

    /// <summary>Has callers make one call after another until it is cancelled. A call gets the caller's number and its own.</summary>
    public static Task CallAsync(int callers, Func<int, int, Task> call, Action<int> count, CancellationToken cancellationToken) =>
        Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async caller =>
                {
                    for (var number = 0; !cancellationToken.IsCancellationRequested; number++)
                    {
                        await call(caller, number);
                        count(1);
                    }
                })
        );

    /// <summary>Prints the medians of each load at each server, and how the load's first server compares with it, round by round.</summary>
    public static void Print(TextWriter output, List<(string Load, string Server, SteadyRun Run)> runs)
    {
        output.WriteLine(
            "\n| Load | Server | A second | First server, times that (range) | Worst step / best | Servers' µs for each |\n|---|---|---|---|---|---|"
        );
        foreach (var load in runs.GroupBy(static each => each.Load))
        {
            var servers = load.GroupBy(static each => each.Server, static each => each.Run).ToList();
            foreach (var server in servers)
            {
                var ratios = servers[0].Zip(server, static (ours, theirs) => ours.Mean / theirs.Mean).ToList();
                var ratio =
                    server == servers[0] ? "" : Invariant($"{BenchCluster.Median(ratios):0.00} ({ratios.Min():0.00}-{ratios.Max():0.00})");
                var rate = BenchCluster.Median(server.Select(static run => run.Mean));
                var share = server.Min(static run => run.Worst / run.Peak);
                var microseconds = BenchCluster.Median(server.Select(static run => run.Microseconds));
                output.WriteLine(Invariant($"| {load.Key} | {server.Key} | {rate:N0} | {ratio} | {share:0.00} | {microseconds:N1} |"));
            }
        }
    }

    private sealed record Step(int Done, TimeSpan Time, TimeSpan Processor)
    {
        public double Rate => Done / Time.TotalSeconds;
    }
}
