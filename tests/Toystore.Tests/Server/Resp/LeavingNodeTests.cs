using System.Globalization;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>The Redis clients of a node that leaves its cluster.</summary>
public sealed class LeavingNodeTests : IAsyncLifetime
{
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

    [Theory]
    [InlineData("LMOVE", " LEFT RIGHT")]
    [InlineData("RENAME", "")]
    public async Task Items_that_move_between_slots_through_the_node_are_there_once_when_it_has_left(string command, string ends)
    {
        await using var other = _staying.Connect();
        var lists = Enumerable.Range(0, 6).Select(static number => (From: $"a{number}", To: $"b{number}")).ToList();
        foreach (var (from, _) in lists)
        {
            await RedisServer.UntilAsync("the list is there", async () => await other.AskAsync($"RPUSH {from} item") == ":1");
        }

        var moving = lists.ConvertAll(pair => Task.Run(() => MoveAsync(pair.From, pair.To), Cancel));
        await LeaveAsync();
        await Task.WhenAll(moving);
        foreach (var (from, to) in lists)
        {
            Assert.Equal(1, await LengthAsync(from) + await LengthAsync(to));
        }

        async Task MoveAsync(string from, string to)
        {
            await using var client = _leaving.Connect();
            for (; !_nodes[1].IsGone; (from, to) = (to, from))
            {
                if ((await client.AskAsync($"{command} {from} {to}{ends}")).StartsWith('-'))
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(1), TimeProvider.System, Cancel);
                }
            }
        }

        async Task<int> LengthAsync(string list) => int.Parse((await other.AskAsync($"LLEN {list}"))[1..], CultureInfo.InvariantCulture);
    }

    [Fact]
    public async Task Listeners_are_disconnected_and_other_clients_are_told_why_nothing_works()
    {
        await using var listener = _leaving.Connect();
        await using var client = _leaving.Connect();
        await listener.AskAsync("SUBSCRIBE news");
        await LeaveAsync();
        Assert.Equal("", await listener.ReplyAsync());
        await RedisServer.UntilAsync("the node has stood down", () => Task.FromResult(_nodes[1].Publisher is null));
        foreach (var request in (string[])["SUBSCRIBE news", "PUBLISH news 1", "PUBSUB NUMPAT", "SCAN 0", "DBSIZE", "BLPOP list 0"])
        {
            Assert.StartsWith("-CLUSTERDOWN n2 has left the cluster", await client.AskAsync(request), StringComparison.Ordinal);
        }
    }

    private async Task LeaveAsync()
    {
        await _nodes[0].ChangeAsync(new ChangeOrder([new ClusterChange("leave", "n2")]), Cancel);
        await RedisServer.UntilAsync("the node has left", () => Task.FromResult(_nodes[1].IsGone));
    }
}
