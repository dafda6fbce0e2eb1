using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Figures of <c>INFO</c> that programs compare with other replies.</summary>
public sealed class InfoAgreementTests
{
    [Fact]
    public async Task A_node_that_does_not_sync_has_a_log_and_counts_no_synced_copy()
    {
        await using var node = await MemoryNodes.StartAloneAsync(new MemoryStore(), "n", static options =>
            options.Durability = WriteDurability.Os
        );
        await using var client = new RespServer(store: node, node: node, time: TimeProvider.System).Connect();
        Assert.Contains("aof_enabled:1", await client.AskAsync("INFO persistence"), StringComparison.Ordinal);
        Assert.Equal("[:0 :0]", await client.AskAsync("WAITAOF 1 0 1000"));
    }

    [Fact]
    public async Task An_empty_cache_uses_none_of_its_maxmemory()
    {
        await using var node = await MemoryNodes.StartAloneAsync(new MemoryStore(), "n");
        await using var client = new RespServer(store: node, node: node, time: TimeProvider.System).Connect();
        Assert.DoesNotContain("used_memory:0", await client.AskAsync("INFO memory"), StringComparison.Ordinal);

        await node.ChangeAsync(new([new("cache") { Prefix = "cache:", BytesMax = 64 << 10 }]), TestContext.Current.CancellationToken);
        await RedisServer.UntilAsync("the cache is marked", () => Task.FromResult(node.Caches?.Now is not null));
        Assert.Matches(@"(?s)used_memory:0\r.*used_memory_heap:[1-9].*maxmemory:65536\r", await client.AskAsync("INFO memory"));
    }
}
