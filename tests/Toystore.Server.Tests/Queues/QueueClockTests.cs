using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>The store's clock is a day ahead at first, and is then corrected.</summary>
public sealed class QueueClockTests
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly WorkQueueOptions Options = new() { RetryDelay = TimeSpan.Zero };

    private readonly SteppingClock _time = new() { Ahead = Day };
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _queue;

    public QueueClockTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = _store.GetWorkQueue<string>("q", Options);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Jobs_keep_their_order_and_their_delays_among_many_that_are_rightly_delayed()
    {
        _time.Ahead = TimeSpan.Zero;
        for (var number = 0; number < 250; number++)
        {
            await EnqueueAsync($"right{number}", delay: TimeSpan.FromHours(number % 2 == 0 ? 12 : 36));
        }

        _time.Ahead = Day;
        var ids = Enumerable.Range(0, 150).Select(static number => $"job{number}").ToList();
        foreach (var id in ids)
        {
            await EnqueueAsync(id);
        }

        await EnqueueAsync("delayed", TimeSpan.FromHours(1));
        _time.Ahead = TimeSpan.Zero;
        Assert.Equal(ids, (await _queue.DrainAsync()).Select(static job => job.Id));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("delayed", Assert.Single(await _queue.DrainAsync()).Id);
        Assert.Equal(new(0, 250, 0, 0), await _queue.GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task A_job_that_is_due_at_a_given_time_keeps_that_time()
    {
        var rightTime = _time.GetUtcNow() - Day;
        await _queue.EnqueueAsync("soon", new() { DueAt = rightTime.AddHours(1) }, Cancel);
        await _queue.EnqueueAsync("later", new() { DueAt = rightTime.AddHours(25) }, Cancel);
        _time.Ahead = TimeSpan.Zero;
        Assert.Empty(await _queue.DrainAsync());
        _time.Advance(TimeSpan.FromHours(2));
        Assert.Equal("soon", Assert.Single(await _queue.DrainAsync()).Value);
        _time.Advance(TimeSpan.FromHours(23));
        Assert.Equal("later", Assert.Single(await _queue.DrainAsync()).Value);
    }

    [Fact]
    public async Task The_lease_of_a_dead_worker_ends_after_its_own_length()
    {
        await EnqueueAsync("a");
        var link = new FaultyLink(_store);
        var options = new WorkQueueOptions { Lease = TimeSpan.FromHours(1), RetryDelay = TimeSpan.Zero };
        Assert.NotNull(await link.GetWorkQueue<string>("q", options).TryReceiveAsync(cancellationToken: Cancel));
        link.Refusal = FaultyLink.Unavailable;
        _time.Ahead = TimeSpan.Zero;
        Assert.Empty(await _queue.DrainAsync());
        _time.Advance(TimeSpan.FromMinutes(59));
        Assert.Empty(await _queue.DrainAsync());
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal([new("a", "a", 2)], await _queue.DrainAsync());
    }

    [Fact]
    public async Task A_completed_id_is_free_after_its_window_and_a_new_dead_letter_has_the_right_time()
    {
        await EnqueueAsync("done");
        await _queue.DrainAsync();
        await DeadLetterAsync("early");
        _time.Ahead = TimeSpan.Zero;
        await DeadLetterAsync("late");
        Assert.Equal(_time.GetUtcNow(), (await _queue.DeadLettersAsync(Cancel).FirstAsync(Cancel)).FailedAt);

        Assert.False(await EnqueueAsync("done"));
        _time.Advance(Options.DeduplicationWindow);
        Assert.True(await EnqueueAsync("done"));

        async Task DeadLetterAsync(string id)
        {
            await EnqueueAsync(id);
            await (await _queue.ReceiveAsync(Cancel)).DeadLetterAsync("bad", Cancel);
        }
    }

    private ValueTask<bool> EnqueueAsync(string id, TimeSpan delay = default) =>
        _queue.TryEnqueueAsync(id, new() { Id = id, Delay = delay }, Cancel);
}
