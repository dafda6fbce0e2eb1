using Toystore.Cli;
using Toystore.Node;

namespace Toystore.Tests.Server.Resp;

/// <summary>A marked cache, as the Redis clients of an embedded node see it.</summary>
public sealed class EvictionTests : SingleNodeTests
{
    private protected override RedisMode Mode => RedisMode.Standalone;

    [Theory]
    [InlineData("SUBSCRIBE __keyevent@1__:evicted", "[message __keyevent@1__:evicted big]")]
    [InlineData("CLIENT TRACKING ON; STRLEN big", "[invalidate [big]]")]
    public async Task An_eviction_is_announced(string requests, string message)
    {
        await using var client = Server.Connect();
        await AskAsync(client, $"HELLO 3; SELECT 1; SETRANGE big 100000 x; {requests}");
        await MarkAsync();
        Assert.Equal(message, await client.ReplyAsync());
    }

    [Fact]
    public async Task A_pipeline_that_waits_for_evictions_keeps_its_order()
    {
        await MarkAsync();
        await using var client = Server.Connect();
        await client.SendAsync(
            string.Concat(
                Enumerable.Range(0, 200).Select(static key => $"SELECT 1\r\nSET k{key} {new string('v', 1000)}\r\nSELECT 0\r\nINCR n\r\n")
            )
        );
        for (var reply = 1; reply <= 800; reply++)
        {
            Assert.Equal(reply % 4 == 0 ? $":{reply / 4}" : "+OK", await client.ReplyAsync());
        }

        Assert.NotEqual(0, Node.Caches!.Now!.All[0].Gate.Waits);
    }

    [Fact]
    public async Task Only_the_database_of_a_cache_reports_a_maxmemory()
    {
        await MarkAsync();
        await using var client = Server.Connect();
        Assert.Contains(
            "maxmemory:0\r\nmaxmemory_policy:noeviction\r\ncache0:db=1,prefix=,used=0,max=65536,",
            await client.AskAsync("INFO memory"),
            StringComparison.Ordinal
        );
        Assert.Equal(
            "+OK; [maxmemory 65536 maxmemory-policy allkeys-lru]; +OK",
            await AskAsync(client, "SELECT 1; CONFIG GET maxmemory*; CONFIG SET maxmemory 64kb")
        );
        Assert.Contains("toystore cluster cache set", await client.AskAsync("CONFIG SET maxmemory 0mb"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("65536", 65536L)]
    [InlineData("1.5GiB", 3L << 29)]
    [InlineData("512 mb", 512L << 20)]
    [InlineData("2g", 2_000_000_000L)]
    [InlineData("512M", 512_000_000L)]
    [InlineData("2Gi", 2L << 30)]
    [InlineData("100KB", 100L << 10)]
    [InlineData("2bb", null)]
    [InlineData("-1MiB", null)]
    [InlineData("2 lots", null)]
    public void A_size_has_the_units_of_Redis_and_Kubernetes(string text, long? bytes) => Assert.Equal(bytes, Sizes.ParseBytes(text));

    private async Task MarkAsync()
    {
        var report = await Node.ChangeAsync(new([new("cache") { Database = 1, BytesMax = 64 << 10 }]), Cancel);
        Assert.True(report.Done, report.Summary);
        while (Node.Caches?.Now is null)
        {
            await Task.Delay(10, Cancel);
        }
    }
}
