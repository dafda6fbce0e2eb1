using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>The Redis clients of a node that leaves its cluster.</summary>
public sealed class LeavingNodeTests : IAsyncLifetime
{
    private const int Pairs = 8; // of lists in different slots

    private readonly List<ToystoreNode> _nodes = MemoryNodes.Of(copies: 1, new MemoryStore(), new MemoryStore());
    private RespServer _staying = null!;
    private RespServer _leaving = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.StartAsync(Cancel)));
        await RedisServer.UntilAsync("the nodes have started", () => Task.FromResult(_nodes.TrueForAll(static node => !node.IsStarting)));
        _staying = new RespServer(store: _nodes[0], node: _nodes[0], time: TimeProvider.System);
        _leaving = new RespServer(store: _nodes[1], node: _nodes[1], time: TimeProvider.System);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    // One test, since a leave takes seconds.
    [Fact]
    public async Task Items_that_move_through_the_node_are_there_once_its_listeners_are_disconnected_and_other_clients_are_told_why()
    {
        await using var other = _staying.Connect();
        await using var listener = _leaving.Connect();
        await listener.AskAsync("SUBSCRIBE news");
        var moving = new List<Task>();
        for (var pair = 0; pair < Pairs; pair++)
        {
            var from = $"a{pair}";
            var to = $"b{pair}";
            var renames = pair % 2 == 0;
            await RedisServer.UntilAsync("the list is there", async () => await other.AskAsync($"RPUSH {from} item") == ":1");
            moving.Add(Task.Run(() => MoveUntilGoneAsync(from, to, renames), Cancel));
        }

        await _nodes[0].ChangeAsync(new ChangeOrder([new ClusterChange("leave", "n2")]), Cancel);
        await RedisServer.UntilAsync("the node has stood down", () => Task.FromResult(_nodes[1] is { IsGone: true, Publisher: null }));
        await Task.WhenAll(moving);
        for (var pair = 0; pair < Pairs; pair++)
        {
            string[] lengths = [await other.AskAsync($"LLEN a{pair}"), await other.AskAsync($"LLEN b{pair}")];
            Assert.Equal([":0", ":1"], lengths.Order(StringComparer.Ordinal));
        }

        Assert.Equal("", await listener.ReplyAsync());
        await using var client = _leaving.Connect();
        _leaving.Cluster.Ring = _leaving.Cluster.Ring with { Members = [] };
        string[] requests = ["SUBSCRIBE news", "PUBLISH news 1", "PUBSUB NUMPAT", "SCAN 0", "DBSIZE", "BLPOP list 0", "CLUSTER SLOTS"];
        foreach (var request in requests)
        {
            Assert.StartsWith("-TRYAGAIN n2 has left the cluster", await client.AskAsync(request), StringComparison.Ordinal);
        }
    }

    private async Task MoveUntilGoneAsync(string from, string to, bool renames)
    {
        await using var client = _leaving.Connect();
        for (; !_nodes[1].IsGone; (from, to) = (to, from))
        {
            if ((await client.AskAsync(renames ? $"RENAME {from} {to}" : $"LMOVE {from} {to} LEFT RIGHT")).StartsWith('-'))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Cancel);
            }
        }
    }
}
