using System.Globalization;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Operations that follow each other on a connection, and so share lists.</summary>
public sealed class PipelinedOperationTests : IAsyncLifetime
{
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    public async ValueTask InitializeAsync()
    {
        _node = await MemoryNodes.StartAloneAsync(new MemoryStore(), "started");
        _server = new RespServer(store: _node, node: _node, time: TimeProvider.System);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Each_client_gets_its_own_replies_in_order_whatever_comes_between_the_operations() =>
        await Task.WhenAll(
            Enumerable
                .Range(1, 8)
                .Select(async step =>
                {
                    await using var client = _server.Connect();
                    var talk = Enumerable.Range(1, 700).SelectMany(count => ExchangesOf(step, count)).ToList();
                    var sending = client.SendAsync(string.Concat(talk.Select(static each => each.Request + "\r\n")));
                    foreach (var (_, reply) in talk)
                    {
                        Assert.StartsWith(reply, await client.ReplyAsync(), StringComparison.Ordinal);
                    }

                    await sending;
                })
        );

    [Fact]
    public async Task The_operations_of_a_client_that_reads_nothing_stop_after_one_batch()
    {
        const int Operations = 600;
        await using var other = _server.Connect();
        await using var client = _server.Connect(unreadBytesMax: 1000);
        await other.AskAsync("EVAL \"redis.call('hset', KEYS[1], 'text', string.rep('x', 40000))\" 1 {a}hash");
        await client.SendAsync(string.Concat(Enumerable.Repeat("HINCRBY {a}hash runs 1\r\nHGETALL {a}hash\r\n", Operations)));
        await RedisServer.UntilAsync("a batch has run", async () => await RunsAsync() >= 128);
        for (var look = 0; look < 100; look++)
        {
            Assert.InRange(await RunsAsync(), 128, 140);
        }

        for (var run = 1; run <= Operations; run++)
        {
            Assert.Equal($":{run}", await client.ReplyAsync());
            await client.ReplyAsync();
        }

        async Task<int> RunsAsync() => int.Parse((await other.AskAsync("HINCRBY {a}hash runs 0"))[1..], CultureInfo.InvariantCulture);
    }

    private static IEnumerable<(string Request, string Reply)> ExchangesOf(int step, int count)
    {
        yield return ($"INCRBY counter{step} {step}", $":{step * count}");
        if (count % 50 == 0)
        {
            yield return ("PING", "+PONG");
            yield return ($"GET counter{step}", $"{step * count}");
        }

        if (count % 7 == 0)
        {
            yield return ($"EVALSHA {new string('0', 40)} 1 counter{step}", "-NOSCRIPT");
            yield return ($"EVAL \"return {count}\" 0", $":{count}");
            yield return ($"LPUSH counter{step} item", "-WRONGTYPE");
        }
    }
}
