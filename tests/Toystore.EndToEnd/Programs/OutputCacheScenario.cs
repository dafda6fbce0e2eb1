using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EndToEnd.Programs;

/// <summary>The output cache: two servers serve a page that one has rendered, until its tag is evicted.</summary>
internal sealed class OutputCacheScenario(Setting setting) : Scenario(setting)
{
    private readonly Dictionary<string, string> _cached = [];
    private HttpClient _browser = null!;
    private Site _one = null!;
    private Site _other = null!;
    private int _shelves;

    public override async Task StartAsync()
    {
        _browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        AtEnd(_browser.Dispose);
        _one = await ServeAsync();
        _other = await ServeAsync();
    }

    // Tags are written and evicted without waiting for replies. A failed attempt may leave a page untagged, so each has new pages.
    public override Task RoundAsync(int round) =>
        Retries.InsistAsync("both servers serve the same pages, and new ones after their tag was evicted", async () =>
        {
            var shelf = $"shelf{_shelves++}";
            string[] paths = [$"/{shelf}/ball", $"/{shelf}/kite"];
            var first = await GetAsync(_one, paths);
            var shared = await GetAsync(_other, paths);
            await _one.Services.GetRequiredService<IOutputCacheStore>().EvictByTagAsync(shelf, Cancel);
            var second = await GetAsync(_one, paths);
            if (!first.SequenceEqual(shared) || first.Intersect(second).Any() || !second.SequenceEqual(await GetAsync(_other, paths)))
            {
                return false;
            }

            _cached[paths[0]] = second[0];
            return true;
        });

    public override async Task CheckAsync(int rounds) => Assert.Equal(_cached.Values, await GetAsync(_other, _cached.Keys));

    // The response has no length, so it ends only when the cache has stored it.
    private static Task RenderAsync(HttpContext context)
    {
        context.Features.Get<IOutputCacheFeature>()!.Context.Tags.Add((string)context.Request.RouteValues["shelf"]!);
        return context.Response.WriteAsync($"rendering {Guid.NewGuid()}");
    }

    private async Task<List<string>> GetAsync(Site site, IEnumerable<string> paths)
    {
        List<string> pages = [];
        foreach (var path in paths)
        {
            pages.Add(await site.AskAsync(_browser, HttpMethod.Get, path));
        }

        return pages;
    }

    private async Task<Site> ServeAsync() =>
        Keep(
            await Site.StartAsync(
                services =>
                    services
                        .AddStackExchangeRedisOutputCache(cache =>
                        {
                            cache.Configuration = NextConfiguration();
                            cache.InstanceName = Prefix;
                        })
                        .AddOutputCache(),
                site =>
                {
                    site.UseOutputCache();
                    site.MapGet("/{shelf}/{toy}", RenderAsync).CacheOutput(page => page.Expire(TimeSpan.FromHours(1)).SetVaryByHost(false));
                }
            )
        );
}
