using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>The calls by which the console and the command line show and change a queue. The clock begins at midnight.</summary>
public sealed class QueueControlTests
{
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2027, 1, 4, 0, 0, 0, TimeSpan.Zero));
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _jobs;

    public QueueControlTests()
    {
        _store = new InMemoryToystore(_time);
        _jobs = _store.GetWorkQueue<string>("q", new() { RetryDelay = TimeSpan.FromHours(4) });
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private QueueCommands Queue => _jobs.Commands;

    [Fact]
    public async Task A_paused_queue_hands_out_nothing_and_its_hosts_wake_when_it_is_resumed()
    {
        var link = new FaultyLink(_store);
        await Queue.SetPausedAsync(true, Cancel);
        await EnqueueAsync("a");
        using var host = await new QueueHost(link).On<string>().StartAsync();
        await link.Waiting;
        Assert.Null(await _jobs.TryReceiveAsync(cancellationToken: Cancel));
        Assert.Equal(new(1, 0, 0, 0), await _jobs.GetCountsAsync(Cancel));

        await Queue.SetPausedAsync(false, Cancel);
        Assert.Equal("a", await host.NextAsync());
    }

    [Fact]
    public async Task A_queue_shows_its_live_hosts_and_counts_completed_jobs()
    {
        using var stopping = await new QueueHost(_store).On<string>().On<Uri>().StartAsync();
        var link = new FaultyLink(_store);
        using var dying = await new QueueHost(link).On<int>().StartAsync();
        var report = await Queue.DescribeAsync(Cancel);
        Assert.Equal(
            ["System.Int32", "System.String System.Uri"],
            report.Hosts.Select(static host => string.Join(' ', host.Types)).Order()
        );

        await EnqueueAsync("a");
        await stopping.NextAsync();
        await stopping.StopAsync();
        report = await Queue.DescribeAsync(Cancel);
        Assert.Equal((1, 3, 1), (report.Hosts.Count, report.Types.Count, report.Completed));

        link.Refusal = FaultyLink.Unavailable;
        await EnqueueAsync("b");
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(await Queue.DescribeAsync(Cancel) is { Hosts: [], IsUnattended: true });
    }

    [Fact]
    public async Task Jobs_are_listed_by_state_and_a_retry_is_found_behind_many_delayed_jobs()
    {
        await EnqueueAsync("failed");
        await (await _jobs.ReceiveAsync(Cancel)).AbandonAsync("No answer.", Cancel);
        await EnqueueAsync("running");
        await using var running = await _jobs.ReceiveAsync(Cancel);
        for (var number = 0; number < 1010; number++)
        {
            await EnqueueAsync($"{number}", TimeSpan.FromMinutes(number < 3 ? 0 : 1));
        }

        var second = (await Queue.ListJobsAsync(JobState.Ready, null, 2, Cancel)).Jobs[^1].Cursor;
        Assert.Equal(("0 1", true), await PageAsync(JobState.Ready, null));
        Assert.Equal(("2", false), await PageAsync(JobState.Ready, second));
        Assert.Equal(("3 4", true), await PageAsync(JobState.Delayed, null));
        Assert.Equal(("running", false), await PageAsync(JobState.Running, null));
        Assert.Equal(("failed", false), await PageAsync(JobState.Retrying, null));
        var retry = Assert.Single((await Queue.ListJobsAsync(JobState.Retrying, null, 2, Cancel)).Jobs);
        Assert.Equal(("failed", "System.String", 1, "No answer."), (retry.Id, retry.Type, retry.Attempts, retry.Error));
        Assert.InRange(retry.Due!.Value - _time.GetUtcNow(), TimeSpan.FromHours(2), TimeSpan.FromHours(4));

        async Task<(string, bool)> PageAsync(JobState state, JobCursor? after)
        {
            var page = await Queue.ListJobsAsync(state, after, 2, Cancel);
            return (string.Join(' ', page.Jobs.Select(static job => job.Id)), page.HasMore);
        }
    }

    [Fact]
    public async Task A_delayed_job_can_be_run_now_and_a_ready_one_keeps_its_place()
    {
        await EnqueueAsync("delayed", TimeSpan.FromDays(1));
        await EnqueueAsync("first");
        await EnqueueAsync("second");
        Assert.True(await Queue.TakeAsync(QueueScripts.RunNow, "delayed", Cancel));
        Assert.True(await Queue.TakeAsync(QueueScripts.RunNow, "first", Cancel));
        Assert.False(await Queue.TakeAsync(QueueScripts.RunNow, "none", Cancel));
        Assert.Equal(["first", "second", "delayed"], (await _jobs.DrainAsync()).Select(static job => job.Id));
    }

    [Fact]
    public async Task A_running_job_that_is_cancelled_loses_its_token_at_the_next_renewal_and_does_not_return()
    {
        await EnqueueAsync("a");
        await using var worker = await TestWorker.StartAsync(_store);
        var handler = await worker.NextAsync();
        Assert.False(await _jobs.CancelAsync("a", Cancel));
        Assert.True(await Queue.TakeAsync(QueueScripts.CancelEvenIfRunning, "a", Cancel));

        _time.Advance(TimeSpan.FromSeconds(10));
        await RedisServer.UntilAsync("the handler is cancelled", () => Task.FromResult(handler.Token.IsCancellationRequested));
        await worker.StopAsync();
        Assert.Equal(new(0, 0, 0, 0), await _jobs.GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task A_paused_schedule_skips_its_occurrences_and_can_still_be_triggered()
    {
        using var host = await StartScheduleAsync();
        Assert.Equal(_time.GetUtcNow().AddHours(1), (await ScheduleAsync()).NextIn(TimeZoneInfo.FindSystemTimeZoneById));
        Assert.Equal(ChangeOutcome.Done, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Pause, Cancel));
        _time.Advance(TimeSpan.FromHours(1.25));
        Assert.Equal(ChangeOutcome.Done, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Trigger, Cancel));
        Assert.Equal("hourly:triggered:2027-01-04T01:15:00.000Z", await NextJobAsync());
        Assert.True(await ScheduleAsync() is { IsPaused: true, IsTriggered: false, Last.Minute: 15 });
        Assert.Null((await ScheduleAsync()).NextIn(TimeZoneInfo.FindSystemTimeZoneById));

        _time.SetUtcNow(new DateTimeOffset(2027, 1, 4, 2, 59, 50, TimeSpan.Zero));
        Assert.Equal(ChangeOutcome.Done, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Resume, Cancel));
        Assert.Equal("hourly:2027-01-04T03:00:00Z", await NextJobAsync());
        Assert.Equal(3, (await ScheduleAsync()).Last?.Hour);
    }

    [Fact]
    public async Task Only_a_schedule_that_no_host_has_can_be_removed()
    {
        using var host = await StartScheduleAsync();
        Assert.Equal(ChangeOutcome.InUse, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Remove, Cancel));
        await host.StopAsync();
        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.Equal("no host has it", (await ScheduleAsync()).Note);
        Assert.Equal(ChangeOutcome.Done, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Remove, Cancel));
        Assert.Equal(ChangeOutcome.NotFound, await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Trigger, Cancel));
        Assert.Empty(await Queue.SchedulesAsync(Cancel).ToListAsync(Cancel));
    }

    [Fact]
    public async Task A_schedule_is_unattended_once_it_has_lost_its_hosts_or_a_trigger_waits()
    {
        using var host = await StartScheduleAsync();
        Assert.False((await ScheduleAsync()).IsUnattended);
        await host.StopAsync();
        _time.Advance(TimeSpan.FromMinutes(3));
        Assert.True((await ScheduleAsync()).IsUnattended);
        await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Pause, Cancel);
        await Queue.ChangeScheduleAsync("hourly", ScheduleAction.Trigger, Cancel);
        Assert.False((await ScheduleAsync()).IsUnattended);
        _time.Advance(TimeSpan.FromSeconds(15));
        Assert.True(await ScheduleAsync() is { IsUnattended: true, Note: "triggered, but no host has enqueued its job" });
    }

    private async Task EnqueueAsync(string id, TimeSpan delay = default) =>
        await _jobs.EnqueueAsync(id, new() { Id = id, Delay = delay }, Cancel);

    private async Task<QueueHost> StartScheduleAsync()
    {
        var host = new QueueHost(_store);
        host.Services.AddToystoreQueue<string>("q").AddToystoreRecurringJob("q", "hourly", "0 * * * *", static _ => "job");
        await host.StartAsync();
        await RedisServer.UntilAsync("the schedule is stored", async () => await Queue.SchedulesAsync(Cancel).AnyAsync(Cancel));
        return host;
    }

    private async Task<ScheduleReport> ScheduleAsync() => await Queue.SchedulesAsync(Cancel).SingleAsync(Cancel);

    private async Task<string> NextJobAsync()
    {
        await RedisServer.UntilAsync("a job is enqueued", async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return (await _jobs.GetCountsAsync(Cancel)).Ready > 0;
        });
        return Assert.Single(await _jobs.DrainAsync()).Id;
    }
}
