using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EndToEnd.Programs;

/// <summary>Sessions: a browser fills its cart at two servers in turn. The keys that protect its cookie are shared, too.</summary>
internal sealed class SessionScenario(Setting setting) : Scenario(setting)
{
    private readonly List<Site> _sites = [];
    private HttpClient _browser = null!;

    public override async Task StartAsync()
    {
        _browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        AtEnd(_browser.Dispose);
        _sites.Add(await ServeAsync());
        _sites.Add(await ServeAsync());
    }

    public override async Task RoundAsync(int round)
    {
        await Retries.CallAsync(() => _sites[round % 2].AskAsync(_browser, HttpMethod.Put, $"/cart/{round}"));
        await CheckAsync(round + 1);
    }

    public override async Task CheckAsync(int rounds) =>
        Assert.Equal(
            string.Join(' ', Enumerable.Range(0, rounds)),
            await Retries.CallAsync(() => _sites[rounds % 2].AskAsync(_browser, HttpMethod.Get, "/cart"))
        );

    // A session that is not loaded and committed by hand hides failures: it is empty, or not stored.
    private static async Task PutAsync(HttpContext context)
    {
        await context.Session.LoadAsync();
        context.Session.SetString((string)context.Request.RouteValues["item"]!, "one");
        await context.Session.CommitAsync();
    }

    private static async Task ShowAsync(HttpContext context)
    {
        await context.Session.LoadAsync();
        await context.Response.WriteAsync(string.Join(' ', context.Session.Keys.Select(int.Parse).Order()));
    }

    private async Task<Site> ServeAsync()
    {
        var configuration = NextConfiguration();
        var redis = await ConnectAsync(configuration);
        return Keep(
            await Site.StartAsync(
                services =>
                {
                    services.AddStackExchangeRedisCache(cache =>
                    {
                        cache.Configuration = configuration;
                        cache.InstanceName = Prefix;
                    });
                    services.AddDataProtection().SetApplicationName("shop").PersistKeysToStackExchangeRedis(redis, $"{Prefix}keys");
                    services.AddSession();
                },
                site =>
                {
                    site.UseSession();
                    site.MapPut("/cart/{item}", PutAsync);
                    site.MapGet("/cart", ShowAsync);
                }
            )
        );
    }
}
