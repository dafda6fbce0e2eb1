using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node;
using Toystore.Node.Collections;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Commands for any type of key, at a node that owns none of them, while one owner and too few voters are left.</summary>
public sealed class UnreadKeysTests : IAsyncLifetime
{
    private readonly List<ToystoreNode> _nodes = [];
    private readonly MemoryStore _survivor = new();
    private RespServer _server = null!;
    private string _tag = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _nodes.AddRange(MemoryNodes.Of(copies: 2, new MemoryStore(), _survivor, new MemoryStore(), new MemoryStore(), new MemoryStore()));
        await Task.WhenAll(_nodes.Select(node => node.StartAsync(Cancel)));
        _server = new RespServer(store: _nodes[0], node: _nodes[0], time: TimeProvider.System);
        await using var client = _server.Connect();
        await RedisServer.UntilAsync("the nodes have started", async () => await client.AskAsync("SET first 1") == "+OK");
        _tag = Enumerable.Range(0, 100).Select(static number => $"{{{number}}}").First(IsOnlyAtSurvivor);
        Assert.Equal((":1", ":1"), (await client.AskAsync($"HINCRBY {_tag}hash field 1"), await client.AskAsync($"INCR {_tag}string")));
        await RedisServer.UntilAsync("the owner has the keys", async () =>
            (await _survivor.GetAsync(StoreKey.Data($"{_tag}string"), Cancel)).Status == StoreReadStatus.Found
        );
        await Task.WhenAll(_nodes[2..].Select(static node => node.DisposeAsync().AsTask()));
        _nodes.RemoveRange(2, 3);
        await RedisServer.UntilAsync("reads fail", async () =>
            (await client.AskAsync($"GET {_tag}string")).StartsWith("-CLUSTERDOWN", StringComparison.Ordinal)
        );
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData("DEL")]
    [InlineData("UNLINK")]
    public async Task A_delete_removes_the_elements_of_a_collection_and_ends_a_string(string command)
    {
        await using var client = _server.Connect();
        Assert.Equal(":1", await client.AskAsync($"HSET {_tag}hash large {new string('x', 3000)}")); // too large to be packed
        var field = new ElementRecords($"{_tag}hash").KeyOf(Element.Of("large"u8, default));
        Assert.Equal(ValueKind.Element, (await LastWriteAsync(field)).Kind);
        Assert.Equal(":2", await client.AskAsync($"{command} {_tag}hash {_tag}string"));
        Assert.Equal(ValueKind.Tombstone, (await LastWriteAsync(field)).Kind);
        Assert.Equal(ValueKind.Tombstone, (await LastWriteAsync($"{_tag}string")).Kind);
    }

    [Fact]
    public async Task The_expiry_of_a_collection_is_changed_and_that_of_any_other_key_is_not()
    {
        await using var client = _server.Connect();
        Assert.Equal(":1", await client.AskAsync($"PEXPIREAT {_tag}hash 4102444800000"));
        Assert.Equal(new UnixTime(4102444800000), (await LastWriteAsync($"{_tag}hash")).ExpiresAt);
        Assert.Equal(":1", await client.AskAsync($"PERSIST {_tag}hash"));
        Assert.StartsWith("-CLUSTERDOWN", await client.AskAsync($"EXPIRE {_tag}string 100"), StringComparison.Ordinal);
        Assert.StartsWith("-CLUSTERDOWN", await client.AskAsync($"EXPIRE {_tag}none 100"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_connection_with_quorums_of_its_own_changes_no_expiry_that_it_cannot_read()
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("TOY.CONSISTENCY 2 2"));
        Assert.StartsWith("-CLUSTERDOWN", await client.AskAsync($"EXPIRE {_tag}hash 100"), StringComparison.Ordinal);
    }

    private bool IsOnlyAtSurvivor(string tag) => _nodes[1].Owns(tag) && !_nodes[0].Owns(tag);

    // Returns the last write of a record at the owner that is left.
    private async Task<Sibling> LastWriteAsync(Key key)
    {
        var place = StoreKey.Data(key);
        Assert.True(RecordFormat.TryDecode(place, (await _survivor.GetAsync(place, Cancel)).Bytes, out var container, out _));
        return container.LastWrite!;
    }
}
