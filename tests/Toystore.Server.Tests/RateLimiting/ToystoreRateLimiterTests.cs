using System.Threading.RateLimiting;
using Toystore.RateLimiting;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.RateLimiting;

public sealed class ToystoreRateLimiterTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly ClusterShape ThreeNodes = new();

    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;

    public ToystoreRateLimiterTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Limiters_that_fail_open_stop_waiting_for_a_store_that_hangs_and_count_again_when_it_is_back()
    {
        var store = new HangingStore(_store, _time) { Hangs = true };
        var limit = RateLimit.FixedWindow(1, TimeSpan.FromDays(1)) with { AllowWithoutMajority = true };
        var first = AcquireAsync(store, limit, 1);
        _time.Advance(HangingStore.Timeout);
        Assert.Equal("ok", await first);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(("ok ok ok", 2), (await AcquireAsync(store, limit, 1, 1, 1), store.HungCalls));

        store.Hangs = false;
        _time.Advance(HangingStore.Timeout);
        await RedisServer.UntilAsync("requests are counted", async () => await AcquireAsync(store, limit, 1) != "ok");
    }

    [Fact]
    public async Task A_period_that_began_before_the_clock_stepped_back_begins_again()
    {
        var time = new SteppingClock { Ahead = TimeSpan.FromDays(1) };
        var store = new InMemoryToystore(time);
        var limit = RateLimit.FixedWindow(1, Minute);
        Assert.Equal("ok", await AcquireAsync(store, limit, 1));
        time.Ahead = TimeSpan.Zero;
        Assert.Equal("60000", await AcquireAsync(store, limit, 1));
        time.Advance(Minute);
        Assert.Equal("ok", await AcquireAsync(store, limit, 1));
    }

    [Fact]
    public async Task A_window_starts_with_its_first_request_and_leaves_no_key()
    {
        var limit = RateLimit.FixedWindow(3, Minute);
        Assert.Equal("ok", await AcquireAsync(_store, limit, 1));
        _time.Advance(TimeSpan.FromSeconds(59));
        Assert.Equal("1000 ok ok 1000 1000", await AcquireAsync(_store, limit, 3, 0, 2, 1, 0));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("ok 60000", await AcquireAsync(_store, limit, 3, 1));
        _time.Advance(Minute * 1.5);
        Assert.Empty(await _store.KeysAsync("", Cancel).ToListAsync(Cancel));
        Assert.Equal("ok 60000", await AcquireAsync(_store, limit, 3, 1));
    }

    [Fact]
    public async Task A_bucket_gains_tokens_after_each_period_up_to_its_limit()
    {
        var limit = RateLimit.TokenBucket(5, 2, Minute);
        Assert.Equal("ok 60000 120000 180000", await AcquireAsync(_store, limit, 5, 2, 3, 5));
        _time.Advance(Minute * 1.5);
        Assert.Equal("ok ok 30000", await AcquireAsync(_store, limit, 1, 1, 1));
        _time.Advance(Minute * 1.5);
        Assert.Equal("ok 60000", await AcquireAsync(_store, limit, 4, 1));
        _time.Advance(Minute * 100);
        Assert.Equal("ok 60000", await AcquireAsync(_store, limit, 5, 1));
    }

    [Fact]
    public async Task A_changed_limit_keeps_the_permits_in_use()
    {
        Assert.Equal("ok", await AcquireAsync(_store, RateLimit.FixedWindow(10, Minute), 10));
        Assert.Equal("60000", await AcquireAsync(_store, RateLimit.FixedWindow(2, Minute), 1));
        Assert.Equal("ok 60000", await AcquireAsync(_store, RateLimit.TokenBucket(11, 1, Minute), 1, 1));
    }

    [Fact]
    public async Task An_instance_with_a_lower_limit_frees_no_permits_for_the_others()
    {
        var high = RateLimit.TokenBucket(100, 1, Minute);
        var low = RateLimit.TokenBucket(10, 1, Minute);
        Assert.Equal("ok", await AcquireAsync(_store, high, 100));
        _time.Advance(Minute);
        Assert.Equal("5400000", await AcquireAsync(_store, low, 1));
        Assert.Equal("ok 60000", await AcquireAsync(_store, high, 1, 1));
    }

    [Fact]
    public async Task The_largest_limit_is_exact() =>
        Assert.Equal(
            "ok ok 3153600000000",
            await AcquireAsync(_store, RateLimit.FixedWindow(int.MaxValue, TimeSpan.FromDays(36_500)), int.MaxValue - 1, 1, 1)
        );

    [Fact]
    public async Task A_refusal_is_repeated_for_a_second_without_asking_the_cluster()
    {
        using var limiter = new ToystoreRateLimiter(_store, "limit", RateLimit.FixedWindow(2, Minute));
        Assert.False(limiter.AttemptAcquire().IsAcquired);
        Assert.Equal("ok 60000", await AcquireAsync(limiter, 2, 1));
        await _store.RemoveAsync("limit", Cancel);
        _time.Advance(TimeSpan.FromMilliseconds(999));
        Assert.Equal("59001", await AcquireAsync(limiter, 1));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(TimeSpan.FromMilliseconds(1), limiter.IdleDuration);
        Assert.Equal("ok", await AcquireAsync(limiter, 1));
        var counts = limiter.GetStatistics();
        Assert.Equal((1, 2, 2), (counts.CurrentAvailablePermits, counts.TotalSuccessfulLeases, counts.TotalFailedLeases));
    }

    [Fact]
    public async Task An_unknown_outcome_is_refused_and_not_retried()
    {
        _store.AnswerUnknown();
        Assert.Equal("uncounted ok 60000", await AcquireAsync(_store, RateLimit.FixedWindow(2, Minute), 1, 1, 1));
    }

    [Fact]
    public async Task Impossible_limits_and_requests_are_rejected()
    {
        Assert.Throws<ArgumentOutOfRangeException>("permitLimit", static () => RateLimit.FixedWindow(0, Minute));
        Assert.Throws<ArgumentOutOfRangeException>("window", static () => RateLimit.FixedWindow(1, TimeSpan.Zero));
        Assert.Throws<ArgumentOutOfRangeException>("tokensPerPeriod", static () => RateLimit.TokenBucket(1, 0, Minute));
        Assert.Throws<ArgumentOutOfRangeException>("period", static () => RateLimit.TokenBucket(int.MaxValue, 1, Minute));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => AcquireAsync(_store, RateLimit.FixedWindow(1, Minute), 2));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Only_the_majority_counts_in_a_partition(int alone) => TestCluster.Run(ThreeNodes, async cluster =>
        {
            var limit = RateLimit.FixedWindow(3, TimeSpan.FromDays(1));
            var lenient = limit with { AllowWithoutMajority = true };
            var minority = new EngineStore(cluster, alone);
            var majority = new EngineStore(cluster, (alone + 1) % 3);
            cluster.Nodes[alone].Clock.Ahead = TimeSpan.FromSeconds(5);
            Assert.Equal("ok", await AcquireAsync(minority, limit, 1));

            cluster.Part(alone);
            Assert.Equal("uncounted", await AcquireAsync(minority, limit, 1));
            Assert.Equal("ok ok", await AcquireAsync(minority, lenient, 3, 3));
            Assert.Matches(@"^ok ok \d+$", await AcquireAsync(majority, lenient, 1, 1, 1));

            cluster.Heal();
            await cluster.PassAsync(5000);
            Assert.Matches(@"^\d+$", await AcquireAsync(minority, limit, 1));
        });

    // Each call has a new limiter, as after the middleware has dropped an idle one.
    private static async Task<string> AcquireAsync(IToystore store, RateLimit limit, params int[] requests)
    {
        using var limiter = new ToystoreRateLimiter(store, "limit", limit);
        return await AcquireAsync(limiter, requests);
    }

    // Returns a word for each request: "ok", "uncounted", or the milliseconds to wait.
    private static async Task<string> AcquireAsync(ToystoreRateLimiter limiter, params int[] requests)
    {
        var words = new List<string>();
        foreach (var permits in requests)
        {
            using var lease = await limiter.AcquireAsync(permits, Cancel);
            Assert.NotEqual(lease.IsAcquired, lease.TryGetMetadata(MetadataName.RetryAfter, out var wait));
            var refusal = lease.MetadataNames.Contains(MetadataName.ReasonPhrase.Name) ? "uncounted" : $"{(long)wait.TotalMilliseconds}";
            words.Add(lease.IsAcquired ? "ok" : refusal);
        }

        return string.Join(' ', words);
    }
}
