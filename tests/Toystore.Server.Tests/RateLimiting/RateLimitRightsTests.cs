using Toystore.Client;
using Toystore.RateLimiting;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.RateLimiting;

public sealed class RateLimitRightsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("+%writer ~own")]
    [InlineData("+eval +time +get +set +pttl ~own")]
    public async Task The_documented_rights_suffice_and_a_missing_right_never_allows_a_request(string rules)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", rules);
        using var client = new ToystoreHttpClient(
            ToystoreHttpOptions.Parse($"{server.Address.Authority},ringInterval=,timeout=00:01:00,user=u,password={GuardedServer.Secret}")
        );
        var limit = RateLimit.FixedWindow(1, TimeSpan.FromHours(1));
        using var own = new ToystoreRateLimiter(client, "own", limit);
        using var foreign = new ToystoreRateLimiter(client, "foreign", limit with { AllowWithoutMajority = true });

        Assert.True((await own.AcquireAsync(1, Cancel)).IsAcquired);
        var error = await Assert.ThrowsAsync<ToystoreException>(() => foreign.AcquireAsync(1, Cancel).AsTask());
        Assert.Equal(ToystoreError.AccessDenied, error.Reason);
    }
}
