using System.Globalization;
using System.Text.RegularExpressions;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Caching;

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

    [Fact]
    public async Task A_small_refresh_keeps_the_expiry_only_inside_a_cache_and_is_no_miss()
    {
        var cluster = NewCluster(new ClusterShape(3) { Durability = "os" });
        await cluster.StartAsync(Cancel);
        var node = $"127.0.0.1:{cluster[1].HttpPort}";
        (await ToystoreAsync("cluster", "cache", "set", "--prefix", "page:", "1MiB", "--node", node)).Expect(0);
        using var client = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        await Polling.UntilAsync("a refresh in the cache is skipped", () => KeepsExpiry("page:1", seconds: 100_500), Cancel);
        Assert.False(KeepsExpiry("page:2", seconds: 102_000));
        Assert.False(KeepsExpiry("order:1", seconds: 100_500));
        Assert.Equal(":0\r\n", client.Ask(["EXPIRE", "page:missing", "100"]));
        Assert.Contains("keyspace_misses:0\r\n", client.Ask(["INFO", "stats"]), StringComparison.Ordinal);

        bool KeepsExpiry(string key, int seconds)
        {
            client.Ask(["HSET", key, "data", "value"]);
            client.Ask(["PERSIST", key]);
            client.Ask(["EXPIRE", key, "100000"]);
            var before = client.Ask(["PEXPIRETIME", key]);
            Assert.Equal(":1\r\n", client.Ask(["EXPIRE", key, $"{seconds}"]));
            return client.Ask(["PEXPIRETIME", key]) == before;
        }
    }

    private static int EvictedKeys(RawRedis client) =>
        int.Parse(EvictedField().Match(client.Ask(["INFO", "stats"])).Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"evicted_keys:(\d+)")]
    private static partial Regex EvictedField();
}
