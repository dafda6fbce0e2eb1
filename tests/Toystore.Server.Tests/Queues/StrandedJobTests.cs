using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>Jobs that no live host can run are reported, although no host has passed over them.</summary>
public sealed class StrandedJobTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly QueueCommands _queue;

    public StrandedJobTests() => _queue = new QueueCommands(new InMemoryToystore(_time), new("q"), new());

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_jobs_of_a_host_that_has_left_are_stranded_while_the_other_host_is_busy()
    {
        await AnnounceAsync("Mail");
        await AnnounceAsync("Refund");
        await EnqueueAsync("Mail", 3);
        await EnqueueAsync("Refund", 7);
        _time.Advance(TimeSpan.FromSeconds(6));
        Assert.Empty((await _queue.DescribeAsync(Cancel)).Stranded);

        await _queue.LeaveAsync("Refund", Cancel);
        Assert.Equal([new("Refund", 7)], (await _queue.DescribeAsync(Cancel)).Stranded);
        Assert.Equal([new("Refund", 7)], await AnnounceAsync("Mail"));
    }

    [Fact]
    public async Task Parked_jobs_and_those_behind_a_long_backlog_are_each_counted_once()
    {
        await EnqueueAsync("Refund", 2);
        await EnqueueAsync("Mail", 1);
        await LeaseAsync("Mail");
        for (var round = 0; round < 3; round++)
        {
            await EnqueueAsync("Mail", 700);
            await EnqueueAsync("Refund", 5);
        }

        await AnnounceAsync("Mail");
        _time.Advance(TimeSpan.FromSeconds(6));
        var report = await _queue.DescribeAsync(Cancel);
        Assert.Equal([new("Refund", 7)], report.Stranded);
        Assert.Equal([new("Refund", 17)], (await _queue.FinishSearchAsync(report, Cancel)).Stranded);
    }

    [Fact]
    public async Task The_expired_leases_of_a_crashed_host_do_not_pass_for_work()
    {
        await EnqueueAsync("Refund", 2);
        await LeaseAsync("Refund");
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(await _queue.DescribeAsync(Cancel) is { Counts: (1, 0, 1, 0), IsUnattended: true });
        Assert.Equal([new("Refund", 2)], await AnnounceAsync("Mail"));
    }

    private static ReadOnlyMemory<byte> ConsumerOf(string type) => Consumer.ToJson([new Consumer(new(type), new())]);

    private Task<List<StrandedJobs>> AnnounceAsync(string type) => _queue.AnnounceAsync(type, ConsumerOf(type), Cancel);

    private Task<SyncReply> LeaseAsync(string type) => _queue.SyncAsync(new SyncRequest(type, 1, 0, ConsumerOf(type), Wanted: [1], [], []));

    private async Task EnqueueAsync(string type, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await _queue.EnqueueAsync(new NewJob(QueueCommands.NewId(), "{}"u8.ToArray(), new(type), default), keepsReceipt: false, Cancel);
        }
    }
}
