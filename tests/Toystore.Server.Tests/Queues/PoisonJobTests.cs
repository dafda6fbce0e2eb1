using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>A host dies when the test cuts its link to the store, and lets its leases expire.</summary>
public sealed class PoisonJobTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;
    private readonly WorkQueue<string> _queue;

    public PoisonJobTests()
    {
        _store = new InMemoryToystore(_time);
        _queue = _store.GetWorkQueue<string>("q");
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Only_the_job_that_kills_its_host_is_dead_lettered(int attempts)
    {
        foreach (var id in (string[])["a", "b", "poison", "c"])
        {
            await _queue.EnqueueAsync(id, new() { Id = id }, Cancel);
        }

        for (var attempt = 1; attempt < Math.Max(2, attempts); attempt++)
        {
            await RunHostAsync(attempts, static async worker =>
            {
                for (var job = 0; job < 4; job++)
                {
                    await worker.NextAsync();
                }
            });
        }

        var completed = new List<string>();
        await RunHostAsync(attempts, async worker =>
        {
            for (var handler = await worker.NextAsync(); handler.Job!.Id != "poison"; handler = await worker.NextAsync())
            {
                Complete(worker, handler);
            }
        });
        await RunHostAsync(attempts, async worker =>
        {
            while (completed.Count < 3)
            {
                Complete(worker, await worker.NextAsync());
            }

            await RedisServer.UntilAsync("all jobs have ended", async () =>
                await _queue.GetCountsAsync(Cancel) == new WorkQueueCounts(0, 0, 0, 1)
            );
        });
        Assert.Equal(["a", "b", "c"], completed.Order());
        Assert.Equal("poison", (await _queue.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Id);

        void Complete(TestWorker worker, TestWorker.Handler handler)
        {
            Assert.Equal(0, worker.Unclaimed);
            completed.Add(handler.Job!.Id);
            handler.Result.SetResult();
        }
    }

    [Fact]
    public async Task The_death_of_a_host_does_not_use_up_the_attempts_of_a_job_that_ran_beside_others()
    {
        await _queue.EnqueueAsync("a", cancellationToken: Cancel);
        await RunHostAsync(attempts: 2, static worker => worker.NextAsync());
        await RunHostAsync(attempts: 2, static async worker =>
        {
            (await worker.NextAsync()).Result.SetException(new IOException("The first real failure."));
            Assert.Equal(3, (await worker.NextAsync()).Job!.Attempt);
        });
    }

    [Fact]
    public async Task A_suspect_that_runs_for_long_lets_other_jobs_in_and_is_not_blamed_for_their_crash()
    {
        await _queue.EnqueueAsync("long", cancellationToken: Cancel);
        await RunHostAsync(attempts: 2, static worker => worker.NextAsync());
        await RunHostAsync(attempts: 2, async worker =>
        {
            await worker.NextAsync();
            await _queue.EnqueueAsync("other", cancellationToken: Cancel);
            var other = worker.NextAsync();
            var began = _time.GetUtcNow();
            await RedisServer.UntilAsync("the other job runs", async () =>
            {
                // The clock must not outrun the renewals.
                var leaseEnd = await _store.EvaluateAsync(
                    "return redis.call('ZRANGE', KEYS[1], 0, 0, 'WITHSCORES')[2] + 0",
                    ["queue:{q}:leased"],
                    cancellationToken: Cancel
                );
                var isRenewed = ((CommandOutcome.Number)leaseEnd).Value > _time.GetUtcNow().AddSeconds(19).ToUnixTimeMilliseconds();
                _time.Advance(TimeSpan.FromSeconds(isRenewed ? 5 : 0));
                return other.IsCompleted;
            });
            Assert.True(_time.GetUtcNow() - began >= new WorkQueueOptions().Lease);
        });

        // If the host renewed its leases just before it died, the jobs' retry delay has only just begun.
        _time.Advance(new WorkQueueOptions().MaxRetryDelay);
        Assert.Equal(["long", "other"], (await _queue.DrainAsync()).Select(static job => job.Value).Order());
    }

    [Fact]
    public async Task A_suspect_waits_for_running_jobs_and_keeps_new_ones_out()
    {
        var gate = new JobGate();
        await gate.EnterAsync(Cancel);
        var suspect = gate.TryEnterAloneAsync(TimeSpan.FromSeconds(30), _time, Cancel);
        var next = gate.EnterAsync(Cancel);
        Assert.False(suspect.IsCompleted);
        gate.Leave();
        Assert.True(await suspect);
        Assert.False(next.IsCompleted);
        gate.Open();
        await next;
    }

    [Fact]
    public async Task A_suspect_does_not_stop_the_host_for_as_long_as_a_long_job_runs()
    {
        var gate = new JobGate();
        await gate.EnterAsync(Cancel);
        var suspect = gate.TryEnterAloneAsync(TimeSpan.FromSeconds(30), _time, Cancel);
        _time.Advance(TimeSpan.FromSeconds(30));
        Assert.False(await suspect);
        await gate.EnterAsync(Cancel);
    }

    private async Task RunHostAsync(int attempts, Func<TestWorker, Task> untilDeath)
    {
        var link = new FaultyLink(_store);
        await using var worker = await TestWorker.StartAsync(link, options =>
        {
            options.MaxAttempts = attempts;
            options.RetryDelay = TimeSpan.Zero;
        });
        await untilDeath(worker);
        link.Refusal = FaultyLink.Unavailable;
        _time.Advance(new WorkQueueOptions().Lease);
    }
}
