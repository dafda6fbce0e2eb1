using System.Diagnostics;
using Hangfire;
using Hangfire.Redis.StackExchange;
using StackExchange.Redis;

namespace Toystore.Benchmarks.Programs;

/// <summary>Producers and a Hangfire server with its default settings. A run ends when Hangfire counts all its jobs as succeeded.</summary>
internal static class HangfireLoad
{
    private const string Succeeded = RedisStorageOptions.DefaultPrefix + "stats:succeeded";

    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    public static readonly TimeSpan RunTimeMax = TimeSpan.FromMinutes(10);

    /// <summary>Returns the load.</summary>
    public static RedisLoad Of(int jobs, int callers) => new("Hangfire", jobs, (port, _) => RunAsync(port, jobs, callers));

    /// <summary>The job, which does no work of its own.</summary>
    public static void Send(string address) => ArgumentException.ThrowIfNullOrEmpty(address);

    /// <summary>Runs the jobs, and returns their rate.</summary>
    public static async Task<double> RunAsync(int port, int jobs, int callers)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port}");
        var storage = new RedisStorage(redis);
        var client = new BackgroundJobClient(storage);
        using var server = new BackgroundJobServer(new BackgroundJobServerOptions(), storage);
        var target = await CountSucceededAsync() + jobs;
        var left = jobs;

        // Hangfire's calls block, so each producer gets a thread.
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(_ => Task.Factory.StartNew(Produce, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default))
        );
        while (await CountSucceededAsync() < target)
        {
            if (clock.Elapsed > RunTimeMax)
            {
                throw new TimeoutException($"Hangfire has not finished its jobs at port {port} in {RunTimeMax}.");
            }

            await Task.Delay(PollInterval);
        }

        return jobs / clock.Elapsed.TotalSeconds;

        async Task<long> CountSucceededAsync() => (long)await redis.GetDatabase().StringGetAsync(Succeeded);

        void Produce()
        {
            while (Interlocked.Decrement(ref left) >= 0)
            {
                client.Enqueue(() => Send("ann@example.com"));
            }
        }
    }
}
