using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Scripts that one connection sends without waiting for replies, as a job queue's concurrent workers do.</summary>
public sealed class PipelinedScriptTests
{
    private const int Scripts = 20;

    [Theory]
    [InlineData("{q}id", "{q}wait")]
    [InlineData("id", "wait")]
    public async Task Scripts_for_the_same_keys_share_their_writes_and_keep_their_order(string counter, string list)
    {
        var store = new FaultyStore(new MemoryStore());
        await using var node = await MemoryNodes.StartAloneAsync(store, "n");
        var server = new RespServer(store: node, node: node, time: TimeProvider.System);
        await using var client = server.Connect();
        await using var observer = server.Connect();
        var script = $"EVAL \"return redis.call('rpush', KEYS[2], redis.call('incr', KEYS[1]))\" 2 {counter} {list}\r\n";
        var writes = 0;
        store.WhenAsked = _ => Interlocked.Increment(ref writes);

        store.HoldWrites();
        await client.SendAsync(string.Concat(Enumerable.Repeat(script, Scripts)) + "ECHO taken\r\n");
        await RedisServer.UntilAsync("all scripts have begun", async () =>
            (await observer.AskAsync("CLIENT LIST")).Contains("cmd=echo", StringComparison.Ordinal)
        );
        await client.SendAsync($"LLEN {list}\r\nGET {counter}\r\n");
        store.ReleaseWrites();

        string[] replies = [.. Enumerable.Range(1, Scripts).Select(static length => $":{length}"), "taken", $":{Scripts}", $"{Scripts}"];
        foreach (var reply in replies)
        {
            Assert.Equal(reply, await client.ReplyAsync());
        }

        Assert.InRange(writes, 1, Scripts / 4);
    }

    [Fact]
    public async Task A_script_that_also_names_an_empty_key_does_not_overtake_scripts_across_slots()
    {
        const string Increment = "EVAL \"return redis.call('incr', KEYS[1])\" 2 a";
        await using var node = await MemoryNodes.StartAloneAsync(new MemoryStore(), "n");
        await using var client = new RespServer(store: node, node: node, time: TimeProvider.System).Connect();
        await client.SendAsync(string.Concat(Enumerable.Repeat($"{Increment} b\r\n", Scripts)) + $"{Increment} \"\"\r\n");
        for (var count = 1; count <= Scripts + 1; count++)
        {
            Assert.Equal($":{count}", await client.ReplyAsync());
        }
    }
}
