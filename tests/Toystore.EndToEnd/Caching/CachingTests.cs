using System.Net;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Caching;

/// <summary>What .NET applications keep in a cluster: HybridCache, sessions, and the keys of their cookies.</summary>
public sealed class CachingTests : RealProcessTests
{
    [Fact]
    public async Task Instances_of_a_shop_share_prices_and_visits_and_lose_none_when_one_dies()
    {
        var port = FreePorts.TakeFirst([1, 2, 3, 11, 12, 13]);
        var shops = Enumerable
            .Range(1, 3)
            .Select(i => Keep(RunningProcess.Start(Dotnet.Host, [Dotnet.ShopDll, $"{i}", "--port", $"{port}", "--data", Root])))
            .ToList();
        using var handler = new SocketsHttpHandler { CookieContainer = new CookieContainer() };
        using var browser = new HttpClient(handler);
        Task<string> AskAsync(int shop, string path) => browser.GetStringAsync(new Uri($"http://127.0.0.1:{port + shop}{path}"), Cancel);
        foreach (var shop in (int[])[1, 2, 3])
        {
            await Polling.UntilAsync(
                $"shop {shop} is open",
                async () => await StatusAsync(browser, port + shop) == HttpStatusCode.OK,
                Cancel
            );
        }

        // The first visits may have been lost with requests that came too early; from here on each one counts.
        var visits = VisitOf(await AskAsync(1, "/"));
        Assert.Equal(
            [visits + 1, visits + 2, visits + 3],
            [VisitOf(await AskAsync(2, "/")), VisitOf(await AskAsync(3, "/")), VisitOf(await AskAsync(1, "/"))]
        );

        // Every instance has the price in its own memory, and each must hear of the new one.
        Assert.Equal(
            ["3", "3", "3"],
            [await AskAsync(1, "/prices/tea"), await AskAsync(2, "/prices/tea"), await AskAsync(3, "/prices/tea")]
        );
        (await browser.PutAsync(new Uri($"http://127.0.0.1:{port + 1}/prices/tea/7"), null, Cancel)).EnsureSuccessStatusCode();
        await Polling.UntilAsync(
            "all shops have heard of the new price",
            async () => (await AskAsync(2, "/prices/tea"), await AskAsync(3, "/prices/tea")) == ("7", "7"),
            Cancel
        );
        (await browser.DeleteAsync(new Uri($"http://127.0.0.1:{port + 2}/prices"), Cancel)).EnsureSuccessStatusCode();
        await Polling.UntilAsync(
            "all shops have heard that prices are gone",
            async () => (await AskAsync(1, "/prices/tea"), await AskAsync(3, "/prices/tea")) == ("3", "3"),
            Cancel
        );

        await shops[0].KillAsync();
        Assert.Equal([visits + 4, visits + 5], [VisitOf(await AskAsync(2, "/")), VisitOf(await AskAsync(3, "/"))]);
    }

    [Fact]
    public async Task Sets_and_removals_invalidate_other_instances_through_a_remote_cluster_too()
    {
        const int Keys = 50;
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        await using var first = Application(cluster);
        await using var second = Application(cluster);
        var one = first.GetRequiredService<HybridCache>();
        var other = second.GetRequiredService<HybridCache>();
        Assert.All(await ReadAllAsync(one), (value, i) => Assert.Equal($"made {i}", value));

        // HybridCache stores what it has made after it has answered, and that write could come after those below.
        var shared = first.GetRequiredService<IDistributedCache>();
        await Polling.UntilAsync(
            "the cluster has all that was made",
            async () => !(await Task.WhenAll(Enumerable.Range(0, Keys).Select(i => shared.GetAsync($"k{i}", Cancel)))).Contains(null),
            Cancel
        );
        Assert.All(await ReadAllAsync(other), (value, i) => Assert.Equal($"made {i}", value));

        for (var i = 0; i < Keys; i += 2)
        {
            await one.SetAsync($"k{i}", $"set {i}", tags: ["even"], cancellationToken: Cancel);
        }

        await Polling.UntilAsync(
            "the other instance shows what was set",
            async () =>
                (await ReadAllAsync(other)).Where((_, i) => i % 2 == 0).All(value => value.StartsWith("set", StringComparison.Ordinal)),
            Cancel
        );
        Assert.All((await ReadAllAsync(other)).Where((_, i) => i % 2 == 1), value =>
            Assert.StartsWith("made", value, StringComparison.Ordinal)
        );

        await other.RemoveByTagAsync("even", Cancel);
        await Polling.UntilAsync(
            "the first instance has forgotten the tag",
            async () => (await ReadAllAsync(one)).All(value => value.StartsWith("made", StringComparison.Ordinal)),
            Cancel
        );

        async Task<string[]> ReadAllAsync(HybridCache cache) =>
            await Task.WhenAll(
                Enumerable
                    .Range(0, Keys)
                    .Select(i =>
                        cache
                            .GetOrCreateAsync(
                                $"k{i}",
                                _ => ValueTask.FromResult($"made {i}"),
                                tags: i % 2 == 0 ? ["even"] : null,
                                cancellationToken: Cancel
                            )
                            .AsTask()
                    )
            );
    }

    private static ServiceProvider Application(RealCluster cluster) =>
        new ServiceCollection()
            .AddLogging()
            .AddToystoreClient(new ToystoreHttpOptions { Nodes = [.. cluster.Nodes.Select(node => node.Http)] })
            .AddToystoreHybridCache()
            .Services.BuildServiceProvider();

    private static async Task<HttpStatusCode?> StatusAsync(HttpClient browser, int port)
    {
        try
        {
            using var answer = await browser.GetAsync(new Uri($"http://127.0.0.1:{port}/"), Cancel);
            return answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private static int VisitOf(string page) => int.Parse(page.Split(' ', ',')[1], System.Globalization.CultureInfo.InvariantCulture);
}
