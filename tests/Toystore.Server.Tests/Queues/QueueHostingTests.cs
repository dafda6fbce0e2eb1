using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>Several types of jobs on one queue, injected queues, and recurring jobs.</summary>
public sealed class QueueHostingTests
{
    private readonly SteppingClock _time = new();
    private readonly InMemoryToystore _store;
    private readonly Recorder _handled = new();

    public QueueHostingTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_type_gets_its_own_handler_and_one_without_a_handler_waits()
    {
        for (var number = 0; number < 20; number++)
        {
            await _store.GetWorkQueue<Mail>("q").EnqueueAsync(new Mail("ann"), cancellationToken: Cancel);
            await _store.GetWorkQueue<object>("q").EnqueueAsync(new Refund(5), cancellationToken: Cancel);
        }

        await _store.GetWorkQueue<Uri>("q").EnqueueAsync(new Uri("http://other"), cancellationToken: Cancel);
        using var host = await StartAsync(static services =>
            services
                .AddToystoreWorker<Mail, Recorder>("q")
                .AddToystoreWorker<Refund, Recorder>("q", static options => options.Concurrency = 1)
        );
        await UntilDrainedAsync(ready: 1);

        Assert.Equal(
            [new(new Mail("ann"), 20), new(new Refund(5), 20)],
            _handled.Jobs.CountBy(static job => job).OrderBy(static each => $"{each.Key}")
        );
        Assert.Equal(1, _handled.RefundsAtOnceMax);
        Assert.Equal(1, Assert.Single(await _store.GetWorkQueue<Uri>("q").DrainAsync()).Attempt);
    }

    [Fact]
    public async Task The_only_handler_of_a_queue_gets_no_job_of_another_type()
    {
        await _store.GetWorkQueue<Letter>("q").EnqueueAsync(new Letter("ann"), cancellationToken: Cancel);
        await _store.GetWorkQueue<Mail>("q").EnqueueAsync(new Mail("bob"), cancellationToken: Cancel);
        using var host = await StartAsync(static services =>
            services
                .AddToystoreWorker<Mail, Recorder>("q")
                .AddToystoreWorker<Refund, Recorder>("other")
                .AddToystoreWorker<Refund, Recorder>("q", static options =>
                    options.Store = static at => at.GetRequiredService<IToystore>().InDatabase(1)
                )
        );
        await UntilDrainedAsync(ready: 1);
        Assert.Equal([new Mail("bob")], _handled.Jobs);
    }

    [Fact]
    public async Task A_queue_is_injected_by_its_type_unless_that_has_several()
    {
        using var host = await StartAsync(static services =>
            services
                .AddToystoreQueue<Mail>("mail", static options => options.Capacity = 1)
                .AddToystoreQueue<Refund>("small")
                .AddToystoreWorker<Refund, Recorder>("large")
        );
        var mail = host.Services.GetRequiredService<WorkQueue<Mail>>();
        await mail.EnqueueAsync(new Mail("ann"), cancellationToken: Cancel);
        await Assert.ThrowsAsync<ToystoreException>(async () => await mail.EnqueueAsync(new Mail("bob"), cancellationToken: Cancel));

        Assert.Equal("large", host.Services.GetRequiredKeyedService<WorkQueue<Refund>>("large").Name);
        Assert.Contains(
            "small, large",
            Assert.Throws<InvalidOperationException>(host.Services.GetService<WorkQueue<Refund>>).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Each_occurrence_is_enqueued_once_by_several_instances_and_an_outage_is_made_up_for_once()
    {
        _time.SetUtcNow(new DateTimeOffset(2027, 3, 27, 0, 0, 0, TimeSpan.Zero)); // summer time begins in Berlin on the next day
        using (await StartScheduleAsync())
        using (await StartScheduleAsync())
        {
            await ExpectAsync(hours: 9, "daily:2027-03-27T08:00:00Z");
            await ExpectAsync(hours: 24, "daily:2027-03-28T07:00:00Z");
        }

        _time.Advance(TimeSpan.FromDays(3));
        using var restarted = await StartScheduleAsync();
        await ExpectAsync(hours: 0, "daily:2027-03-31T07:00:00Z");
    }

    [Fact]
    public async Task A_schedule_goes_on_after_the_clock_has_stepped_back()
    {
        _time.SetUtcNow(new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero));
        _time.Ahead = TimeSpan.FromDays(365);
        (await StartScheduleAsync()).Dispose();
        _time.Ahead = TimeSpan.Zero;
        using var host = await StartScheduleAsync();
        await ExpectAsync(hours: 9, "daily:2027-01-01T08:00:00Z");
    }

    [Theory]
    [InlineData("every day")]
    [InlineData("61 * * * *")]
    [InlineData("0 0 30 2 *")]
    public void A_schedule_that_is_invalid_or_never_occurs_is_refused(string cron) =>
        Assert.Throws<ArgumentException>(nameof(cron), () =>
            new ServiceCollection().AddToystoreRecurringJob("q", "n", cron, static _ => 1)
        );

    [Fact]
    public async Task A_schedule_needs_a_queue_and_a_name_of_its_own()
    {
        static IServiceCollection Add(IServiceCollection services) =>
            services.AddToystoreRecurringJob("q", "n", "*/5 * * * * *", static _ => 1);
        Assert.Throws<ArgumentException>("name", static () => Add(Add(new ServiceCollection())));
        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(static services => Add(services)));
    }

    private async Task<IHost> StartScheduleAsync()
    {
        var host = await StartAsync(static services =>
            services
                .AddToystoreQueue<string>("q")
                .AddToystoreRecurringJob(
                    "q",
                    "daily",
                    "0 9 * * *",
                    static due => $"{due:t}",
                    TimeZoneConverter.TZConvert.GetTimeZoneInfo("Europe/Berlin")
                )
        );
        await RedisServer.UntilAsync("the schedule is stored", async () =>
            await _store.CallAsync("HGET", ["queue:{q}:recurring", "daily"], Cancel) is CommandOutcome.Text done
            && long.Parse(done.Bytes.Span, provider: null) <= _time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        return host;
    }

    // The queue forgets a completed id after a minute, so only the schedule itself can prevent a second job.
    private async Task ExpectAsync(int hours, string id)
    {
        var queue = _store.GetWorkQueue<string>("q", new() { DeduplicationWindow = TimeSpan.FromMinutes(1) });
        var ids = new List<string>();
        _time.Advance(TimeSpan.FromHours(hours));
        var polls = 0;
        await RedisServer.UntilAsync("the job is enqueued", async () =>
        {
            _time.Advance(TimeSpan.FromMinutes(ids.Count > 0 ? 2 : 0.1));
            ids.AddRange((await queue.DrainAsync()).Select(static job => job.Id));
            return ids.Count > 0 && ++polls == 5;
        });
        Assert.Equal([id], ids);
    }

    private Task UntilDrainedAsync(int ready) =>
        RedisServer.UntilAsync("the queue is empty", async () =>
            await _store.GetWorkQueue<Mail>("q").GetCountsAsync(Cancel) == new WorkQueueCounts(ready, 0, 0, 0)
        );

    private async Task<IHost> StartAsync(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddFakeLogging().AddSingleton<IToystore>(_store).AddSingleton(_handled));
        var host = builder.Build();
        await host.StartAsync(Cancel);
        return host;
    }

    private sealed record Mail(string To);

    private sealed record Letter(string To);

    private sealed record Refund(int Amount);

    private sealed class Recorder : IJobHandler<Mail>, IJobHandler<Refund>
    {
        private readonly ConcurrentBag<int> _refundsAtOnce = [];
        private int _refunds;

        public ConcurrentQueue<object> Jobs { get; } = [];

        public int RefundsAtOnceMax => _refundsAtOnce.Max();

        public Task HandleAsync(Job<Mail> job, CancellationToken cancellationToken)
        {
            Jobs.Enqueue(job.Value);
            return Task.CompletedTask;
        }

        public async Task HandleAsync(Job<Refund> job, CancellationToken cancellationToken)
        {
            _refundsAtOnce.Add(Interlocked.Increment(ref _refunds));
            await Task.Delay(TimeSpan.FromMilliseconds(5), TimeProvider.System, cancellationToken);
            Jobs.Enqueue(job.Value);
            Interlocked.Decrement(ref _refunds);
        }
    }
}
