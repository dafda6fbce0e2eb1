using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>The hosted worker, on a clock that only the test moves.</summary>
public sealed class QueueWorkerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _queue;

    public QueueWorkerTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = _store.GetWorkQueue<string>("q");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_worker_leases_no_more_jobs_than_its_concurrency_and_gives_each_a_scope()
    {
        await EnqueueAsync("a", "b", "c", "d");
        await using var worker = await TestWorker.StartAsync(_store, static options => options.Concurrency = 2);
        var first = await worker.NextAsync();
        var second = await worker.NextAsync();
        Assert.Equal(new(2, 0, 2, 0), await _queue.GetCountsAsync(Cancel));

        first.Result.SetResult();
        Assert.Equal("c", (await worker.NextAsync()).Job!.Value);
        Assert.Equal(new(1, 0, 2, 0), await _queue.GetCountsAsync(Cancel));
        Assert.Equal((true, false), (first.IsDisposed, second.IsDisposed));
    }

    [Fact]
    public async Task A_stopping_worker_finishes_its_job_and_takes_no_other()
    {
        await EnqueueAsync("a", "b");
        await using var worker = await TestWorker.StartAsync(_store, static options => options.Concurrency = 1);
        var handler = await worker.NextAsync();
        var stopped = worker.StopAsync();
        Assert.False(stopped.IsCompleted || handler.Token.IsCancellationRequested);

        handler.Result.SetResult();
        await stopped;
        Assert.Equal([new("b", "b", 1)], await _queue.DrainAsync());
        Assert.Equal(new(0, 0, 0, 0), await _queue.GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task A_job_that_outlasts_the_shutdown_is_put_back_without_losing_an_attempt()
    {
        await EnqueueAsync("a");
        await using var worker = await TestWorker.StartAsync(_store, static options => options.ShutdownTimeout = TimeSpan.Zero);
        await worker.NextAsync();
        await worker.StopAsync();
        Assert.Equal([new("a", "a", 1)], await _queue.DrainAsync());
        Assert.Empty(worker.Events);
    }

    [Fact]
    public async Task A_handler_is_cancelled_before_its_lease_can_end()
    {
        await EnqueueAsync("a");
        var link = new FaultyLink(_store);
        await using var worker = await TestWorker.StartAsync(link);
        var handler = await worker.NextAsync();
        link.Refusal = FaultyLink.Unavailable;
        _time.Advance(TimeSpan.FromSeconds(23));
        Assert.False(handler.Token.IsCancellationRequested);

        _time.Advance(TimeSpan.FromSeconds(1));
        await RedisServer.UntilAsync("the handler is cancelled", () => Task.FromResult(handler.Token.IsCancellationRequested));
        Assert.Empty(await _queue.DrainAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_worker_logs_an_outage_and_resumes_after_it(bool isTransient)
    {
        await EnqueueAsync("a");
        var link = new FaultyLink(_store) { Refusal = isTransient ? FaultyLink.Unavailable : new CommandOutcome.Invalid("No right.") };
        await using var worker = await TestWorker.StartAsync(link, static options => options.Lease = TimeSpan.FromDays(1));
        await AdvanceUntilAsync(() => worker.Events.Contains(2502));

        link.Refusal = null;
        var next = worker.NextAsync();
        await AdvanceUntilAsync(() => next.IsCompleted);
        Assert.Equal(new("a", "a", 1), (await next).Job);
    }

    [Fact]
    public async Task A_rejected_job_is_dead_lettered_logged_measured_and_traced()
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = static source => source.Name == ToystoreQueues.TelemetryName,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
        };
        ActivitySource.AddActivityListener(listener);
        await using var worker = await TestWorker.StartAsync(_store);
        var meters = worker.Services.GetRequiredService<IMeterFactory>();
        using var durations = new MetricCollector<double>(meters, ToystoreQueues.TelemetryName, "messaging.process.duration");
        using var jobs = new MetricCollector<long>(meters, ToystoreQueues.TelemetryName, "toystore.queue.jobs");
        using var request = new Activity("request").Start();
        await EnqueueAsync("a");

        var handler = await worker.NextAsync();
        _time.Advance(TimeSpan.FromSeconds(2));
        handler.Result.SetException(new DeadLetterException("No such order."));
        await worker.StopAsync();

        Assert.Equal("No such order.", (await _queue.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Error);
        Assert.Equal([2500, 2501], worker.Events);
        var span = handler.Span!;
        Assert.Equal(("process q", request.TraceId, ActivityStatusCode.Error), (span.DisplayName, span.TraceId, span.Status));
        var duration = Assert.Single(durations.GetMeasurementSnapshot());
        Assert.Equal((2, typeof(DeadLetterException).FullName), (duration.Value, duration.Tags["error.type"] as string));
        Assert.Equal("toystore", duration.Tags["messaging.system"]);
        Assert.Equal("process", duration.Tags["messaging.operation.name"]);
        Assert.Equal(typeof(DeadLetterException).FullName, span.GetTagItem("error.type"));
        Assert.Equal(1, jobs.GetMeasurementSnapshot().Last(static count => count.Tags["state"] is "dead").Value);
    }

    [Fact]
    public async Task A_bad_option_fails_the_start() =>
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("Concurrency", () =>
            TestWorker.StartAsync(_store, static options => options.Concurrency = 0)
        );

    private async Task EnqueueAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            await _queue.EnqueueAsync(id, new() { Id = id }, Cancel);
        }
    }

    private Task AdvanceUntilAsync(Func<bool> holds) => RedisServer.UntilAsync("the worker reacts", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            return Task.FromResult(holds());
        });
}
