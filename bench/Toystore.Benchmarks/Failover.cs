using System.Diagnostics;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>
/// The longest time without an <c>INCR</c> of one key, at five nodes, while the leader is killed, restarted, stopped and continued.
/// </summary>
internal static class Failover
{
    private const int FirstPort = 21_100;
    private static readonly TimeSpan Observed = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(TextWriter output)
    {
        await using var cluster = new BenchCluster(5, FirstPort, "os") { IsStandalone = true };
        await cluster.StartForFollowerAsync();

        // The last node is the last to stand for election.
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.RedisPortOf(5)}");
        await ObserveAsync("no fault", static () => Task.CompletedTask);
        var killed = cluster.Leader;
        await ObserveAsync("SIGKILL", () => cluster.KillAsync(killed));
        await ObserveAsync("restart", () =>
        {
            cluster.Start(killed);
            return cluster.ReadyAsync(killed);
        });
        var stopped = cluster.ProcessIds.ElementAt(cluster.Leader - 1);
        await ObserveAsync("SIGSTOP", () => SignalAsync("-STOP"));
        await ObserveAsync("SIGCONT", () => SignalAsync("-CONT"));
        return 0;

        Task SignalAsync(string signal) => Process.Start("kill", [signal, $"{stopped}"]).WaitForExitAsync();

        async Task ObserveAsync(string name, Func<Task> fault)
        {
            var watch = Stopwatch.StartNew();
            var happening = fault();
            var last = TimeSpan.Zero;
            var longest = TimeSpan.Zero;
            var errors = 0;
            while (watch.Elapsed < Observed || !happening.IsCompleted)
            {
                try
                {
                    await redis.GetDatabase().StringIncrementAsync("counter");
                    if (watch.Elapsed - last > longest)
                    {
                        longest = watch.Elapsed - last;
                    }

                    last = watch.Elapsed;
                }
                catch (RedisServerException)
                {
                    errors++;
                }
            }

            await happening;
            if (watch.Elapsed - last > longest)
            {
                longest = watch.Elapsed - last;
            }

            output.WriteLine(FormattableString.Invariant($"{name}: {longest.TotalSeconds:0.00} s, {errors} errors"));
        }
    }
}
