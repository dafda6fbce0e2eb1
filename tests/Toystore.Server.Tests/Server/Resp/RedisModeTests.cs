using Toystore.Node;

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
}
