using System.CommandLine;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>
/// The cost of a small call to the client and three nodes, through <c>Toystore.Client</c> and through StackExchange.Redis in turn.
/// </summary>
internal static class ClientCosts
{
    private const int FirstPort = 20_700;
    private const int Callers = 32;
    private const int Keys = 3200;

    private static readonly string Text = new('x', 100);

    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var calls = BenchOptions.Count("--calls", 32_000, "The calls of one run.");
        var rounds = BenchOptions.Count("--rounds", 3, "The runs of each command with each client, after as many to warm up.");
        var command = new RootCommand($"Compares the cost of a call through both clients, with {Callers} callers.") { calls, rounds };
        command.SetAction((parsed, _) => CompareAsync(output, parsed.GetValue(calls), parsed.GetValue(rounds)));
        return command.Parse(args).InvokeAsync();
    }

    private static async Task CompareAsync(TextWriter output, int calls, int rounds)
    {
        await using var cluster = new BenchCluster(3, FirstPort, "fsync") { IsStandalone = true };
        await cluster.StartAsync();
        await cluster.RestAsync();
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{cluster.RedisPortOf(1)},asyncTimeout=60000");
        var store = cluster.Client;
        var redis = connection.GetDatabase();
        (string Name, string Prefix, Func<string, Task> Own, Func<string, Task> Other)[] commands =
        [
            ("SET", "key:", key => store.SetAsync(key, Text).AsTask(), key => redis.StringSetAsync(key, Text)),
            ("GET", "key:", key => store.GetStringAsync(key).AsTask(), key => redis.StringGetAsync(key)),
            ("INCR", "counter:", key => store.IncrementAsync(key).AsTask(), key => redis.StringIncrementAsync(key)),
        ];
        output.WriteLine("| `Toystore.Client` / StackExchange.Redis | Client, µs | Nodes, µs | Client allocates, bytes |");
        output.WriteLine("|---|---|---|---|");
        foreach (var (name, prefix, own, other) in commands)
        {
            var keys = Enumerable.Range(0, Keys).Select(number => $"{prefix}{number}").ToArray();
            var runs = new List<(double[] Own, double[] Other)>();
            for (var round = 0; round < 2 * rounds; round++)
            {
                runs.Add((await CostsAsync(cluster, calls, keys, own), await CostsAsync(cluster, calls, keys, other)));
            }

            var warm = runs[rounds..];
            var cells = Enumerable
                .Range(0, 3)
                .Select(column =>
                    FormattableString.Invariant(
                        $"{BenchCluster.Median(warm.Select(run => run.Own[column])):0} / {BenchCluster.Median(warm.Select(run => run.Other[column])):0}"
                    )
                );
            output.WriteLine($"| `{name}` | {string.Join(" | ", cells)} |");
        }
    }

    // Returns the columns of the table, for one call.
    private static async Task<double[]> CostsAsync(BenchCluster cluster, int calls, string[] keys, Func<string, Task> call)
    {
        var before = TotalsOf(cluster);
        await Task.WhenAll(
            Enumerable
                .Range(0, Callers)
                .Select(async caller =>
                {
                    for (var number = caller; number < calls; number += Callers)
                    {
                        await call(keys[number % keys.Length]);
                    }
                })
        );
        return [.. TotalsOf(cluster).Zip(before, (now, then) => (now - then) / calls)];
    }

    private static double[] TotalsOf(BenchCluster cluster) =>
        [Environment.CpuUsage.TotalTime.TotalMicroseconds, cluster.Processor.TotalMicroseconds, GC.GetTotalAllocatedBytes(precise: true)];
}
