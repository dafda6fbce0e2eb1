using Toystore.Tests.Server.Resp;

namespace Toystore.Tests.Server.Access;

/// <summary>Client-side caching by a user with a key pattern.</summary>
public sealed class TrackingRightsTests
{
    [Theory]
    [InlineData("GET")]
    [InlineData("TOY.CONSISTENCY 1 1 GET")]
    [InlineData("EVAL \"return redis.call('get', ARGV[1])\" 0")]
    public async Task A_refused_read_is_not_tracked(string read)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("ann", "~mine:* +@all");
        await server.SetAsync("bob", "~* +@all");
        await using var client = await server.ConnectAsync("ann");
        await using var writer = await server.ConnectAsync("bob");
        await client.AskAsync("HELLO 3");
        await client.AskAsync("CLIENT TRACKING ON");
        Assert.StartsWith("-", await client.AskAsync($"{read} secret"), StringComparison.Ordinal);
        Assert.Equal("_", await client.AskAsync($"{read} mine:1"));
        await writer.AskAsync("MSET secret 1 mine:1 1");
        Assert.Equal("[invalidate [mine:1]]", await TrackingTests.PushesAsync(client));
    }
}
