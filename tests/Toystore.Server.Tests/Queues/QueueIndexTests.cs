using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>The index by which a receiver of mails gets past the refunds that nobody can run.</summary>
public sealed class QueueIndexTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly QueueCommands _queue;
    private long _sequence;

    public QueueIndexTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = new QueueCommands(_store, new QueueKeys("q"), new() { Capacity = 200_000 });
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static ReadOnlyMemory<byte> Mails => ConsumerOf("Mail");

    [Fact]
    public Task Jobs_that_nobody_can_run_are_read_once_and_then_cost_the_others_nothing() => PassAsync(refunds: 6000);

    [Fact]
    [FullCheck]
    public Task A_hundred_thousand_jobs_that_nobody_can_run_slow_no_others() => PassAsync(refunds: 100_000);

    [Fact]
    public async Task Parked_jobs_keep_their_order_and_can_be_cancelled()
    {
        await EnqueueAsync("Refund", "a", "b", "c");
        await ReceiveAsync(Mails);
        await EnqueueAsync("Refund", "d");
        Assert.True(await _queue.TakeAsync(QueueScripts.Cancel, "b", Cancel));
        Assert.Equal(2, await ParkedAsync());
        Assert.Equal(["a", "c", "d"], await ReceiveAsync(ConsumerOf("Refund")));
        Assert.Equal(0, await ParkedAsync());
    }

    // Jobs are moved by hand.
    [Theory]
    [InlineData(null, true)]
    [InlineData("a", false)]
    [InlineData("a", true)]
    [InlineData("b", false)]
    public async Task A_mail_is_found_after_jobs_were_taken_or_put_back_without_the_index(string? taken, bool isPutBackInFront)
    {
        await EnqueueAsync("Refund", "a", "b", "c", "d");
        await ReceiveAsync(Mails);
        await EnqueueAsync("Mail", "mail");
        await _store.CallAsync("ZREM", ["queue:{q}:waiting", taken ?? "none"], Cancel);
        if (isPutBackInFront)
        {
            await _store.CallAsync("ZADD", ["queue:{q}:waiting", 1, "mail"], Cancel);
        }

        Assert.Equal(["mail"], await ReceiveAsync(Mails));
    }

    // A worker of 0.8.0 has taken one job behind the head and put another back, which no receiver notices.
    [Fact]
    public async Task A_stored_index_that_is_wrong_in_its_middle_is_dropped_by_the_first_announcement_only()
    {
        await EnqueueAsync("Refund", "a", "b", "c", "d");
        await ReceiveAsync(Mails);
        await EnqueueAsync("Mail", "mail");
        await _store.CallAsync("ZREM", ["queue:{q}:waiting", "b"], Cancel);
        await _store.CallAsync("ZADD", ["queue:{q}:waiting", 1, "mail"], Cancel);
        Assert.Empty(await ReceiveAsync(Mails));

        await _queue.AnnounceAsync("first", Mails, Cancel);
        Assert.True(await _store.ExistsAsync("queue:{q}:signal", Cancel));
        Assert.Equal(["mail"], await ReceiveAsync(Mails));

        Assert.Equal([new("Refund", 3)], await _queue.AnnounceAsync("second", Mails, Cancel));
        Assert.Equal(3, await ParkedAsync());
    }

    [Fact]
    public async Task An_announcement_stores_no_mark_in_a_queue_without_an_index()
    {
        await EnqueueAsync("Mail", "mail");
        await _queue.AnnounceAsync("id", Mails, Cancel);
        Assert.False(await _store.ExistsAsync(new QueueKeys("q").Control, Cancel));
    }

    private static ReadOnlyMemory<byte> ConsumerOf(string type) => Consumer.ToJson([new Consumer(new(type), new())]);

    private async Task PassAsync(int refunds)
    {
        await EnqueueAsync("Refund", [.. Enumerable.Range(0, refunds).Select(static number => $"{number}")]);
        await EnqueueAsync("Mail", "first");
        var reply = await SyncAsync(Mails);
        Assert.InRange(await ParkedAsync(), 500, 600);
        Assert.Equal(TimeSpan.Zero, reply.Wait);
        Assert.Equal(["first"], await ReceiveAsync(Mails));

        await EnqueueAsync("Mail", "second");
        reply = await SyncAsync(Mails);
        Assert.Equal("second", Assert.Single(reply.Received).Id);
        Assert.True(reply.Wait > TimeSpan.Zero);
        Assert.False(await _store.ExistsAsync("queue:{q}:signal", Cancel));
        Assert.Equal(refunds, await ParkedAsync());
        Assert.Equal([new("Refund", refunds)], (await _queue.DescribeAsync(Cancel)).Stranded);

        // The index is larger than a script may change, and is dropped all the same.
        await _store.CallAsync("ZREM", ["queue:{q}:waiting", "7"], Cancel);
        await EnqueueAsync("Mail", "third");
        Assert.Equal(["third"], await ReceiveAsync(Mails));
    }

    private async Task EnqueueAsync(string type, params string[] ids)
    {
        foreach (var id in ids)
        {
            _time.Advance(TimeSpan.FromMicroseconds(100));
            await _queue.EnqueueAsync(new NewJob(id, "{}"u8.ToArray(), new(type), default), keepsReceipt: false, Cancel);
        }
    }

    // Asks until the queue says to wait.
    private async Task<List<string>> ReceiveAsync(ReadOnlyMemory<byte> consumer)
    {
        List<string> ids = [];
        SyncReply reply;
        do
        {
            reply = await SyncAsync(consumer);
            ids.AddRange(reply.Received.Select(static job => job.Id));
        } while (reply.Wait == TimeSpan.Zero);

        return ids;
    }

    private Task<SyncReply> SyncAsync(ReadOnlyMemory<byte> consumer)
    {
        _sequence++;
        return _queue.SyncAsync(new SyncRequest("receiver", _sequence, _sequence - 1, consumer, Wanted: [10], [], []));
    }

    private async Task<long> ParkedAsync() =>
        ((CommandOutcome.Number)await _store.CallAsync("ZCARD", [new QueueKeys("q").Index], Cancel)).Value;
}
