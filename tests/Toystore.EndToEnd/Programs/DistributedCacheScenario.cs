using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Toystore.EndToEnd.Programs;

/// <summary><c>AddStackExchangeRedisCache</c>: one server writes entries with a sliding expiry, the other reads and removes them.</summary>
internal sealed class DistributedCacheScenario(Setting setting) : Scenario(setting)
{
    private static readonly DistributedCacheEntryOptions Sliding = new() { SlidingExpiration = TimeSpan.FromHours(2) };

    private IDistributedCache _one = null!;
    private IDistributedCache _other = null!;
    private IDatabase _redis = null!;

    public override async Task StartAsync()
    {
        _one = NewCache();
        _other = NewCache();
        _redis = (await ConnectAsync()).GetDatabase();
        var brief = new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromSeconds(1) };
        await Retries.CallAsync(() => _one.SetStringAsync("brief", "soon gone", brief, Cancel));
    }

    public override async Task RoundAsync(int round)
    {
        await Retries.CallAsync(() => _one.SetStringAsync($"kept{round}", $"value {round}", Sliding, Cancel));

        // As if an hour had passed: the read must give the entry its two hours again.
        Assert.True(await Retries.CallAsync(() => _redis.KeyExpireAsync($"{Prefix}kept{round}", TimeSpan.FromHours(1))));
        Assert.Equal($"value {round}", await GetAsync($"kept{round}"));
        Assert.InRange(await MinutesLeftAsync($"kept{round}"), 100, 120);

        await Retries.CallAsync(() => _one.SetStringAsync($"removed{round}", "value", Sliding, Cancel));
        await Retries.CallAsync(() => _other.RemoveAsync($"removed{round}", Cancel));
        Assert.Null(await GetAsync($"removed{round}"));
    }

    public override async Task CheckAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            Assert.InRange(await MinutesLeftAsync($"kept{round}"), 100, 120);
            Assert.Equal($"value {round}", await GetAsync($"kept{round}"));
            Assert.Null(await GetAsync($"removed{round}"));
        }

        await Retries.UntilAsync("an entry that nobody reads has expired", async () => !await _redis.KeyExistsAsync($"{Prefix}brief"));
        Assert.Null(await GetAsync("brief"));
    }

    private Task<string?> GetAsync(string key) => Retries.CallAsync(() => _other.GetStringAsync(key, Cancel));

    private async Task<double> MinutesLeftAsync(string key) =>
        (await Retries.CallAsync(() => _redis.KeyTimeToLiveAsync(Prefix + key)))?.TotalMinutes ?? -1;

    private IDistributedCache NewCache() =>
        Keep(
                new ServiceCollection()
                    .AddStackExchangeRedisCache(cache =>
                    {
                        cache.Configuration = NextConfiguration();
                        cache.InstanceName = Prefix;
                    })
                    .BuildServiceProvider()
            )
            .GetRequiredService<IDistributedCache>();
}
