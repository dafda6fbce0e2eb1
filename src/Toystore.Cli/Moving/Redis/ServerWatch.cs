using StackExchange.Redis;

namespace Toystore.Cli.Moving.Redis;

/// <summary>Checks the <see cref="ServerState"/> of each server before a move and after it.</summary>
/// <param name="redis">The servers.</param>
/// <param name="isSource">True for an import, false for an export.</param>
/// <param name="report">The report, which gets evictions and notes.</param>
internal sealed class ServerWatch(RedisConnection redis, bool isSource, MoveReport report)
{
    // One by one, since Redis before 7.0 takes only one, and the default has the keyspace, which is expensive at a Toystore.
    private static readonly string[] Sections = ["server", "persistence", "replication", "stats"];

    private readonly List<ServerState> _before = [];

    /// <summary>Checks that the move can begin.</summary>
    /// <exception cref="MoveStoppedException">A server cannot give all keys, or cannot keep them.</exception>
    public async Task BeginAsync()
    {
        foreach (var server in redis.Servers)
        {
            _before.Add(await CheckAsync(server));
        }

        if (_before.Exists(static state => state.IsReplica))
        {
            report.Remark("Redis is a replica, so it may lack the latest writes of its master.");
        }
    }

    /// <summary>Checks that nothing has spoilt the move since <see cref="BeginAsync"/>.</summary>
    /// <exception cref="MoveStoppedException">Keys may be missing.</exception>
    public async Task EndAsync()
    {
        foreach (var (server, before) in redis.Servers.Zip(_before))
        {
            var after = await CheckAsync(server);
            if (after.ProblemSince(before, isSource) is { } problem)
            {
                throw problem;
            }

            if (!isSource && after.EvictedSince(before) is > 0 and var evicted)
            {
                report.LeaveOut(
                    "Redis reached its maxmemory during the export, and evicted this many keys, exported ones or others. Raise maxmemory, and export again.",
                    name: null,
                    evicted
                );
            }
        }
    }

    private async Task<ServerState> CheckAsync(IServer server)
    {
        var fields = string.Join('\n', await Task.WhenAll(Sections.Select(section => redis.RequireTextAsync(server, "INFO", section))));
        var (cluster, nodes) = redis.IsCluster
            ? (await redis.RequireTextAsync(server, "CLUSTER", "INFO"), await redis.RequireTextAsync(server, "CLUSTER", "NODES"))
            : (null, null);
        var state = new ServerState(EndPointCollection.ToString(server.EndPoint), $"{fields}\n{cluster}", nodes ?? "");
        return (isSource ? state.ProblemAsSource() : state.ProblemAsTarget()) is { } problem ? throw problem : state;
    }
}
