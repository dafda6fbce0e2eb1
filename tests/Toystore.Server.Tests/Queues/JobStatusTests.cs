using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>When a job is due, and what its id tells about it.</summary>
public sealed class JobStatusTests
{
    private static readonly DateTimeOffset Start = new(2027, 1, 4, 0, 0, 0, TimeSpan.Zero);

    private readonly FakeTimeProvider _time = new(Start);
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _queue;

    public JobStatusTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = _store.GetWorkQueue<string>("q");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_is_found_in_every_state_until_its_id_is_forgotten()
    {
        Assert.Null(await FindAsync());
        await _queue.EnqueueAsync("job", new() { Id = "a", Delay = TimeSpan.FromHours(1) }, Cancel);
        var status = new JobStatus("a", JobState.Delayed) { Type = "System.String", DueAt = Start.AddHours(1) };
        Assert.Equal(status, await FindAsync());
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(status with { State = JobState.Ready }, await FindAsync());

        var job = await _queue.ReceiveAsync(Cancel);
        Assert.Equal(status with { State = JobState.Running, Attempts = 1 }, await FindAsync());
        var error = new string('x', 1000);
        await job.AbandonAsync(error, Cancel);
        var retrying = await FindAsync();
        Assert.Equal((JobState.Retrying, error), (retrying?.State, retrying?.Error));

        _time.Advance(TimeSpan.FromSeconds(1));
        await (await _queue.ReceiveAsync(Cancel)).DeadLetterAsync("Rejected.", Cancel);
        Assert.Equal(status with { State = JobState.Dead, Attempts = 2, DueAt = null, Error = "Rejected." }, await FindAsync());

        await _queue.RetryDeadLetterAsync("a", Cancel);
        await _queue.DrainAsync();
        Assert.Equal(new JobStatus("a", JobState.Completed), await FindAsync());
        _time.Advance(new WorkQueueOptions().DeduplicationWindow);
        Assert.Null(await FindAsync());
    }

    [Fact]
    public async Task A_job_is_due_at_its_time_and_not_before_also_from_a_transaction()
    {
        var due = Start.AddHours(1).ToOffset(TimeSpan.FromHours(-5));
        await _queue.EnqueueAsync("first", new() { Id = "a", DueAt = due }, Cancel);
        var transaction = _store.CreateTransaction().Enqueue(_queue, "second", new() { DueAt = due });
        _time.Advance(TimeSpan.FromMinutes(30));
        await transaction.CommitAsync(Cancel);
        Assert.Equal(due, (await FindAsync())?.DueAt);

        _time.SetUtcNow(due.AddMilliseconds(-1));
        Assert.Empty(await _queue.DrainAsync());
        _time.SetUtcNow(due);
        Assert.Equal(["first", "second"], (await _queue.DrainAsync()).Select(static job => job.Value));
    }

    [Fact]
    public async Task A_time_in_the_past_is_now_and_passes_no_other_job()
    {
        await _queue.EnqueueAsync("first", cancellationToken: Cancel);
        await _queue.EnqueueAsync("second", new() { DueAt = DateTimeOffset.MinValue }, Cancel);
        Assert.Equal(["first", "second"], (await _queue.DrainAsync()).Select(static job => job.Value));
    }

    [Fact]
    public async Task A_time_beyond_ten_years_and_one_beside_a_delay_are_refused()
    {
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("DueAt", async () =>
            await _queue.EnqueueAsync("job", new() { DueAt = Start.AddYears(11) }, Cancel)
        );
        await Assert.ThrowsAsync<ArgumentException>(async () =>
            await _queue.EnqueueAsync("job", new() { DueAt = Start, Delay = TimeSpan.FromHours(1) }, Cancel)
        );
    }

    [Fact]
    public async Task A_dead_letter_keeps_the_cause_of_its_exception()
    {
        await _queue.EnqueueAsync("job", new() { Id = "a" }, Cancel);
        await using var worker = await TestWorker.StartAsync(_store);
        var cause = new InvalidOperationException("The call failed.", new FormatException("Bad address."));
        (await worker.NextAsync()).Result.SetException(new DeadLetterException("Cannot send.", cause));
        await worker.StopAsync();
        Assert.Matches(
            @"^Cannot send\.\s+Caused by System.FormatException: Bad address\.\s+Wrapped in .*The call failed",
            (await FindAsync())?.Error
        );
    }

    private ValueTask<JobStatus?> FindAsync() => _queue.FindAsync("a", Cancel);
}
