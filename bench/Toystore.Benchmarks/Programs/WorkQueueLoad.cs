using System.Diagnostics;
using Hangfire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Client;
using Toystore.Queues;

namespace Toystore.Benchmarks.Programs;

/// <summary>
/// Toystore's work queue through the client, with the job, the producers and the worker count of <see cref="HangfireLoad"/>. Redis runs
/// Hangfire in its place. A run ends when the queue is empty.
/// </summary>
internal static class WorkQueueLoad
{
    /// <summary>The name of the load.</summary>
    public const string Name = "Work queue";

    /// <summary>Returns the load. <paramref name="clusterAt"/> returns the cluster with a Redis port, or null for Redis.</summary>
    public static RedisLoad Of(int jobs, int callers, Func<int, BenchCluster?> clusterAt) =>
        new(Name, jobs, (port, _) =>
            clusterAt(port) is { } cluster ? RunAsync(cluster.Client, jobs, callers) : HangfireLoad.RunAsync(port, jobs, callers)
        );

    /// <summary>Runs jobs until it is cancelled, with at most <paramref name="waitingMax"/> of them in the queue.</summary>
    public static async Task SustainAsync(
        IToystore store,
        int callers,
        int waitingMax,
        Action<int> count,
        CancellationToken cancellationToken
    )
    {
        using var places = new SemaphoreSlim(waitingMax);
        using var host = await StartWorkerAsync(store, whenHandled: () =>
        {
            places.Release();
            count(1);
        });
        var queue = store.GetWorkQueue<Mail>("mail");
        await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => ProduceAsync()));
        await host.StopAsync(CancellationToken.None);

        async Task ProduceAsync()
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                if (await places.WaitAsync(HangfireLoad.PollInterval, CancellationToken.None))
                {
                    await queue.EnqueueAsync(new Mail("ann@example.com"), cancellationToken: CancellationToken.None);
                }
            }
        }
    }

    private static async Task<double> RunAsync(ToystoreHttpClient store, int jobs, int callers)
    {
        using var host = await StartWorkerAsync(store, whenHandled: static () => { });
        var queue = store.GetWorkQueue<Mail>("mail");

        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, jobs, new ParallelOptions { MaxDegreeOfParallelism = callers }, async (_, cancellationToken) =>
            await queue.EnqueueAsync(new Mail("ann@example.com"), cancellationToken: cancellationToken)
        );
        while (await queue.GetCountsAsync() is not (0, 0, 0, 0))
        {
            if (clock.Elapsed > HangfireLoad.RunTimeMax)
            {
                throw new TimeoutException($"The work queue has not finished its jobs in {HangfireLoad.RunTimeMax}.");
            }

            await Task.Delay(HangfireLoad.PollInterval);
        }

        var rate = jobs / clock.Elapsed.TotalSeconds;
        await host.StopAsync();
        return rate;
    }

    private static async Task<IHost> StartWorkerAsync(IToystore store, Action whenHandled)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(store);
        builder.Services.AddSingleton(whenHandled);
        builder.Services.AddToystoreWorker<Mail, Sender>("mail", options =>
            options.Concurrency = new BackgroundJobServerOptions().WorkerCount
        );
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed record Mail(string Address);

    private sealed class Sender(Action whenHandled) : IJobHandler<Mail>
    {
        public Task HandleAsync(Job<Mail> job, CancellationToken cancellationToken)
        {
            HangfireLoad.Send(job.Value.Address);
            whenHandled();
            return Task.CompletedTask;
        }
    }
}
