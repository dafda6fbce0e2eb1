using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Sorted sets, places, <c>SORT</c>, bits and HyperLogLogs on three nodes, next to a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed class RedisSortedSetTests : RealProcessTests
{
    [Fact]
    public async Task Replies_for_sorted_sets_places_and_SORT_are_those_of_redis()
    {
        var (cluster, redis) = await StartBothAsync();

        await CompareAsync(cluster, redis, 1200, (random, tag) => new SortedSetRequests(random, $"{tag}z:"));
        await CompareAsync(cluster, redis, 500, (random, tag) => new GeoRequests(random, $"{tag}geo:"));
        await CompareAsync(cluster, redis, 400, (random, tag) => new SortRequests(random, $"{tag}sort:"));
    }

    [Fact]
    public async Task Replies_for_bits_and_HyperLogLogs_are_those_of_redis()
    {
        var (cluster, redis) = await StartBothAsync();

        await CompareAsync(cluster, redis, 800, (random, tag) => new BitRequests(random, $"{tag}bits:"));
        await CompareAsync(cluster, redis, 250, (random, tag) => new HyperLogLogRequests(random, $"{tag}count:"));
    }

    private async Task<(RealCluster Cluster, int Redis)> StartBothAsync()
    {
        var redis = await StartRedisAsync();
        using var connection = await RawRedis.ConnectAsync(redis, Cancel);
        connection.Ask("CONFIG", "SET", "hz", "500"); // how often Redis looks at the timeouts of blocked clients
        return (await SharedClusterAsync(3), redis);
    }

    // The keys are in one slot with RESP2, and in several with RESP3.
    private static async Task CompareAsync(RealCluster cluster, int redis, int count, Func<Random, string, TemplateRequests> create)
    {
        foreach (var (version, tag) in ((int, string)[])[(2, "{one}"), (3, "")])
        {
            var source = create(new Random(version), tag);
            var requests = Enumerable.Range(0, count).Select(_ => source.Next());
            await RedisComparison.RunAsync((redis, cluster[version].RedisPort), version, requests, static (_, reply) => reply, Cancel);
        }
    }
}
