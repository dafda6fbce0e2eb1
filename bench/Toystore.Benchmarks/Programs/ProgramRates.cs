using System.CommandLine;

namespace Toystore.Benchmarks.Programs;

/// <summary>
/// The rates of real programs with their default settings: at three and five nodes with <c>fsync</c>, in turn with a Redis that has two
/// replicas and <c>appendfsync always</c>. Needs <c>redis-server</c>, and Node.js for BullMQ.
/// </summary>
internal static class ProgramRates
{
    private const int FirstPort = 20_700;
    private const int PortsOfCluster = 10;
    private const int Callers = 10;
    private const int CacheKeys = 2000;
    private const int CacheCallsPerJob = 10;

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var jobs = BenchOptions.Count("--jobs", 3000, $"The jobs of one run; the cache gets {CacheCallsPerJob} times as many calls.");
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each program at each server, once its rate is level.");
        var builds = BenchOptions.Builds();
        var sizes = BenchOptions.Sizes(3, 5);
        var only = BenchOptions.Only(
            CacheLoad.RedisName,
            CacheLoad.MarkedName,
            CacheLoad.OwnName,
            WorkQueueLoad.Name,
            "Hangfire",
            "BullMQ, hash tag",
            "BullMQ"
        );
        var command = new RootCommand("Compares the rates of the work queue, Hangfire, BullMQ and two caches.")
        {
            jobs,
            rounds,
            builds,
            sizes,
            only,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var chosen = parsed.GetRequiredValue(only);
                List<BenchCluster> clusters = [];
                var loads = Array.FindAll(await LoadsAsync(output, parsed.GetValue(jobs), clusters, chosen), load =>
                    chosen.Contains(load.Name)
                );
                await CompareAsync(output, loads, clusters, parsed.GetValue(builds)!, parsed.GetValue(sizes)!, parsed.GetValue(rounds));
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    // BullMQ's default prefix comes last: 0.9.0 draws its slots to one node, where the other programs would then run too.
    private static async Task<RedisLoad[]> LoadsAsync(TextWriter output, int jobs, List<BenchCluster> clusters, string[] chosen)
    {
        BenchCluster? ClusterAt(int port) => clusters.Find(cluster => cluster.RedisPortOf(1) == port);
        RedisLoad[] loads =
        [
            CacheLoad.Of(CacheLoad.RedisName, CacheCallsPerJob * jobs, CacheKeys, static _ => null),
            CacheLoad.Of(CacheLoad.MarkedName, CacheCallsPerJob * jobs, CacheKeys, static _ => null),
            CacheLoad.Of(CacheLoad.OwnName, CacheCallsPerJob * jobs, CacheKeys, port => ClusterAt(port)?.Client),
            WorkQueueLoad.Of(jobs, Callers, ClusterAt),
            HangfireLoad.Of(jobs, Callers),
        ];
        if (!chosen.Any(static name => name.StartsWith("BullMQ", StringComparison.Ordinal)))
        {
            return loads;
        }

        if (await BullMqLoad.TryInstallAsync())
        {
            return [.. loads, BullMqLoad.Of("BullMQ, hash tag", jobs, Callers, "{bull}"), BullMqLoad.Of("BullMQ", jobs, Callers, "")];
        }

        output.WriteLine("BullMQ is left out: npm was not found. Install Node.js.");
        return loads;
    }

    private static async Task CompareAsync(
        TextWriter output,
        RedisLoad[] loads,
        List<BenchCluster> clusters,
        Build[] others,
        int[] sizes,
        int rounds
    )
    {
        await using var rivals = new RedisRivals(FirstPort - 10, "always", withGarnet: false);
        var redis = await rivals.StartWithReplicasAsync(output, 2);
        List<Contender> contenders = [redis];
        try
        {
            foreach (var nodes in sizes)
            {
                foreach (var build in others.Append(new Build("Toystore", BenchCluster.Toystore)))
                {
                    var cluster = new BenchCluster(nodes, FirstPort + (PortsOfCluster * clusters.Count), "fsync")
                    {
                        Executable = build.Path,
                        IsStandalone = true,
                    };
                    clusters.Add(cluster);
                    await cluster.StartAsync();
                    if (Array.Exists(loads, static load => load.Name == CacheLoad.MarkedName))
                    {
                        await cluster.MarkCacheAsync(CacheLoad.MarkedPrefix);
                    }

                    await cluster.RestAsync();
                    contenders.Add(cluster.AsContender($"{build.Name}, {nodes} nodes"));
                }
            }

            await RateTables.MeasureAsync(
                output,
                loads,
                contenders,
                [.. contenders.Skip(1).Select(own => (own, redis))],
                rounds,
                CacheKeys
            );
        }
        finally
        {
            foreach (var cluster in clusters)
            {
                await cluster.DisposeAsync();
            }
        }
    }
}
