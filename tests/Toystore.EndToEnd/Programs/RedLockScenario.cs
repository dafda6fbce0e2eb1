using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;

namespace Toystore.EndToEnd.Programs;

/// <summary>RedLock.net, with the cluster as its one instance: two servers hand locks over, and one holds a lock throughout.</summary>
internal sealed class RedLockScenario(Setting setting) : Scenario(setting)
{
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private RedLockFactory _one = null!;
    private RedLockFactory _other = null!;
    private IRedLock _held = null!;
    private IRedLock _extended = null!;
    private int _resources;

    public override async Task StartAsync()
    {
        _one = await NewFactoryAsync();
        _other = await NewFactoryAsync();
        _held = Keep(await _one.CreateLockAsync($"{Prefix}held", Long));
        Assert.Equal(RedLockStatus.Acquired, _held.Status);
        await Retries.UntilAsync("a brief lock is taken before it has expired", async () =>
            (_extended = Keep(await _one.CreateLockAsync($"{Prefix}extended", TimeSpan.FromSeconds(2)))).IsAcquired
        );
    }

    // The library hides failures. A lock whose release has failed stays until it expires, so each attempt has a new resource.
    public override Task RoundAsync(int round) =>
        Retries.InsistAsync("a lock is refused while it is held, and given after its release", async () =>
        {
            var resource = $"{Prefix}{_resources++}";
            await using (var mine = await _one.CreateLockAsync(resource, Long))
            {
                if (!mine.IsAcquired || !await IsRefusedAsync(resource) || !await IsRefusedAsync($"{Prefix}held"))
                {
                    return false;
                }
            }

            await using var next = await _other.CreateLockAsync(resource, Long);
            return next.IsAcquired;
        });

    public override async Task CheckAsync(int rounds)
    {
        var extensions = _extended.ExtendCount;
        Assert.True(await IsRefusedAsync($"{Prefix}held"));
        await _held.DisposeAsync();
        await using var next = await _other.CreateLockAsync($"{Prefix}held", Long);
        Assert.True(next.IsAcquired);
        await Retries.UntilAsync("the brief lock is extended again", () => Task.FromResult(_extended.ExtendCount > extensions));
    }

    // False if the call has failed.
    private async Task<bool> IsRefusedAsync(string resource)
    {
        await using var second = await _other.CreateLockAsync(resource, Long);
        Assert.False(second.IsAcquired, $"Two hold the lock of {resource}.");
        return second.Status == RedLockStatus.Conflicted;
    }

    private async Task<RedLockFactory> NewFactoryAsync() =>
        RedLockFactory.Create([new RedLockMultiplexer(await ConnectAsync())], new RedLockRetryConfiguration(retryCount: 1), null);
}
