using StackExchange.Redis;

namespace Toystore.EndToEnd.Redis;

/// <summary>The reply of <c>COMMAND</c>, by which cluster clients route requests, beside that of a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed class CommandTableTests : RealProcessTests
{
    // These have the flags and the key position of their subcommands (docs/redis.md).
    private static readonly string[] Parents = ["memory", "object", "xgroup", "xinfo"];

    [Fact]
    public async Task Arities_flags_key_positions_and_categories_are_those_of_redis()
    {
        var cluster = await SharedClusterAsync(1);
        var theirs = await TableAsync(await StartRedisAsync());
        var ours = await TableAsync(cluster[1].RedisPort);
        var shared = ours.Keys.Intersect(theirs.Keys).Except(Parents).ToList();
        Assert.InRange(shared.Count, 200, 270);
        Assert.All(shared, name => Assert.Equal(theirs[name], ours[name]));
    }

    private static async Task<Dictionary<string, string>> TableAsync(int port)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},allowAdmin=true,asyncTimeout=60000");
        var all = (RedisResult[])(await redis.GetServers()[0].ExecuteAsync("COMMAND"))!;
        return all.ToDictionary(
            static entry => (string)entry[0]!,
            static entry => $"{entry[0]} {entry[1]} [{Sorted(entry[2])}] {entry[3]} {entry[4]} {entry[5]} [{Sorted(entry[6])}]"
        );

        static string Sorted(RedisResult words) => string.Join(' ', ((string[])words!).Order(StringComparer.Ordinal));
    }
}
