using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>
/// Schedules while versions of an application come and go. The clock begins at midnight, and moves while all hosts sleep.
/// </summary>
public sealed class ScheduleDeployTests
{
    private readonly SleepClock _time = new(new DateTimeOffset(2027, 1, 4, 0, 0, 0, TimeSpan.Zero));
    private readonly CountingStore _store;
    private int _hosts;

    public ScheduleDeployTests() => _store = new CountingStore(new InMemoryToystore(_time));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_changed_expression_begins_with_its_next_occurrence_and_so_does_a_rollback()
    {
        var first = await StartAsync("0 2 * * *");
        await PassAsync(hours: 4);
        await StopAsync(first);
        var changed = await StartAsync("0 3 * * *");
        await PassAsync(hours: 22.5);
        await StopAsync(changed);
        using var rolledBack = await StartAsync("0 2 * * *");
        await PassAsync(hours: 24);
        Assert.Equal(["04T02", "06T02"], await TimesAsync());
    }

    [Fact]
    public async Task Two_versions_that_run_together_each_enqueue_their_own_occurrences_once()
    {
        using var old = await StartAsync("0 2 * * *");
        await PassAsync(hours: 4);
        using var changed = await StartAsync("0 2 * * *", TimeZoneInfo.CreateCustomTimeZone("West", TimeSpan.FromHours(-1), null, null));
        using var another = await StartAsync("0 2 * * *");
        await PassAsync(hours: 21.9);
        await PassAsync(hours: 1.2, stepMinutes: 1);
        Assert.Equal(["04T02", "05T02", "05T03"], await TimesAsync());
    }

    [Fact]
    public async Task Two_versions_that_both_miss_ten_minutes_forget_neither()
    {
        using var changed = await StartAsync("0 3 * * *");
        using var old = await StartAsync("5 0 * * *");
        await PassAsync(hours: 1 / 6.0, stepMinutes: 10);
        Assert.Equal(["04T00"], await TimesAsync());
    }

    [Fact]
    public async Task A_job_that_is_too_large_or_a_queue_that_hangs_holds_up_no_other_schedule()
    {
        using var host = await StartAsync(services =>
            services
                .AddToystoreQueue<string>("hanging")
                .Configure<WorkerOptions>("hanging", options => options.Store = _ => new HangingStore(_store))
                .AddToystoreRecurringJob("hanging", "never", "0 1 * * *", static _ => "never")
                .AddToystoreRecurringJob("q", "before", "0 1 * * *", static _ => "small")
                .AddToystoreRecurringJob("q", "large", "0 1 * * *", static _ => new string('x', 17 << 20))
                .AddToystoreRecurringJob("q", "after", "0 1 * * *", static _ => "small")
                .AddToystoreQueue<string>("q")
        );
        var queue = _store.GetWorkQueue<string>("q");
        await PassAsync(hours: 1, stepMinutes: 60);
        await RedisServer.UntilAsync("the small jobs are enqueued", async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return (await queue.GetCountsAsync(Cancel)).Ready == 2;
        });
    }

    [Fact]
    public async Task A_schedule_that_an_earlier_release_has_stored_counts_as_unchanged()
    {
        await _store.CallAsync("HSET", ["queue:{q}:recurring", "daily", _time.GetUtcNow().AddDays(-3).ToUnixTimeMilliseconds()], Cancel);
        using var host = await StartAsync("0 2 * * *");
        Assert.Equal(["03T02"], await TimesAsync());
    }

    [Fact]
    public async Task A_thousand_schedules_need_one_timer_and_one_call_to_check_or_to_enqueue()
    {
        using var host = await StartAsync(static services =>
        {
            for (var number = 0; number < 1000; number++)
            {
                services.AddToystoreRecurringJob("q", $"n{number}", "0 1 * * *", static due => due);
            }
        });
        Assert.Equal((1, 1), (_time.Sleepers, _store.Scripts));
        await PassAsync(hours: 1, stepMinutes: 60);
        Assert.Equal(4, _store.Scripts); // they are read again after their jobs are enqueued
        Assert.Equal(1000, (await _store.GetWorkQueue<DateTimeOffset>("q").GetCountsAsync(Cancel)).Ready);
    }

    [Fact]
    public async Task More_schedules_than_one_script_may_change_all_run()
    {
        using var host = await StartAsync(static services =>
        {
            for (var number = 0; number < 2600; number++)
            {
                services.AddToystoreRecurringJob("q", $"n{number}", "0 1 * * *", static due => due);
            }
        });
        await PassAsync(hours: 1, stepMinutes: 60);
        Assert.Equal(2600, (await _store.GetWorkQueue<DateTimeOffset>("q").GetCountsAsync(Cancel)).Ready);
    }

    [Fact]
    public async Task A_trigger_that_fails_costs_its_schedule_no_occurrence()
    {
        using var host = await StartAsync(static services =>
            services.AddToystoreRecurringJob("q", "often", "*/12 * * * * *", static due =>
                due.Second % 12 == 0 ? due : throw new IOException()
            )
        );
        await PassAsync(hours: 1 / 3600.0, stepMinutes: 1 / 60.0);
        await _store.GetWorkQueue<DateTimeOffset>("q").Commands.ChangeScheduleAsync("often", ScheduleAction.Trigger, Cancel);
        await PassAsync(hours: 50 / 3600.0, stepMinutes: 1 / 60.0);
        Assert.Equal(
            [12, 24, 36, 48],
            (await _store.GetWorkQueue<DateTimeOffset>("q").DrainAsync()).Select(static job => job.Value.Second)
        );
    }

    [Fact]
    public async Task A_function_that_throws_or_a_full_queue_is_logged_once_and_holds_up_no_other_schedule()
    {
        using var host = await StartAsync(static services =>
            services
                .Configure<WorkerOptions>("q", static options => options.Capacity = 1)
                .AddToystoreRecurringJob<DateTimeOffset>("q", "throwing", "0 1 * * *", static _ => throw new InvalidOperationException())
                .AddToystoreRecurringJob("q", "first", "0 1 * * *", static due => due)
                .AddToystoreRecurringJob("q", "second", "0 1 * * *", static due => due)
        );
        await PassAsync(hours: 2);
        var queue = _store.GetWorkQueue<DateTimeOffset>("q");
        Assert.Equal(["first:2027-01-04T01:00:00Z"], (await queue.DrainAsync()).Select(static job => job.Id));
        await PassAsync(hours: 0.5);
        Assert.Equal(["second:2027-01-04T01:00:00Z"], (await queue.DrainAsync()).Select(static job => job.Id));
        var warnings = host.Services.GetFakeLogCollector().GetSnapshot().Where(static record => record.Id == 2507);
        Assert.Equal(["throwing", "second"], warnings.Select(static record => record.GetStructuredStateValue("Name")));
    }

    private Task<IHost> StartAsync(string cron, TimeZoneInfo? zone = null) =>
        StartAsync(services => services.AddToystoreRecurringJob("q", "daily", cron, static due => due, zone));

    private async Task<IHost> StartAsync(Action<IServiceCollection> register)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        register(builder.Services.AddFakeLogging().AddSingleton<IToystore>(_store).AddToystoreQueue<DateTimeOffset>("q"));
        var host = builder.Build();
        await host.StartAsync(Cancel);
        _hosts++;
        await UntilAllSleepAsync();
        return host;
    }

    private async Task StopAsync(IHost host)
    {
        await host.StopAsync(Cancel);
        host.Dispose();
        _hosts--;
    }

    private async Task PassAsync(double hours, double stepMinutes = 6)
    {
        for (var step = 0; step < Math.Round(hours * 60 / stepMinutes); step++)
        {
            _time.Advance(TimeSpan.FromMinutes(stepMinutes));
            await UntilAllSleepAsync();
        }
    }

    private async Task UntilAllSleepAsync()
    {
        for (var spins = 0; spins < 1000 && _time.Sleepers < _hosts; spins++)
        {
            await Task.Yield();
        }

        await RedisServer.UntilAsync("all hosts sleep", () => Task.FromResult(_time.Sleepers >= _hosts));
    }

    private async Task<IEnumerable<string>> TimesAsync() =>
        (await _store.GetWorkQueue<DateTimeOffset>("q").DrainAsync()).Select(static job => $"{job.Value.UtcDateTime:dd'T'HH}");

    private sealed class CountingStore(IToystore inner) : DelegatingToystore(inner)
    {
        private int _scripts;

        public int Scripts => _scripts;

        public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default)
        {
            Interlocked.Increment(ref _scripts);
            return base.RunAsync(request, cancellationToken);
        }
    }

    private sealed class HangingStore(IToystore inner) : DelegatingToystore(inner)
    {
        public override ValueTask<CommandOutcome> RunAsync(CommandRequest request, CancellationToken cancellationToken = default) =>
            new(new TaskCompletionSource<CommandOutcome>().Task.WaitAsync(cancellationToken));
    }

    /// <summary>A fake clock that counts the timers that are waiting, except those that report a slow start.</summary>
    private sealed class SleepClock(DateTimeOffset start) : FakeTimeProvider(start)
    {
        private readonly ConcurrentDictionary<object, bool> _sleeping = [];

        public int Sleepers => _sleeping.Count;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var id = new object();
            var timer = new Sleep(base.CreateTimer(Ring, state, dueTime, period), () => _sleeping.TryRemove(id, out _));
            if (dueTime > TimeSpan.Zero && dueTime != TimeSpan.FromSeconds(10))
            {
                _sleeping[id] = true;
            }

            return timer;

            void Ring(object? given)
            {
                _sleeping.TryRemove(id, out _);
                callback(given);
            }
        }

        private sealed class Sleep(ITimer timer, Action end) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(dueTime, period);

            public void Dispose()
            {
                end();
                timer.Dispose();
            }

            public ValueTask DisposeAsync()
            {
                Dispose();
                return default;
            }
        }
    }
}
