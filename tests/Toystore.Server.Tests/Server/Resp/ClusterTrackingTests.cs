using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Client-side caching at one of three nodes, while a client of another node writes the same keys at the same time.</summary>
public sealed class ClusterTrackingTests : IAsyncLifetime
{
    private const int Rounds = 200;

    private readonly List<ToystoreNode> _nodes = MemoryNodes.Of(copies: 2, new MemoryStore(), new MemoryStore(), new MemoryStore());
    private RespClient _cache = null!;
    private RespClient _other = null!;

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_nodes.Select(static node => node.StartAsync(TestContext.Current.CancellationToken)));
        _cache = new RespServer(store: _nodes[0], node: _nodes[0], time: TimeProvider.System).Connect();
        _other = new RespServer(store: _nodes[1], node: _nodes[1], time: TimeProvider.System).Connect();
        for (var key = 0; key < 40; key++)
        {
            var client = key % 2 == 0 ? _cache : _other;
            var request = $"INCR started{key}";
            await RedisServer.UntilAsync("the nodes reach each other", async () => (await client.AskAsync(request)).StartsWith(':'));
        }

        // A node that started late still refills its slots, and each that it finishes makes tracking clients drop their keys.
        await RedisServer.UntilAsync("all nodes know their slots", async () =>
            (await _nodes[0].StatusAsync(TestContext.Current.CancellationToken)).Members.All(static member =>
                member.Node is { SlotsUnknown: 0 }
            )
        );
        await _cache.AskAsync("HELLO 3");
    }

    public async ValueTask DisposeAsync()
    {
        await _cache.DisposeAsync();
        await _other.DisposeAsync();
        await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));
    }

    [Theory]
    [InlineData("ON NOLOOP", "HSET")]
    [InlineData("ON NOLOOP", "HINCRBY")]
    [InlineData("ON BCAST NOLOOP", "HSET")]
    public async Task Noloop_never_hides_another_clients_write_behind_the_clients_own(string options, string write)
    {
        await _cache.AskAsync($"CLIENT TRACKING {options}");
        for (var round = 0; round < Rounds; round++)
        {
            await _cache.AskAsync($"HGETALL h{round}");
            Assert.Equal((":1", ""), await RaceAsync($"{write} h{round} first 1", "PING", round));
            var (_, pushes) = await RaceAsync($"{write} h{round} mine 1", $"{write} h{round} theirs 1", round);
            Assert.Contains($"[h{round}]", pushes, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("EVAL_RO \"return redis.call('get', ARGV[1])\" 0")]
    public async Task A_read_that_misses_a_concurrent_write_is_invalidated_after_its_reply(string read)
    {
        await _cache.AskAsync("CLIENT TRACKING ON");
        for (var round = 0; round < Rounds; round++)
        {
            var writing = _other.AskAsync($"SET k{round} new");
            var value = await _cache.AskAsync($"{read} k{round}");
            Assert.Equal("+OK", await writing);
            await _nodes[0].Feed!.CatchUpAsync();
            var pushes = await TrackingTests.PushesAsync(_cache);
            Assert.True(value == "new" || (value == "_" && pushes == $"[invalidate [k{round}]]"), $"{value} was followed by '{pushes}'");
        }
    }

    // Returns the reply to the cache's request, and all pushes. The other request is delayed by a few reads, to meet each stage of it.
    private async Task<(string Reply, string Pushes)> RaceAsync(string own, string other, int round)
    {
        var asking = _cache.AskAsync(own);
        for (var reads = round % 5; reads > 0; reads--)
        {
            await _other.AskAsync("GET started0");
        }

        await _other.AskAsync(other);
        var reply = await asking;
        var pushes = "";
        while (reply.StartsWith("[invalidate", StringComparison.Ordinal))
        {
            pushes += reply;
            reply = await _cache.ReplyAsync();
        }

        await _nodes[0].Feed!.CatchUpAsync();
        return (reply, pushes + await TrackingTests.PushesAsync(_cache));
    }
}
