using System.Globalization;

namespace Toystore.Benchmarks;

/// <summary>What a Redis request costs among many keys: single nodes that hold 10^5, 10^6 and 10^7 of them, in turn.</summary>
internal static class RedisManyKeys
{
    private const int FirstPort = 20_600;
    private const int Reads = 2_000_000;
    private const int Writes = 6_000_000; // four files of the log, after which RocksDB merges, so that each round pays for that

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var rounds = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 3;
        var keysMax = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 10_000_000;
        var nodes = new List<(int Keys, BenchCluster Cluster)>();
        try
        {
            for (var keys = 100_000; keys <= keysMax; keys *= 10)
            {
                var cluster = new BenchCluster(1, FirstPort + (10 * nodes.Count), "os");
                nodes.Add((keys, cluster));
                await cluster.StartAsync();
                var rate = await RedisLoads.FillAsync(cluster.RedisPortOf(1), keys);
                await cluster.RestAsync();
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{keys:N0} keys: {rate:N0} new ones a second"));
            }

            await CompareAsync(output, rounds, "get", Reads, nodes);
            await CompareAsync(output, rounds, "set", Writes, nodes);
            return 0;
        }
        finally
        {
            foreach (var (_, cluster) in nodes)
            {
                await cluster.DisposeAsync();
            }
        }
    }

    private static async Task CompareAsync(
        TextWriter output,
        int rounds,
        string verb,
        int requests,
        List<(int Keys, BenchCluster Cluster)> nodes
    )
    {
        var found = nodes.ConvertAll(static _ => new List<double>());
        for (var round = 0; round < rounds; round++)
        {
            foreach (var ((keys, cluster), each) in nodes.Zip(found))
            {
                var before = cluster.Processor;
                _ = await RedisLoads.BenchmarkAsync(cluster.RedisPortOf(1), keys, verb, 16, requests);
                await cluster.RestAsync();
                each.Add((cluster.Processor - before).TotalMicroseconds / requests);
            }
        }

        foreach (var ((keys, _), each) in nodes.Zip(found))
        {
            var times = BenchCluster.Median(each.Zip(found[0], static (many, few) => many / few));
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {verb.ToUpperInvariant()} among {keys, 10:N0}: {BenchCluster.Median(each):0.0} µs of processor time, {times:0.00} times the first"
                )
            );
        }
    }
}
