using System.Globalization;
using System.Text.Json;

namespace Toystore.Benchmarks.Elastic;

/// <summary>
/// What clients notice of slots that move: the 99th percentile of an open loop at 30 % of what the cluster can do, while a member gets more
/// or less to hold, against the same load when nothing moves. The two in turn, several pairs, medians of the ratios.
/// </summary>
internal static class MovesComparison
{
    private const int FirstPort = 20_200;
    private const double Share = 0.3;
    private const int ValueBytes = 4000;
    private const int Keys = 100_000;

    private static readonly int[] Nodes = [1, 2, 3, 4];

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var pairs = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 5;
        await using var cluster = new BenchCluster(Nodes.Length, FirstPort, "os");
        await cluster.StartAsync();
        var moves = new Moves(cluster);
        string[] load = ["--keys", $"{Keys}", "--value-size", $"{ValueBytes}", "--connections", "64", "--reads", "50"];
        var most = await cluster.BenchAsync(Nodes, [.. load, "--duration", "15s", "--warmup", "15s"]);
        var rate = Share * most.GetProperty("operationsPerSecond").GetDouble();
        string[] open = [.. load, "--no-preload", "--rate", BenchCluster.Text(rate), "--duration", "8s", "--warmup", "1s", "--retry", "1"];
        output.WriteLine(
            FormattableString.Invariant(
                $"{Nodes.Length} nodes, N=3, R=W=2, os, {Keys} keys of {ValueBytes} bytes, half reads; an open loop of {rate:0}/s"
            )
        );
        var reads = new List<double>();
        var writes = new List<double>();
        var failed = 0L;
        for (var pair = 1; pair <= pairs; pair++)
        {
            await moves.SettleAsync();
            var idle = await cluster.TryBenchAsync(Nodes, open);
            await moves.BeginAsync();
            await moves.ChangeAsync(new ClusterChange("weight", "n4") { Weight = pair % 2 == 1 ? 3 : 1 });
            var moving = await cluster.TryBenchAsync(Nodes, open);
            var left = (await cluster.Client.MovesAsync()).Copies;
            reads.Add(P99(moving, "reads") / P99(idle, "reads"));
            writes.Add(P99(moving, "writes") / P99(idle, "writes"));
            failed += Failed(idle) + Failed(moving);
            output.WriteLine(
                FormattableString.Invariant(
                    $"{pair}: p99 of reads {P99(idle, "reads"):0.0} -> {P99(moving, "reads"):0.0} ms, {reads[^1]:0.00}x; of writes {P99(idle, "writes"):0.0} -> {P99(moving, "writes"):0.0} ms, {writes[^1]:0.00}x; {left} copies left to make when it ended"
                )
            );
        }

        output.WriteLine(
            FormattableString.Invariant(
                $"median: reads {BenchCluster.Median(reads):0.00}x, writes {BenchCluster.Median(writes):0.00}x (wanted <= 2); requests that failed twice: {failed} (wanted 0)"
            )
        );
        return 0;
    }

    private static double P99(JsonElement report, string kind) => BenchCluster.Milliseconds(report, kind, "p99");

    private static long Failed(JsonElement report) => report.GetProperty("failed").GetInt64();
}
