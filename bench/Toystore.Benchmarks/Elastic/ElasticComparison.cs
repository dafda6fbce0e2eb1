using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace Toystore.Benchmarks.Elastic;

/// <summary>
/// A cluster that grows from three to six nodes and shrinks to four under load, and replaces one that was killed and whose disk is gone:
/// what moved against the least that had to, how long it took, and what clients noticed.
/// </summary>
internal static class ElasticComparison
{
    private const int FirstPort = 20_300;
    private const double Share = 0.3;
    private const int ValueBytes = 16 << 10;

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var mebibytes = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1024;
        var keys = mebibytes * (1 << 20) / ValueBytes;
        await using var cluster = new BenchCluster(3, FirstPort, "os");
        await cluster.StartAsync();
        var moves = new Moves(cluster);
        string[] load = ["--keys", $"{keys}", "--value-size", $"{ValueBytes}", "--connections", "32", "--reads", "50"];
        var most = await cluster.BenchAsync([1, 2, 3], [.. load, "--duration", "15s", "--warmup", "5s"]);
        var rate = Share * most.GetProperty("operationsPerSecond").GetDouble();
        string[] open =
        [
            .. load,
            "--no-preload",
            "--rate",
            BenchCluster.Text(rate),
            "--duration",
            "8s",
            "--warmup",
            "500ms",
            "--retry",
            "1",
        ];
        output.WriteLine(
            FormattableString.Invariant(
                $"{mebibytes} MiB in {keys} keys, N=3, R=W=2, os, half reads; an open loop of {rate:0}/s; p99 in ms of reads/writes: before, while data move (median and worst of windows of 8 s), after"
            )
        );

        await PhaseAsync("3 -> 6", [1, 2, 3], [1, 4, 5], async () =>
        {
            string[] joining = ["n4", "n5", "n6"];
            var plan = await moves.ChangeAsync([
                .. joining.Select((id, i) => new ClusterChange("join", id) { Peer = cluster.PeerOf(4 + i) }),
            ]);
            var started = joining.Select(_ => cluster.Join()).ToList();
            foreach (var node in started)
            {
                await cluster.ReadyAsync(node);
            }

            return plan;
        });
        await PhaseAsync("6 -> 4", [1, 4, 5], [1, 4, 5], () =>
            moves.ChangeAsync(new ClusterChange("leave", "n2"), new ClusterChange("leave", "n3"))
        );
        await PhaseAsync("n6 lost, n7 for it", [1, 4, 5, 6], [1, 4, 5], async () =>
        {
            await cluster.KillAsync(6);
            var plan = await moves.ChangeAsync(
                new ClusterChange("replace", "n6")
                {
                    By = "n7",
                    Peer = cluster.PeerOf(7),
                    Lost = true,
                }
            );
            await cluster.ReadyAsync(cluster.Join());
            return plan;
        });
        return 0;

        async Task PhaseAsync(string name, int[] doors, int[] doorsAfter, Func<Task<ChangePlan>> change)
        {
            var before = await cluster.TryBenchAsync(doors, open);
            await moves.BeginAsync();
            var watch = Stopwatch.StartNew();
            var changing = ChangeAsync();
            var windows = new List<JsonElement>();
            do
            {
                windows.Add(await cluster.TryBenchAsync(doors, open));
            } while (!changing.IsCompleted);
            var (plan, took) = await changing;
            var after = await cluster.TryBenchAsync(doorsAfter, open);
            var least = plan.LeastPossible / 16384.0 * mebibytes;
            var moved = moves.Bytes / (double)(1 << 20);
            var failed = windows.Append(before).Append(after).Sum(window => window.GetProperty("failed").GetInt64());
            output.WriteLine(
                FormattableString.Invariant(
                    $"{name}: {moved:0} MiB moved, {moved / least:0.00} times the least possible ({plan.Copies} copies, least {plan.LeastPossible}), in {took.TotalSeconds:0} s; reads {P99([before], "reads")} -> {P99(windows, "reads")} -> {P99([after], "reads")}, writes {P99([before], "writes")} -> {P99(windows, "writes")} -> {P99([after], "writes")}; failed twice: {failed}"
                )
            );

            async Task<(ChangePlan Plan, TimeSpan Took)> ChangeAsync()
            {
                var planned = await change();
                await moves.SettleAsync();
                return (planned, watch.Elapsed);
            }
        }
    }

    private static string P99(List<JsonElement> windows, string kind)
    {
        var all = windows.Select(window => BenchCluster.Milliseconds(window, kind, "p99")).Order().ToList();
        return all.Count == 1
            ? FormattableString.Invariant($"{all[0]:0.0}")
            : FormattableString.Invariant($"{BenchCluster.Median(all):0.0} ({all[^1]:0.0})");
    }
}
