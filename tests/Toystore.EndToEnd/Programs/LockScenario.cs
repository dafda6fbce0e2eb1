using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary>
/// <c>LockTake</c>, <c>LockExtend</c> and <c>LockRelease</c>: two servers compete for a lock, and count under it by a read and a write.
/// </summary>
internal sealed class LockScenario(Setting setting) : Scenario(setting)
{
    private IDatabase _one = null!;
    private IDatabase _other = null!;
    private int _holders;

    private RedisKey Lock => $"{Prefix}lock";

    private RedisKey Counter => $"{Prefix}counter";

    public override async Task StartAsync()
    {
        _one = (await ConnectAsync()).GetDatabase();
        _other = (await ConnectAsync()).GetDatabase();
    }

    public override async Task RoundAsync(int round)
    {
        // The first failure ends the round: the other server would wait for the lock in vain.
        Task[] both = [CountAsync(_one, $"one {round}"), CountAsync(_other, $"other {round}")];
        await await Task.WhenAny(both);
        await Task.WhenAll(both);
    }

    public override async Task CheckAsync(int rounds)
    {
        Assert.Equal(2 * rounds, (int)await Retries.CallAsync(() => _one.StringGetAsync(Counter)));
        Assert.Equal(RedisValue.Null, await Retries.CallAsync(() => _one.LockQueryAsync(Lock)));
    }

    // A call that failed may have been done, so the server asks who has the lock when it is refused.
    private async Task CountAsync(IDatabase redis, RedisValue token)
    {
        await Retries.UntilAsync($"'{token}' has the lock", async () =>
            await redis.LockTakeAsync(Lock, token, TimeSpan.FromHours(1)) || await redis.LockQueryAsync(Lock) == token
        );
        Assert.Equal(1, Interlocked.Increment(ref _holders));
        var count = (int)await Retries.CallAsync(() => redis.StringGetAsync(Counter));
        await Retries.InsistAsync("the holder extends its lock", () => redis.LockExtendAsync(Lock, token, TimeSpan.FromHours(2)));
        Assert.InRange((await Retries.CallAsync(() => redis.KeyTimeToLiveAsync(Lock)))?.TotalMinutes ?? -1, 100, 120);
        Assert.False(await Retries.CallAsync(() => redis.LockReleaseAsync(Lock, "somebody else")));
        await Retries.CallAsync(() => redis.StringSetAsync(Counter, count + 1));
        Interlocked.Decrement(ref _holders);
        await Retries.InsistAsync("the holder releases its lock", async () =>
            await redis.LockReleaseAsync(Lock, token) || await redis.LockQueryAsync(Lock) != token
        );
    }
}
