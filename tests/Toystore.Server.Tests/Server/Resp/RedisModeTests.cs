using Toystore.Node;
using Toystore.Storage;

namespace Toystore.Tests.Server.Resp;

public sealed class RedisModeTests
{
    [Theory]
    [InlineData(RedisMode.Cluster, "cluster", 1, "[[:0 :16383", "-ERR")]
    [InlineData(RedisMode.Standalone, "standalone", 1, "[[:0 :16383", "+OK")]
    [InlineData(RedisMode.Single, "standalone", 0, "-ERR This instance has cluster support disabled", "+OK")]
    public async Task The_mode_decides_what_clients_detect(RedisMode mode, string name, int isCluster, string slots, string selected)
    {
        await using var client = new RespServer(mode: mode).Connect();
        Assert.Matches($"(?s)redis_mode:{name}\r.*cluster_enabled:{isCluster}", await client.AskAsync("INFO server cluster"));
        Assert.StartsWith(slots, await client.AskAsync("CLUSTER SLOTS"), StringComparison.Ordinal);
        Assert.StartsWith(selected, await client.AskAsync("SELECT 1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_learns_another_mode_from_its_cluster_disconnects_the_clients_that_came_before()
    {
        var cancel = TestContext.Current.CancellationToken;
        var members = Enumerable
            .Range(1, 3)
            .Select(static i => new MemberOptions { Id = $"n{i}", Peer = BrokenNode.Nobody().Authority })
            .ToList();
        await using var late = MemoryNodes.NodeOf(members[2], members, copies: 1, new MemoryStore());
        await late.StartAsync(cancel);
        var server = new RespServer(store: late, node: late, mode: null);
        await using var early = server.Connect();
        Assert.StartsWith("+OK", await early.AskAsync("SELECT 1"), StringComparison.Ordinal);

        await using var first = MemoryNodes.NodeOf(members[0], members, copies: 1, new MemoryStore(), static options =>
            options.RedisMode = RedisMode.Cluster
        );
        await first.StartAsync(cancel);
        await early.Served.WaitAsync(TimeSpan.FromMinutes(1), cancel);
        await using var next = server.Connect();
        Assert.StartsWith("-ERR", await next.AskAsync("SELECT 1"), StringComparison.Ordinal);
    }
}
