using System.CommandLine;

namespace Toystore.Benchmarks;

/// <summary>
/// The rates of plain requests, atomic operations, hashes and a script: builds of Toystore with one node and with three, in turn with
/// Redis, Valkey, Kvrocks and Garnet. Needs <c>redis-benchmark</c>, and leaves out the servers that it cannot find.
/// </summary>
/// <remarks>
/// With <c>--synced</c>, three nodes with <c>fsync</c> are compared with a Redis that also waits for two disks, by <c>WAITAOF</c>. Since
/// <c>redis-benchmark</c> cannot send that, <see cref="PipelinedLoad"/> then drives every server.
/// </remarks>
internal static class RedisCommandRates
{
    private const int FirstPort = 20_700;
    private const int RedisPort = FirstPort - 10;
    private const int PortsOfCluster = 10;
    private const int Keys = 10_000;
    private const int Pipeline = 16;
    private const int TimesForPlain = 5; // plain requests are so much faster that as many would be too few to time
    private const string Any = PipelinedLoad.Any;
    private const string ThisBuild = "this build";
    private const string RateLimiter =
        "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return n";

    private static readonly string Value = new('x', 100);
    private static readonly string ChangingValue = Any + Value[Any.Length..]; // Kvrocks does not write a field that keeps its value

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var requests = BenchOptions.Count(
            "--requests",
            300_000,
            $"The requests of one run; {TimesForPlain} times as many for GET and SET."
        );
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each load at each server, once its rate is level.");
        var builds = BenchOptions.Builds();
        var sizes = BenchOptions.Sizes(1, 3);
        var only = BenchOptions.Only([.. Loads(requests: 0, isSynced: false).Select(static load => load.Name)]);
        var synced = new Option<bool>("--synced")
        {
            Description = "Use fsync, and compare only with Redis 7.2 or later with two replicas and WAITAOF 1 1 0. Has no mixed load.",
        };
        var redis = BenchOptions.Server("--redis", "redis-server");
        var valkey = BenchOptions.Server("--valkey", "valkey-server");
        var kvrocks = BenchOptions.Server("--kvrocks", "kvrocks");
        var command = new RootCommand("Compares the rates of Redis commands.")
        {
            requests,
            rounds,
            builds,
            sizes,
            only,
            synced,
            redis,
            valkey,
            kvrocks,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                var isSynced = parsed.GetValue(synced);
                var chosen = parsed.GetRequiredValue(only);
                var loads = Array.FindAll(Loads(parsed.GetValue(requests), isSynced), load => chosen.Contains(load.Name));
                await using var rivals = new RedisRivals(RedisPort, isSynced ? "always" : "everysec", withGarnet: false);
                var contenders = rivals.Contenders;
                if (isSynced)
                {
                    output.WriteLine("The benchmark's own client drives every server. The mixed load is left out.");
                    contenders = await rivals.StartForWaitAofAsync(output, parsed.GetValue(redis)!);
                }
                else
                {
                    await rivals.StartThoseFoundAsync(output, parsed.GetValue(redis)!, parsed.GetValue(valkey)!, parsed.GetValue(kvrocks)!);
                }

                await CompareAsync(
                    output,
                    contenders,
                    parsed.GetValue(builds)!,
                    parsed.GetValue(sizes)!,
                    loads,
                    parsed.GetValue(rounds),
                    isSynced
                );
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    // Each read comes after the load that writes its keys.
    private static RedisLoad[] Loads(int requests, bool isSynced)
    {
        string[] set = ["SET", $"key:{Any}", Value];
        RedisLoad[] pipelined =
        [
            Write("SET", TimesForPlain * requests, set),
            Read("GET", TimesForPlain * requests, "GET", $"key:{Any}"),
            Write("INCR", requests, "INCR", $"counter:{Any}"),
            Write("SET NX PX", requests, "SET", $"lock:{Any}", Value, "NX", "PX", "30000"),
            Write("HSET", requests, "HSET", $"hash:{Any}", "absexp", "-1", "sldexp", "-1", "data", ChangingValue),
            Read("HMGET", requests, "HMGET", $"hash:{Any}", "absexp", "sldexp", "data"),
            Write("EVAL", requests, "EVAL", RateLimiter, "1", $"rate:{Any}", "60000"),
            Write("LPUSH", requests / 3, "LPUSH", $"list:{Any}", "item"),
            Read("MGET", requests / 3, ["MGET", .. Enumerable.Repeat($"key:{Any}", 10)]),
            new("DEL", requests / 3, (port, _) => SendAsync(port, requests, ["DEL", $"key:{Any}"], requests / 3, writes: true))
            {
                PrepareAsync = port => SendAsync(port, requests, set, 2 * requests, writes: true),
            },
        ];

        // The callers of the mixed load share one connection, so a WAITAOF would hold up the reads of all others.
        return isSynced ? pipelined : [.. pipelined, RedisPatterns.Mixed(requests)];

        RedisLoad Write(string name, int count, params string[] request) =>
            new(name, count, (port, keys) => SendAsync(port, keys, request, count, writes: true));

        RedisLoad Read(string name, int count, params string[] request) =>
            new(name, count, (port, keys) => SendAsync(port, keys, request, count, writes: false));

        // Toystore needs no WAITAOF: with fsync, its reply to a write already waits for W disks.
        Task<double> SendAsync(int port, int keys, string[] request, int count, bool writes) =>
            isSynced
                ? Task.FromResult(PipelinedLoad.Run(port, keys, request, Pipeline, count, waitsForDisks: writes && port == RedisPort))
                : RedisLoads.BenchmarkAsync(port, keys, request, Pipeline, count);
    }

    private static async Task CompareAsync(
        TextWriter output,
        List<Contender> rivals,
        Build[] others,
        int[] sizes,
        RedisLoad[] loads,
        int rounds,
        bool isSynced
    )
    {
        var (durability, suffix, nodesLikeRivals) = isSynced ? ("fsync", ", fsync", 3) : ("os", "", 1);
        var contenders = new List<Contender>(rivals);
        var clusters = new List<BenchCluster>();
        var ratios = new List<(Contender Own, Contender Other)>();
        try
        {
            foreach (var nodes in sizes)
            {
                var first = contenders.Count;
                foreach (var build in others.Append(new Build(ThisBuild, BenchCluster.Toystore)))
                {
                    var cluster = new BenchCluster(nodes, FirstPort + (PortsOfCluster * clusters.Count), durability)
                    {
                        Executable = build.Path,
                    };
                    clusters.Add(cluster);
                    await cluster.StartAsync();
                    await cluster.RestAsync();
                    contenders.Add(cluster.AsContender($"{build.Name}, {(nodes == 1 ? "one node" : $"{nodes} nodes")}{suffix}"));
                }

                var compared = contenders[first..^1].Concat(nodes == nodesLikeRivals ? rivals : []);
                ratios.AddRange(compared.Select(other => (contenders[^1], other)));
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
