using System.Diagnostics;
using System.Globalization;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>What commands on collections cost: beside a plain <c>SET</c> or <c>GET</c>, and as their collections grow.</summary>
internal static class RedisCollections
{
    private const int FirstPort = 20_700;
    private const int Requests = 60_000;
    private const int RoundsOfSizes = 5;
    private const int SmallHashes = 100_000;
    private const int FilledAtOnce = 1000;
    private const string Any = "__rand_int__"; // redis-benchmark puts twelve digits there

    private static readonly string Value = new('x', 100);

    /// <summary>Compares commands with <c>SET</c> and <c>GET</c>, in turn.</summary>
    public static async Task<int> CompareAsync(TextWriter output, string[] args)
    {
        var rounds = Number(args, 0, 3);
        var nodes = Number(args, 1, 1);
        await using var cluster = new BenchCluster(nodes, FirstPort, "os");
        await cluster.StartAsync();
        using var connection = await ConnectAsync(cluster);
        var database = connection.GetDatabase();
        await RedisLoads.FillAsync(cluster.RedisPortOf(1), 10_000);
        await FillAsync(database, "SADD", "small", 1000);
        await FillAsync(database, "SADD", "large", 1_000_000);
        await database.HashSetAsync(
            "hash",
            [.. Enumerable.Range(0, 100).Select(field => new HashEntry($"field:{field:00000000000000}", Value[..50]))]
        );
        foreach (var pipeline in (int[])[1, 16])
        {
            output.WriteLine($"{nodes} node(s), {pipeline} at a time");
            await CompareAsync(
                output,
                (cluster, rounds, pipeline),
                new("SET", 10_000, $"SET key:{Any} {Value}"),
                new("SET of a new key", int.MaxValue, $"SET fresh:{Any} {Value}"),
                new("MSET of 4 new keys", int.MaxValue, $"MSET a:{Any} head b:{Any} -1 c:{Any} -1 d:{Any} {Value}"),
                new("SADD among 1,000", 1000, $"SADD small {Any}"),
                new("SADD among 1,000,000", 1_000_000, $"SADD large {Any}"),
                new("HSET of 3 fields to a new key", int.MaxValue, $"HSET new:{Any} absexp -1 sldexp -1 data {Value}"),
                new("the same among 10,000 keys", 10_000, $"HSET old:{Any} absexp -1 sldexp -1 data {Value}")
            );
            await CompareAsync(
                output,
                (cluster, rounds, pipeline),
                new("GET", 10_000, $"GET key:{Any}"),
                new("HMGET of 3 fields among those", 10_000, $"HMGET old:{Any} absexp sldexp data"),
                new("HGETALL of 100 fields", 1, "HGETALL hash")
            );
        }

        return 0;
    }

    /// <summary>Measures a queue, a set and a hash of several sizes, and many small hashes, each on a node of its own.</summary>
    public static async Task<int> GrowAsync(TextWriter output, string[] args)
    {
        foreach (var size in (int[])[10_000, Number(args, 0, 10_000_000)])
        {
            await GrowAsync(output, "RPUSH", size, "LLEN", new("RPUSH", size, $"RPUSH k {Any}"), new("LPOP", 1, "LPOP k"));
            await GrowAsync(
                output,
                "SADD",
                size,
                "SCARD",
                new("SADD", size, $"SADD k {Any}"),
                new("SISMEMBER", size, $"SISMEMBER k {Any}")
            );
            await GrowAsync(output, "HSET", size, "HLEN", new("HSET", size, $"HSET k {Any} {Any}"), new("HGET", size, $"HGET k {Any}"));
        }

        await using var cluster = new BenchCluster(1, FirstPort, "os");
        await cluster.StartAsync();
        var write = new Load("HSET", SmallHashes, $"HSET h:{Any} a 1 b 2 data {Value}");
        var read = new Load("HGETALL", SmallHashes, $"HGETALL h:{Any}");
        await CostAsync(cluster, write, 1, 5 * SmallHashes);
        var costs = $"{await CostsAsync(cluster, write, read)}, {MemoryOf(cluster)}";
        await RestartAsync(cluster);
        var cold = await CostAsync(cluster, read, 1, Requests);
        output.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"{SmallHashes:N0} small hashes: {costs}; after a restart HGETALL {cold:0} µs")
        );
        return 0;
    }

    private static async Task GrowAsync(TextWriter output, string verb, int size, string length, params Load[] loads)
    {
        await using var cluster = new BenchCluster(1, FirstPort, "os");
        await cluster.StartAsync();
        using var connection = await ConnectAsync(cluster);
        var began = Stopwatch.GetTimestamp();
        await FillAsync(connection.GetDatabase(), verb, "k", size);
        var rate = size / Stopwatch.GetElapsedTime(began).TotalSeconds;
        var costs = $"{await CostsAsync(cluster, loads)}, {MemoryOf(cluster)}";
        await RestartAsync(cluster);
        using var again = await ConnectAsync(cluster);
        began = Stopwatch.GetTimestamp();
        var found = await RetryAsync(again.GetDatabase(), length, "k");
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{length} = {found:N0}: filled at {rate:N0} a second; {costs}; first use after a restart {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s"
            )
        );
    }

    // The first load is the one that the others are compared with.
    private static async Task CompareAsync(TextWriter output, (BenchCluster Cluster, int Rounds, int Pipeline) setting, params Load[] loads)
    {
        var found = await InTurnAsync(setting, loads);
        foreach (var (load, each) in loads.Zip(found))
        {
            var times = BenchCluster.Median(each.Zip(found[0], static (its, plain) => its / plain));
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"  {load.Name, -30} {BenchCluster.Median(each), 6:0.0} µs of processor time, {times:0.00} times the first"
                )
            );
        }
    }

    private static async Task<string> CostsAsync(BenchCluster cluster, params Load[] loads)
    {
        var found = await InTurnAsync((cluster, RoundsOfSizes, 1), loads);
        return string.Join(", ", loads.Zip(found, Summary));

        static string Summary(Load load, List<double> costs) =>
            string.Create(
                CultureInfo.InvariantCulture,
                $"{load.Name} {BenchCluster.Median(costs):0} µs ({costs.Min():0} to {costs.Max():0})"
            );
    }

    // Returns the costs of each load, round by round. One round is too few: a scrub or a compaction may fall into it.
    private static async Task<List<double>[]> InTurnAsync((BenchCluster Cluster, int Rounds, int Pipeline) setting, Load[] loads)
    {
        var found = Array.ConvertAll(loads, static _ => new List<double>());
        for (var round = -1; round < setting.Rounds; round++) // the first one compiles their code
        {
            foreach (var (load, each) in loads.Zip(found))
            {
                var cost = await CostAsync(setting.Cluster, load, setting.Pipeline, Requests);
                each.AddRange(round < 0 ? [] : [cost]);
            }
        }

        return found;
    }

    // Returns the processor time of all nodes for one request, in microseconds.
    private static async Task<double> CostAsync(BenchCluster cluster, Load load, int pipeline, int requests)
    {
        await cluster.RestAsync();
        var before = cluster.Processor;
        await RedisLoads.BenchmarkAsync(cluster.RedisPortOf(1), load.Range, load.Request.Split(' '), pipeline, requests);
        await cluster.RestAsync();
        return (cluster.Processor - before).TotalMicroseconds / requests;
    }

    private static async Task FillAsync(IDatabase database, string verb, string key, int size)
    {
        foreach (var some in Enumerable.Range(0, size).Chunk(FilledAtOnce))
        {
            var words = some.SelectMany(number => Enumerable.Repeat<object>($"{number:000000000000}", verb == "HSET" ? 2 : 1));
            await database.ExecuteAsync(verb, [key, .. words]);
        }
    }

    private static async Task<long> RetryAsync(IDatabase database, string verb, string key)
    {
        while (true)
        {
            try
            {
                return (long)await database.ExecuteAsync(verb, key);
            }
            catch (RedisServerException loading) when (loading.Message.StartsWith("TRYAGAIN", StringComparison.Ordinal))
            {
                // The collection takes more than a minute.
            }
        }
    }

    private static async Task RestartAsync(BenchCluster cluster)
    {
        await cluster.KillAsync(1);
        await cluster.StartAsync();
        await cluster.RestAsync();
    }

    private static string MemoryOf(BenchCluster cluster)
    {
        using var node = Process.GetProcessById(cluster.ProcessIds.Single());
        return $"{node.WorkingSet64 >> 20} MiB";
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(BenchCluster cluster) =>
        ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.RedisPortOf(1)},$CLUSTER=,asyncTimeout=100000,keepAlive=1000");

    private static int Number(string[] args, int index, int usual) =>
        args.Length > index ? int.Parse(args[index], CultureInfo.InvariantCulture) : usual;

    // Range: the number of values that `Any` stands for.
    private sealed record Load(string Name, int Range, string Request);
}
