using System.CommandLine;
using System.Diagnostics;

namespace Toystore.Benchmarks;

/// <summary>
/// The CPU time that the busiest node spends on a request, in clusters of several sizes. With a machine for each node, that node limits the
/// rate. Every node has the same clients, and the clusters take turns.
/// </summary>
internal static class ScaleOut
{
    private const int FirstPort = 20_700;
    private const int PortsOfCluster = 40;
    private const int Keys = 100_000;
    private const int Pipeline = 16;
    private const int RequestsPerScript = 100;
    private const string Timeout = "20s"; // many nodes that still compile their code share a few cores

    private static readonly string[] Incr = ["INCR", "counter:__rand_int__"];
    private static readonly string[] Set = ["SET", "key:__rand_int__", new('x', 100)];
    private static readonly string[] Get = ["GET", "key:__rand_int__"];
    private static readonly string[] Script =
    [
        "EVAL",
        "redis.call('decr', KEYS[1]) return redis.call('incr', KEYS[2])",
        "2",
        "counter:__rand_int__",
        "counter:__rand_int__",
    ];

    // Scripts come last, since the loans that they cause outlast them.
    private static readonly Load[] Loads =
    [
        new("SET", Set),
        new("GET", Get),
        new("INCR", Incr),
        new("INCR and scripts", Incr, HasScripts: true),
    ];

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var requests = BenchOptions.Count("--requests", 20_000, "The requests that each node gets in one run.");
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each load at each cluster.");
        var warmUps = BenchOptions.Count("--warm-ups", 10, "The runs before those, which do not count.");
        var order = new Option<string>("--order") { Description = "The clusters' setting.", DefaultValueFactory = static _ => "slot" };
        var builds = BenchOptions.Builds();
        var sizes = BenchOptions.Sizes(3, 9);
        var only = BenchOptions.Only([.. Loads.Select(static load => load.Name)]);
        var command = new RootCommand("Compares the CPU time of the busiest node for a pipelined request.")
        {
            requests,
            rounds,
            warmUps,
            order.AcceptOnlyFromAmong("slot", "all"),
            builds,
            sizes,
            only,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                List<(string Name, BenchCluster Nodes)> clusters = [];
                try
                {
                    foreach (var build in parsed.GetRequiredValue(builds).Append(new Build("Toystore", BenchCluster.Toystore)))
                    {
                        foreach (var nodes in parsed.GetRequiredValue(sizes))
                        {
                            var cluster = new BenchCluster(nodes, FirstPort + (PortsOfCluster * clusters.Count), "fsync")
                            {
                                Executable = build.Path,
                                IsStandalone = true,
                                Arguments = ["--initial-order", parsed.GetRequiredValue(order), "--request-timeout", Timeout],
                            };
                            clusters.Add(($"{build.Name}, {nodes} nodes", cluster));
                            await cluster.StartAsync();
                            await cluster.RestAsync();
                        }
                    }

                    foreach (var load in Loads.Where(load => parsed.GetRequiredValue(only).Contains(load.Name)))
                    {
                        await CompareAsync(
                            output,
                            clusters,
                            load,
                            parsed.GetValue(requests),
                            parsed.GetValue(warmUps),
                            parsed.GetValue(rounds)
                        );
                    }
                }
                finally
                {
                    foreach (var (_, cluster) in clusters)
                    {
                        await cluster.DisposeAsync();
                    }
                }
            }
        );
        return command.Parse(args).InvokeAsync();
    }

    private static async Task CompareAsync(
        TextWriter output,
        List<(string Name, BenchCluster Nodes)> clusters,
        Load load,
        int requests,
        int warmUps,
        int rounds
    )
    {
        var runs = clusters.ConvertAll(static _ => new List<double[]>());
        for (var round = 0; round < warmUps + rounds; round++)
        {
            foreach (var (index, (_, cluster)) in clusters.Index())
            {
                runs[index].Add(await MicrosecondsAsync(cluster, load, requests));
            }
        }

        foreach (var ((name, _), all) in clusters.Zip(runs))
        {
            var warm = all[warmUps..];
            var busiest = BenchCluster.Median(warm.Select(static nodes => nodes.Max()));
            var share = BenchCluster.Median(warm.Select(static nodes => nodes.Max() / nodes.Sum()));
            output.WriteLine(
                FormattableString.Invariant($"{load.Name}, {name}: {busiest:0.00} µs at the busiest node, {share:0.00} of all nodes' time")
            );
        }
    }

    // Returns each node's CPU time for one request of the whole cluster.
    private static async Task<double[]> MicrosecondsAsync(BenchCluster cluster, Load load, int requests)
    {
        var before = TimesOf(cluster);
        var ports = Enumerable.Range(1, cluster.Count).Select(cluster.RedisPortOf).ToList();
        var scripts = load.HasScripts
            ? ports.ConvertAll(port => RedisLoads.BenchmarkAsync(port, Keys, Script, 1, requests / RequestsPerScript, clients: 1))
            : [];
        await Task.WhenAll([
            .. ports.Select(port => RedisLoads.BenchmarkAsync(port, Keys, load.Request, Pipeline, requests, clients: 16)),
            .. scripts,
        ]);
        return [.. TimesOf(cluster).Zip(before, (now, then) => (now - then).TotalMicroseconds / (requests * cluster.Count))];
    }

    private static List<TimeSpan> TimesOf(BenchCluster cluster) =>
        [
            .. cluster.ProcessIds.Select(static id =>
            {
                using var node = Process.GetProcessById(id);
                return node.TotalProcessorTime;
            }),
        ];

    private sealed record Load(string Name, string[] Request, bool HasScripts = false);
}
