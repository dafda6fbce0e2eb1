using Microsoft.Extensions.Caching.StackExchangeRedis;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis;
using ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson;

namespace Toystore.EndToEnd.Programs;

/// <summary>FusionCache with a second level and a backplane: a server that has a price in its memory learns the new one.</summary>
internal sealed class FusionCacheScenario(Setting setting) : Scenario(setting)
{
    private FusionCache _one = null!;
    private FusionCache _other = null!;

    public override async Task StartAsync()
    {
        _one = await BlockingAsync(NewCache);
        _other = await BlockingAsync(NewCache);
    }

    public override async Task RoundAsync(int round)
    {
        await Retries.CallAsync(async () => await _one.SetAsync($"stock{round}", round, token: Cancel));
        await Retries.DeliverAsync(
            "the other server has the new price",
            async () => await _one.SetAsync("price", round, token: Cancel),
            async () => await _other.GetOrDefaultAsync("price", -1, token: Cancel) == round
        );
    }

    public override async Task CheckAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            Assert.Equal(round, await Retries.CallAsync(async () => await _other.GetOrDefaultAsync($"stock{round}", -1, token: Cancel)));
        }
    }

    private FusionCache NewCache()
    {
        var configuration = NextConfiguration();
        var shared = new RedisCache(new RedisCacheOptions { Configuration = configuration, InstanceName = Prefix });
        AtEnd(shared.Dispose);
        var cache = new FusionCache(
            new FusionCacheOptions
            {
                BackplaneChannelPrefix = Prefix,
                WaitForInitialBackplaneSubscribe = true,
                DefaultEntryOptions = { Duration = TimeSpan.FromHours(1), ReThrowDistributedCacheExceptions = true },
            }
        );
        AtEnd(cache.Dispose);
        cache.SetupDistributedCache(shared, new FusionCacheSystemTextJsonSerializer());
        cache.SetupBackplane(new RedisBackplane(new RedisBackplaneOptions { Configuration = configuration }));
        return cache;
    }
}
