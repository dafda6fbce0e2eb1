using System.CommandLine;

namespace Toystore.Benchmarks;

/// <summary>
/// The rates of plain requests, atomic operations, hashes and a script: builds of Toystore with one node and with three, in turn with
/// Redis, Valkey, Kvrocks and Garnet. Needs <c>redis-benchmark</c>, and leaves out the servers that it cannot find.
/// </summary>
internal static class RedisCommandRates
{
    private const int FirstPort = 20_700;
    private const int PortsOfCluster = 10;
    private const int Keys = 10_000;
    private const int Pipeline = 16;
    private const int TimesForPlain = 5; // plain requests are so much faster that as many would be too few to time
    private const string Any = "__rand_int__"; // redis-benchmark puts twelve digits there
    private const string ThisBuild = "this build";
    private const string RateLimiter =
        "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";

    private static readonly string Value = new('x', 100);

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var requests = BenchOptions.Count(
            "--requests",
            300_000,
            $"The requests of one run; {TimesForPlain} times as many for GET and SET."
        );
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each load at each server, after one to warm up.");
        var builds = BenchOptions.Builds();
        var sizes = BenchOptions.Sizes(1, 3);
        var only = BenchOptions.Only([.. Loads(requests: 0).Select(static load => load.Name)]);
        var (redis, valkey, kvrocks) = (
            Server("--redis", "redis-server"),
            Server("--valkey", "valkey-server"),
            Server("--kvrocks", "kvrocks")
        );
        var command = new RootCommand("Compares the rates of Redis commands.")
        {
            requests,
            rounds,
            builds,
            sizes,
            only,
            redis,
            valkey,
            kvrocks,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                await using var rivals = new RedisRivals(FirstPort - 10, "everysec", withGarnet: false);
                await rivals.StartThoseFoundAsync(output, parsed.GetValue(redis)!, parsed.GetValue(valkey)!, parsed.GetValue(kvrocks)!);
                var chosen = parsed.GetRequiredValue(only);
                var loads = Array.FindAll(Loads(parsed.GetValue(requests)), load => chosen.Contains(load.Name));
                await CompareAsync(
                    output,
                    rivals.Contenders,
                    parsed.GetValue(builds)!,
                    parsed.GetValue(sizes)!,
                    loads,
                    parsed.GetValue(rounds)
                );
            }
        );
        return command.Parse(args).InvokeAsync();

        static Option<string> Server(string name, string usual) =>
            new(name) { Description = "The server's program: a path, or a name on the PATH.", DefaultValueFactory = _ => usual };
    }

    // Each read comes after the load that writes its keys.
    private static RedisLoad[] Loads(int requests) =>
        [
            RedisLoads.Benchmark("SET", Pipeline, TimesForPlain * requests, "SET", $"key:{Any}", Value),
            RedisLoads.Benchmark("GET", Pipeline, TimesForPlain * requests, "GET", $"key:{Any}"),
            RedisLoads.Benchmark("INCR", Pipeline, requests, "INCR", $"counter:{Any}"),
            RedisLoads.Benchmark("SET NX PX", Pipeline, requests, "SET", $"lock:{Any}", Value, "NX", "PX", "30000"),
            RedisLoads.Benchmark("HSET", Pipeline, requests, "HSET", $"hash:{Any}", "absexp", "-1", "sldexp", "-1", "data", Value),
            RedisLoads.Benchmark("HMGET", Pipeline, requests, "HMGET", $"hash:{Any}", "absexp", "sldexp", "data"),
            RedisLoads.Benchmark("EVAL", Pipeline, requests, "EVAL", RateLimiter, "1", $"rate:{Any}", "60000"),
            RedisLoads.Benchmark("LPUSH", Pipeline, requests / 3, "LPUSH", $"list:{Any}", "item"),
            RedisLoads.Benchmark("MGET", Pipeline, requests / 3, ["MGET", .. Enumerable.Repeat($"key:{Any}", 10)]),
            new("DEL", requests / 3, (port, _) => RedisLoads.BenchmarkAsync(port, requests, ["DEL", $"key:{Any}"], Pipeline, requests / 3))
            {
                PrepareAsync = port => RedisLoads.BenchmarkAsync(port, requests, "set", Pipeline, 2 * requests),
            },
            RedisPatterns.Mixed(requests),
        ];

    private static async Task CompareAsync(
        TextWriter output,
        List<Contender> rivals,
        Build[] others,
        int[] sizes,
        RedisLoad[] loads,
        int rounds
    )
    {
        var (contenders, clusters) = (new List<Contender>(rivals), new List<BenchCluster>());
        var ratios = new List<(Contender Own, Contender Other)>();
        try
        {
            foreach (var nodes in sizes)
            {
                var first = contenders.Count;
                foreach (var build in others.Append(new Build(ThisBuild, BenchCluster.Toystore)))
                {
                    var cluster = new BenchCluster(nodes, FirstPort + (PortsOfCluster * clusters.Count), "os") { Executable = build.Path };
                    clusters.Add(cluster);
                    await cluster.StartAsync();
                    await cluster.RestAsync();
                    contenders.Add(cluster.AsContender($"{build.Name}, {(nodes == 1 ? "one node" : $"{nodes} nodes")}"));
                }

                ratios.AddRange(contenders[first..^1].Concat(nodes == 1 ? rivals : []).Select(other => (contenders[^1], other)));
            }

            await RateTables.MeasureAsync(output, loads, contenders, ratios, rounds, Keys);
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
