using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EndToEnd.Programs;

/// <summary><c>HybridCache</c> over <c>AddStackExchangeRedisCache</c>: a server finds what another has computed.</summary>
internal sealed class HybridCacheScenario(Setting setting) : Scenario(setting)
{
    private static readonly HybridCacheEntryOptions NotLocal = new() { Flags = HybridCacheEntryFlags.DisableLocalCache };

    private static readonly HybridCacheEntryOptions SharedOnly = new()
    {
        Flags = HybridCacheEntryFlags.DisableLocalCache | HybridCacheEntryFlags.DisableUnderlyingData,
    };

    private HybridCache _one = null!;
    private HybridCache _other = null!;

    public override Task StartAsync()
    {
        _one = NewCache();
        _other = NewCache();
        return Task.CompletedTask;
    }

    // The cache writes to its second level in the background and hides failures, so the write is like a message.
    public override Task RoundAsync(int round) =>
        Retries.DeliverAsync(
            "the other server finds a product",
            async () =>
                await _one.GetOrCreateAsync(
                    $"product{round}",
                    _ => ValueTask.FromResult(ProductOf(round)),
                    NotLocal,
                    cancellationToken: Cancel
                ),
            async () => await FindAsync(round) == ProductOf(round)
        );

    public override async Task CheckAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            Assert.Equal(ProductOf(round), await FindAsync(round));
        }
    }

    private static Product ProductOf(int round) => new($"toy {round}", 3.5m + round);

    private async Task<Product?> FindAsync(int round) =>
        await _other.GetOrCreateAsync($"product{round}", _ => ValueTask.FromResult<Product?>(null), SharedOnly, cancellationToken: Cancel);

    private HybridCache NewCache()
    {
        var services = new ServiceCollection();
        services.AddStackExchangeRedisCache(cache =>
        {
            cache.Configuration = NextConfiguration();
            cache.InstanceName = Prefix;
        });
        services.AddHybridCache(cache => cache.DefaultEntryOptions = new HybridCacheEntryOptions { Expiration = TimeSpan.FromHours(1) });
        return Keep(services.BuildServiceProvider()).GetRequiredService<HybridCache>();
    }

    internal sealed record Product(string Name, decimal Price);
}
