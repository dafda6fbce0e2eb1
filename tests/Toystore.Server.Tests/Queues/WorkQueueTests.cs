using Toystore.Queues;
using Toystore.Server;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>Leases, delays and lost replies, on a clock that only the test moves.</summary>
public sealed class WorkQueueTests
{
    private static readonly WorkQueueOptions Options = new() { MaxAttempts = 2, RetryDelay = TimeSpan.Zero };
    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly FaultyLink _link;
    private readonly WorkQueue<string> _queue; // through the link
    private readonly WorkQueue<string> _other;

    public WorkQueueTests()
    {
        _store = new InMemoryToystore(_time);
        _link = new FaultyLink(_store);
        _queue = _link.GetWorkQueue<string>("q", Options);
        _other = _store.GetWorkQueue<string>("q", Options);
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_caller_is_told_that_it_added_a_job_although_its_first_reply_was_lost()
    {
        _link.LoseNextReply();
        Assert.True(await _queue.TryEnqueueAsync("a", new() { Id = "a" }, Cancel));
        _link.LoseNextReply();
        Assert.False(await _queue.TryEnqueueAsync("a", new() { Id = "a" }, Cancel));
        _link.LoseNextReply();
        Assert.True(await _queue.CancelAsync("a", Cancel));
    }

    [Fact]
    public async Task A_waiting_receiver_is_woken_without_polling()
    {
        var receiving = _queue.ReceiveAsync(Cancel).AsTask();
        await _link.Waiting.WaitAsync(WaitTimeout, Cancel);
        await EnqueueAsync("a");
        Assert.Equal("a", (await receiving.WaitAsync(WaitTimeout, Cancel)).Value);
        Assert.Equal(2, _link.Scripts);
    }

    [Fact]
    public async Task A_delayed_job_is_due_exactly_after_its_delay()
    {
        await _queue.EnqueueAsync("a", new() { Delay = TimeSpan.FromHours(1) }, Cancel);
        _time.Advance(TimeSpan.FromHours(1) - Millisecond);
        Assert.Empty(await _queue.DrainAsync());
        _time.Advance(Millisecond);
        Assert.Single(await _queue.DrainAsync());
    }

    [Fact]
    public async Task The_retry_delay_doubles_up_to_its_limit()
    {
        var queue = _store.GetWorkQueue<string>("q", new() { MaxRetryDelay = TimeSpan.FromSeconds(4) });
        await EnqueueAsync("a");
        foreach (var seconds in (double[])[1, 2, 4, 4, 4])
        {
            await (await TakeAsync(queue)).AbandonAsync(cancellationToken: Cancel);
            _time.Advance(TimeSpan.FromSeconds(seconds / 2));
            Assert.Equal(new(0, 1, 0, 0), await queue.GetCountsAsync(Cancel));
            _time.Advance(TimeSpan.FromSeconds(seconds / 2));
        }

        Assert.Equal([new("a", "a", 6)], await queue.DrainAsync());
    }

    [Fact]
    public async Task A_lease_is_renewed_until_the_job_is_settled()
    {
        await EnqueueAsync("a");
        var job = await TakeAsync(_queue);
        for (var i = 0; i < 6; i++)
        {
            _time.Advance(Options.Lease / 2);
            Assert.Empty(await _queue.DrainAsync()); // the renewal has been answered once this is
            Assert.Empty(await _other.DrainAsync());
        }

        Assert.False(job.LeaseLostToken.IsCancellationRequested);
        Assert.True(await job.CompleteAsync(Cancel));
    }

    [Fact]
    public async Task A_job_that_is_garbage_collected_is_not_renewed()
    {
        await EnqueueAsync("a");
        await ReceiveAndForgetAsync();
        await RedisServer.UntilAsync("the receiver drops the lease", async () =>
        {
            GC.Collect();
            var idle = _queue.Receiver.WhenIdleAsync();
            await _queue.DrainAsync();
            return idle.IsCompleted;
        });

        async Task ReceiveAndForgetAsync() => await TakeAsync(_queue);
    }

    [Fact]
    public async Task A_late_worker_can_neither_renew_nor_settle()
    {
        await EnqueueAsync("a");
        var late = await TakeAsync(_queue);
        await ExpireLeaseAsync("a");
        var current = await TakeAsync(_other);

        _time.Advance(Options.Lease / 3);
        await _queue.DrainAsync();
        await RedisServer.UntilAsync("the renewal is refused", () => Task.FromResult(late.LeaseLostToken.IsCancellationRequested));
        Assert.False(await late.CompleteAsync(Cancel));
        Assert.Equal((2, true), (current.Attempt, await current.CompleteAsync(Cancel)));
    }

    [Fact]
    public async Task A_job_whose_workers_keep_dying_is_dead_lettered()
    {
        await EnqueueAsync("a");
        for (var attempt = 1; attempt <= Options.MaxAttempts; attempt++)
        {
            var link = new FaultyLink(_store);
            Assert.Equal(attempt, (await TakeAsync(link.GetWorkQueue<string>("q", Options))).Attempt);
            link.Refusal = FaultyLink.Unavailable;
            _time.Advance(Options.Lease - Millisecond);
            Assert.Empty(await _other.DrainAsync());
            _time.Advance(Millisecond);
        }

        Assert.Empty(await _other.DrainAsync());
        var letter = await _other.DeadLettersAsync(Cancel).SingleAsync(Cancel);
        Assert.StartsWith("The lease expired", letter.Error, StringComparison.Ordinal);
        Assert.Equal(_time.GetUtcNow(), letter.FailedAt);
    }

    [Fact]
    public async Task Every_call_has_its_true_result_after_a_lost_reply()
    {
        _link.LoseNextReply();
        var id = await _queue.EnqueueAsync("a", cancellationToken: Cancel);
        await EnqueueAsync("b");
        _link.LoseNextReply();
        var job = await TakeAsync(_queue);
        Assert.Equal((id, 1), (job.Id, job.Attempt));
        _link.LoseNextReply();
        Assert.True(await job.DeadLetterAsync("bad", Cancel));
        _link.LoseNextReply();
        Assert.True(await _queue.RetryDeadLetterAsync(id, Cancel));
        job = await TakeAsync(_queue);
        _link.LoseNextReply();
        Assert.True(await job.CompleteAsync(Cancel));
        Assert.Equal([new(id, "a", 1)], await _other.DrainAsync());
    }

    [Fact]
    public async Task A_receive_that_arrives_after_its_retry_leases_nothing()
    {
        CommandRequest? delayed = null;
        _link.InterceptNext(request =>
        {
            delayed = request;
            return Task.FromResult(FaultyLink.Unknown);
        });
        Assert.Empty(await _queue.DrainAsync());
        await EnqueueAsync("a");
        await _store.RunAsync(delayed!, Cancel);
        Assert.Equal([new("a", "a", 1)], await _other.DrainAsync());
    }

    [Fact]
    public async Task A_job_that_arrives_for_a_cancelled_receive_is_put_back()
    {
        await EnqueueAsync("a");
        using var cancellation = new CancellationTokenSource();
        var gate = HoldNextRequest(out var held);
        var receiving = _queue.ReceiveAsync(cancellation.Token).AsTask();
        await held;
        await cancellation.CancelAsync();
        gate.SetResult();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => receiving);
        await _queue.Receiver.WhenIdleAsync().WaitAsync(WaitTimeout, Cancel);
        Assert.Equal([new("a", "a", 1)], await _other.DrainAsync());
    }

    [Fact]
    public async Task Concurrent_calls_share_requests_and_dead_letters_are_read_in_pages()
    {
        var ids = Enumerable.Range(0, 120).Select(static number => $"{number}").ToArray();
        await EnqueueAsync(ids);
        var gate = HoldNextRequest(out _);
        var receiving = Array.ConvertAll(ids, _ => TakeAsync(_queue));
        gate.SetResult();
        var jobs = await Task.WhenAll(receiving);
        Assert.InRange(_link.Scripts, 2, 3);

        await Task.WhenAll(jobs.Select(static job => job.DeadLetterAsync("bad", Cancel).AsTask()));
        List<string> seen = [];
        await foreach (var letter in _queue.DeadLettersAsync(Cancel))
        {
            seen.Add(letter.Id);
            if (seen.Count == 1)
            {
                await _queue.RetryDeadLetterAsync(letter.Id, Cancel);
                await (await TakeAsync(_queue)).DeadLetterAsync("still bad", Cancel);
            }
        }

        Assert.Equal(ids, seen);
    }

    [Fact]
    public async Task Completed_ids_are_forgotten_after_the_window()
    {
        await EnqueueAsync("a", "b");
        await _queue.DrainAsync();
        _time.Advance(Options.DeduplicationWindow - Millisecond);
        await EnqueueAsync("a", "c");
        Assert.Equal("c", Assert.Single(await _queue.DrainAsync()).Id);

        _time.Advance(Millisecond);
        await EnqueueAsync("a");
        Assert.Single(await _queue.DrainAsync());
        Assert.Equal(2, await _store.GetSortedSet<string>("queue:{q}:completed").CountAsync(Cancel));

        _time.Advance(Options.DeduplicationWindow + Millisecond);
        Assert.Empty(Assert.IsType<ListOutcome.Page>(await _store.ListAsync(cancellationToken: Cancel)).Keys);
    }

    [Fact]
    [Slow]
    public async Task A_queue_remembers_at_most_100_000_completed_ids()
    {
        await using var node = await ToystoreTestNode.StartAsync(static options => options.Timeout = WaitTimeout, Cancel);
        var completed = node.Store.GetSortedSet<string>("queue:{q}:completed");
        var until = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeMilliseconds();
        foreach (var ids in Enumerable.Range(0, 100_000).Chunk(4000))
        {
            await node.Store.CallAsync("ZADD", [completed.Key, .. ids.SelectMany(id => (object[])[until, id])], Cancel);
        }

        var queue = node.Store.GetWorkQueue<string>("q", new() { DeduplicationWindow = TimeSpan.FromDays(1) });
        foreach (var expected in (int[])[1, 0])
        {
            await queue.EnqueueAsync("a", new() { Id = "a" }, Cancel);
            Assert.Equal(expected, (await queue.DrainAsync()).Count);
        }

        Assert.Equal(100_000, await completed.CountAsync(Cancel));
    }

    [Fact]
    public async Task A_refusal_does_not_hide_an_earlier_unknown_outcome()
    {
        await EnqueueAsync("a");
        var job = await TakeAsync(_queue);
        _link.Refusal = new CommandOutcome.NotDone(NotDoneReason.DiskFull, "Full.");
        Assert.False(await MayBeDoneAsync(_queue.EnqueueAsync("b", cancellationToken: Cancel).AsTask()));
        _link.LoseNextReply();
        Assert.True(await MayBeDoneAsync(_queue.EnqueueAsync("b", cancellationToken: Cancel).AsTask()));
        _link.LoseNextReply();
        Assert.True(await MayBeDoneAsync(job.CompleteAsync(Cancel).AsTask()));

        static async Task<bool> MayBeDoneAsync(Task call) => (await Assert.ThrowsAsync<ToystoreException>(() => call)).MayBeDone;
    }

    [Fact]
    public async Task Bad_arguments_are_refused_before_anything_is_sent()
    {
        Assert.Throws<ArgumentException>(() => _link.GetWorkQueue<string>(""));
        Assert.Throws<ArgumentException>(() => _link.GetWorkQueue<string>("}a"));
        Assert.Throws<ArgumentOutOfRangeException>("Lease", () => _link.GetWorkQueue<string>("q", new() { Lease = TimeSpan.Zero }));
        await Assert.ThrowsAsync<ArgumentNullException>(async () => await _queue.EnqueueAsync(null!, cancellationToken: Cancel));
        foreach (var options in (EnqueueOptions[])[new() { Id = "" }, new() { Delay = -Millisecond }, new() { Delay = TimeSpan.MaxValue }])
        {
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await _queue.EnqueueAsync("a", options, Cancel));
        }

        Assert.Equal(0, _link.Scripts);
    }

    private static async Task<ReceivedJob<string>> TakeAsync(WorkQueue<string> queue) =>
        Assert.IsType<ReceivedJob<string>>(await queue.TryReceiveAsync(cancellationToken: Cancel));

    private async Task EnqueueAsync(params string[] ids)
    {
        foreach (var id in ids)
        {
            await _other.EnqueueAsync(id, new() { Id = id }, Cancel);
        }
    }

    // The same happens if the leader's clock jumps ahead.
    private async Task ExpireLeaseAsync(string id) => await _store.CallAsync("ZADD", ["queue:{q}:leased", 0, id], Cancel);

    private TaskCompletionSource HoldNextRequest(out Task held)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        held = arrived.Task;
        _link.InterceptNext(async request =>
        {
            arrived.SetResult();
            await gate.Task;
            return await _store.RunAsync(request, CancellationToken.None);
        });
        return gate;
    }
}
