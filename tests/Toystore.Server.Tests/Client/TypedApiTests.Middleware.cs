using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;
using Toystore.RateLimiting;
using Toystore.Tests.Caching;

namespace Toystore.Tests.Client;

/// <content>The rate limiter and the output cache.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task Rate_limiters_with_one_key_share_their_permits()
    {
        var limit = RateLimit.TokenBucket(10, 1, TimeSpan.FromHours(1));
        using var one = new ToystoreRateLimiter(Store, "limit", limit);
        using var other = new ToystoreRateLimiter(Store, "limit", limit);
        var leases = await Task.WhenAll(
            Enumerable.Range(0, 30).Select(index => (index % 2 == 0 ? one : other).AcquireAsync(1, Cancel).AsTask())
        );
        Assert.Equal(10, leases.Count(static lease => lease.IsAcquired));
    }

    [Fact]
    public async Task A_rate_limiter_throws_for_a_key_that_holds_something_else()
    {
        await Store.SetAsync("limit", "text", cancellationToken: Cancel);
        var limit = RateLimit.FixedWindow(1, TimeSpan.FromHours(1)) with { AllowWithoutMajority = true };
        using var limiter = new ToystoreRateLimiter(Store, "limit", limit);
        var error = await Assert.ThrowsAsync<ToystoreException>(() => limiter.AcquireAsync(1, Cancel).AsTask());
        Assert.Equal(ToystoreError.WrongType, error.Reason);
        Assert.Equal("text", await Store.GetStringAsync("limit", Cancel));
    }

    [Fact]
    public async Task Instances_share_cached_responses_and_their_eviction()
    {
        await using var one = await OutputCacheTests.StartSiteAsync(Store, static () => Task.FromResult("one"));
        await using var two = await OutputCacheTests.StartSiteAsync(Store, static () => Task.FromResult("two"));
        Assert.Equal("one one one", await PagesAsync(one));
        Assert.Equal("one one one", await PagesAsync(two));
        await one.Services.GetRequiredService<IOutputCacheStore>().EvictByTagAsync("prices", Cancel);
        Assert.Equal("one two two", await PagesAsync(two));
        Assert.Equal("one two two", await PagesAsync(one));

        static async Task<string> PagesAsync(TestSite site) =>
            $"{await site.TextAsync("/plain")} {await site.TextAsync("/tagged")} {await site.TextAsync("/tagged-late")}";
    }
}
