using System.Diagnostics;
using System.Globalization;

namespace Toystore.Benchmarks.Elastic;

/// <summary>
/// How fast a new member gets its data on an idle cluster, all of the steps of its moves included, against <c>cp</c> of a file of as many
/// bytes with a sync, before and after it.
/// </summary>
internal static class TransferComparison
{
    private const int FirstPort = 20_100;
    private const int ValueBytes = 64 << 10;

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var mebibytes = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1024;
        await using var cluster = new BenchCluster(3, FirstPort, "os");
        await cluster.StartAsync();
        var moves = new Moves(cluster);
        await cluster.BenchAsync(
            [1, 2, 3],
            "--keys",
            $"{mebibytes * 16}",
            "--value-size",
            $"{ValueBytes}",
            "--reads",
            "100",
            "--duration",
            "1s",
            "--warmup",
            "100ms"
        );
        await cluster.RestAsync();
        var before = await CopyAsync(cluster, mebibytes);
        await moves.BeginAsync();
        await moves.ChangeAsync(new ClusterChange("replace", "n3") { By = "n4", Peer = cluster.PeerOf(4) });
        await cluster.ReadyAsync(cluster.Join());
        var watch = Stopwatch.StartNew();
        var processor = cluster.Processor;
        await moves.SettleAsync();
        var took = watch.Elapsed;
        processor = cluster.Processor - processor;
        var moved = moves.Bytes / (double)(1 << 20);
        var after = await CopyAsync(cluster, mebibytes);
        var copied = mebibytes * 2 / (before + after).TotalSeconds;
        output.WriteLine(
            FormattableString.Invariant(
                $"{mebibytes} MiB, {moved:0} with what went twice, in {took.TotalSeconds:0.0} s: {mebibytes / took.TotalSeconds:0} MiB/s, with {processor.TotalSeconds:0.0} s of processor time of all nodes; cp and sync of {mebibytes} MiB: {before.TotalSeconds:0.0} and {after.TotalSeconds:0.0} s, {copied:0} MiB/s: {mebibytes / took.TotalSeconds / copied:0.00}x (wanted >= 0.25)"
            )
        );
        return 0;
    }

    private static async Task<TimeSpan> CopyAsync(BenchCluster cluster, int mebibytes)
    {
        var from = cluster.PathOf("from");
        var to = cluster.PathOf("to");
        await ShellAsync($"head -c {mebibytes}M /dev/urandom > {from} && sync {from}");
        var watch = Stopwatch.StartNew();
        await ShellAsync($"cp {from} {to} && sync {to}");
        var took = watch.Elapsed;
        File.Delete(from);
        File.Delete(to);
        return took;
    }

    private static async Task ShellAsync(string line)
    {
        using var shell = Process.Start("sh", ["-c", line]);
        await shell.WaitForExitAsync();
    }
}
