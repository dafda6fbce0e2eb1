using System.Text;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Plain requests for keys that another node has, whose values the node of the client learns only from its answers.</summary>
public sealed class ForeignKeysTests : IAsyncLifetime
{
    private readonly List<ToystoreNode> _nodes = [];
    private readonly FaultyStore _foreignStore = new(new MemoryStore());
    private RespServer _server = null!;
    private string[] _foreign = [];
    private string _own = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _nodes.AddRange(MemoryNodes.Of(copies: 1, new MemoryStore(), _foreignStore));
        await Task.WhenAll(_nodes.Select(node => node.StartAsync(Cancel)));
        var keys = Enumerable.Range(0, 100).Select(static number => $"k{number}").ToList();
        foreach (var key in keys)
        {
            await RedisServer.UntilAsync("the nodes have started", async () => await PutAsync(key, "0") is WriteOutcome.Done);
        }

        _own = keys.First(key => _nodes[0].Owns(key));
        _foreign = [.. keys.Where(key => !_nodes[0].Owns(key))];
        _server = new RespServer(store: _nodes[0], node: _nodes[0]);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData(10)]
    [InlineData(10_000)]
    [InlineData(300_000)]
    public async Task Replies_keep_their_order_and_show_no_later_write_whatever_the_size_of_a_value(int bytes)
    {
        var a = _foreign[0];
        var b = _foreign[1];
        var value = new string('v', bytes);
        await PutAsync(a, value);
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync($"MSET {b} b {_own} own"));
        await client.SendAsync(
            $"MGET {b} {_own} {{{b}}}none\r\nGET {a}\r\nGET {_own}\r\nMGET {_own} {a} {b}\r\nGET {b}\r\nSET {a} later\r\nGET {a}\r\n"
        );
        foreach (var expected in (string[])["[b own $-1]", value, "own", $"[own {value} b]", "b", "+OK", "later"])
        {
            Assert.Equal(expected, await client.ReplyAsync());
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_000)]
    public async Task Keys_are_counted_and_deleted_wherever_they_are(int bytes)
    {
        var a = _foreign[0];
        var b = _foreign[1];
        var none = $"{{{_foreign[0]}}}none";
        await PutAsync(a, new string('v', bytes));
        await using var client = _server.Connect();
        Assert.Equal([":1", ":0"], [await client.AskAsync($"EXISTS {none} {_own}"), await client.AskAsync($"DEL {none}")]);
        Assert.Equal(":3", await client.AskAsync($"EXISTS {b} {_own} {none} {b}"));
        Assert.Equal(":2", await client.AskAsync($"DEL {_own} {a} {none}"));
        Assert.Equal("[$-1 $-1 0]", await client.AskAsync($"MGET {_own} {a} {b}"));
    }

    [Fact]
    public async Task Large_values_are_not_kept_for_a_client_that_does_not_read()
    {
        var value = new string('v', 300_000);
        await PutAsync(_foreign[0], value);
        await PutAsync(_foreign[1], value);
        await using var client = _server.Connect(unreadBytesMax: 1000);
        await client.SendAsync($"GET {_foreign[0]}\r\nGET {_foreign[1]}\r\n");
        await client.ArrivalAsync();
        await PutAsync(_foreign[1], "read when its reply is next");
        Assert.Equal([value, "read when its reply is next"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Fact]
    public async Task A_long_pipeline_has_fewer_reads_under_way_than_a_link_to_another_node_takes()
    {
        var reads = new PeerOptions { Cluster = default, Self = default }.CallsMax;
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        _foreignStore.HoldReads();
        await client.SendAsync($"{string.Concat(Enumerable.Repeat($"GET {_foreign[0]}\r\n", reads))}SET {_own} later\r\n");
        var meanwhile = await other.AskAsync($"GET {_own}");
        _foreignStore.ReleaseReads();
        for (var count = 0; count < reads; count++)
        {
            Assert.Equal("0", await client.ReplyAsync());
        }

        Assert.Equal(("0", "+OK"), (meanwhile, await client.ReplyAsync()));
    }

    private ValueTask<WriteOutcome> PutAsync(string key, string value) =>
        _nodes[0]
            .PutAsync(key, new Value(Encoding.ASCII.GetBytes(value)), new WriteOptions { Policy = ConflictPolicy.LastWriteWins }, Cancel);
}
