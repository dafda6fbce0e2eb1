using Toystore.Commands;
using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Redis;

/// <summary>Requests of clients that need no connection of their own.</summary>
internal static class RedisRequests
{
    /// <summary>Sends requests together, and returns the reply to the last one; null if the node is down, or dies before it.</summary>
    public static async Task<Reply?> AskRedisAsync(this IClusterUnderTest cluster, int node, params IReadOnlyList<Words> requests)
    {
        using var connection = await cluster.ConnectAsync(node);
        return connection is null ? null : await connection.AskAsync(requests);
    }
}
