using System.Text.Json.Nodes;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Console;

/// <summary>One hot key, one huge list and one slow script among 100,000 keys. Their names look like HTML and terminal markup.</summary>
public sealed class InsightTests : RealProcessTests
{
    private const int Keys = 100_000;
    private const string Hot = "hot:<img src=x onerror=alert(1)>[red]";
    private const string Huge =
        "<b>log:</b>[/]-with-a-name-that-is-far-too-long-for-one-line-on-a-phone-0123456789012345678901234567890123456789";
    private const string Slow = "report:<script>alert(2)</script>";
    private const string Script = "local n = 0 for i = 1, 3e6 do n = n + i % 7 end return 1";

    [Fact]
    [FullCheck]
    public async Task The_slowest_hottest_and_biggest_keys_top_their_reports_in_the_CLI_HTTP_and_the_console()
    {
        var cluster = NewCluster(new ClusterShape(3) { Durability = "os" });
        await cluster.StartAsync(Cancel);
        await PlantAsync(cluster);
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(Hot, (string?)(await GetAsync(node, "hot"))["keys"]![0]!["key"]);
            var slow = (await GetAsync(node, "slow"))["commands"]!.AsArray();
            Assert.Equal($"eval {Slow} <i>reports", $"{slow[0]!["command"]} {slow[0]!["key"]} {slow[0]!["client"]!["name"]}");

            // The script was sent to all three nodes, and two of them do not lead.
            Assert.Equal(3, slow.Count(static each => (string?)each!["key"] == Slow && (double)each["spent"]!["run"]! > 0));
            var durations = slow.Select(static each => (double)each!["seconds"]!).ToList();
            Assert.Equal(durations.OrderDescending(), durations);
        }

        foreach (var (verb, key) in new[] { ("hot", Hot), ("slow", Slow), ("big", Huge) })
        {
            Assert.Contains(key, (await cluster[2].RunAsync(verb, "--limit", "1")).Expect(0).Output, StringComparison.Ordinal);
        }

        // Each node scans once: n2 for the CLI, n3 here, and n1 for the console.
        var big = await GetAsync(cluster[3], "big");
        Assert.Equal($"{Keys + 2} {Huge} list", $"{big["keys"]} {big["largest"]![0]!["key"]} {big["largest"]![0]!["type"]}");
        await CheckConsoleAsync(cluster);
    }

    private static async Task CheckConsoleAsync(RealCluster cluster)
    {
        await using var browser = await Browser.StartAsync();
        await ReadHotKeyAsync(cluster[3]); // samples expire
        var visit = await browser.OpenAsync(cluster[1], "insight");
        await visit.PressAsync("Scan");
        await visit.SeesAsync("Done: 100,002 keys");
        foreach (var (table, key) in new[] { ("Slowest commands", Slow), ("Busiest keys", Hot), ("Largest keys", Huge) })
        {
            Assert.Equal(key, await visit.Page.Locator($"table[aria-label='{table}'] a").First.TextContentAsync());
        }

        Assert.Equal(0, await visit.Page.Locator(".insight :is(img, script, b, i)").CountAsync());
        await visit.Page.SetViewportSizeAsync(1280, 2600);
        await visit.TakePictureAsync("insight");
        await visit.FitsATelephoneAsync("insight");

        await cluster[3].KillAsync();
        await visit.PressAsync("<b>log:");
        await visit.SeesAsync("Done: 1 key,");
        await visit.SeesAsync("n3 did not answer.");
        Assert.Empty(visit.Complaints);
    }

    private static async Task PlantAsync(RealCluster cluster)
    {
        using var first = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        Pipeline(first, Keys, static number => ["SET", $"user:{number}", "v"]);
        Pipeline(first, 10, static _ => ["RPUSH", Huge, .. Enumerable.Repeat(new string('x', 100), 1000)]);
        Assert.Equal("+OK\r\n", first.Ask("SET", Hot, "v"));
        (await cluster[1].RunAsync("hints", "wait")).Expect(0);
        await ReadHotKeyAsync(cluster[2]);
        foreach (var node in cluster.Nodes)
        {
            // On a busy machine, any of the requests above may have been slower than the script.
            using var client = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
            client.Ask("CLIENT", "SETNAME", "<i>reports");
            client.Ask("SLOWLOG", "RESET");
            Assert.Equal(":1\r\n", client.Ask("EVAL", Script, "1", Slow));
        }
    }

    private static async Task ReadHotKeyAsync(RealNode node)
    {
        using var client = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        Pipeline(client, 10_000, static number => ["GET", number % 4 == 0 ? Hot : $"user:{number}"]);
        client.Ask("SLOWLOG", "RESET");
    }

    private static void Pipeline(RawRedis client, int count, Func<int, string[]> request)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(500))
        {
            client.Send(string.Concat(numbers.Select(number => RawRedis.Request(request(number)))));
            Assert.All(numbers, _ => Assert.DoesNotMatch("^-", client.Reply()));
        }
    }

    private static async Task<JsonNode> GetAsync(RealNode node, string report)
    {
        using var http = new HttpClient();
        return JsonNode.Parse(await http.GetStringAsync(new Uri(node.Http, $"/v1/cluster/{report}"), Cancel))!;
    }
}
