using System.Globalization;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd;

/// <summary>A marked cache, as its operator sees it.</summary>
public sealed partial class EvictingCacheTests : RealProcessTests
{
    [Fact]
    public async Task An_overfilled_cache_shows_its_limit_and_evictions_until_it_is_unmarked()
    {
        var cluster = NewCluster(new ClusterShape(1) { N = 1, Durability = "os" });
        await cluster.StartAsync(Cancel);
        var node = $"127.0.0.1:{cluster[1].HttpPort}";
        using var client = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        Assert.Equal("+OK\r\n", client.Ask(["SET", "order", "1"]));
        (await ToystoreAsync("cluster", "cache", "set", "--prefix", "page:", "1KiB", "--node", node)).Expect(1);
        (await ToystoreAsync("cluster", "cache", "set", "--prefix", "page:", "64KiB", "--node", node)).Expect(0);

        for (var page = 0; EvictedKeys(client) < 100; page++)
        {
            Assert.InRange(page, 0, 100_000);
            Assert.Equal("+OK\r\n", client.Ask(["SET", $"page:{page}", new string('x', 1000)]));
        }

        Assert.Equal("$1\r\n1\r\n", client.Ask(["GET", "order"]));
        Assert.Matches(@"page:.*64(\.0)? KiB\W+[1-9]", (await ToystoreAsync("status", "--node", node)).Output);
        Assert.Contains("page:", (await ToystoreAsync("cluster", "cache", "list", "--node", node)).Output, StringComparison.Ordinal);
        using var http = new HttpClient();
        Assert.Matches(@"toystore_eviction_keys_total\{.*\} [1-9]", await http.GetStringAsync(new Uri($"http://{node}/metrics"), Cancel));

        await using var browser = await Console.Browser.StartAsync();
        var visit = await browser.OpenAsync(new Uri($"http://{node}"), "");
        await visit.SeesAsync("page:");

        (await ToystoreAsync("cluster", "cache", "remove", "--prefix", "page:", "--node", node)).Expect(0);
        Assert.DoesNotContain("page:", (await ToystoreAsync("cluster", "cache", "list", "--node", node)).Output, StringComparison.Ordinal);
    }

    private static int EvictedKeys(RawRedis client) =>
        int.Parse(EvictedField().Match(client.Ask(["INFO", "stats"])).Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"evicted_keys:(\d+)")]
    private static partial Regex EvictedField();
}
