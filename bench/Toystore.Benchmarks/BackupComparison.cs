using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using StackExchange.Redis;

namespace Toystore.Benchmarks;

/// <summary>What backups and restores of three nodes take, and what clients notice of them.</summary>
internal static class BackupComparison
{
    private const int FirstPort = 20_900;
    private const double Share = 0.3;

    private static readonly int[] Nodes = [1, 2, 3];

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var keys = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1_000_000;
        var pairs = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 3;
        var place = Directory.CreateTempSubdirectory("toystore-bench-backups-");
        try
        {
            await using (var source = new BenchCluster(Nodes.Length, FirstPort, "os"))
            {
                await source.StartAsync();
                await WriteAsync(source, Enumerable.Range(0, keys));
                var first = await BackUpAsync(output, $"backup of {keys:N0} keys", place);
                await WriteAsync(source, Enumerable.Range(0, keys / 100).Select(static key => key * 100));
                var second = await BackUpAsync(output, "after 1 % have changed", place);
                output.WriteLine(FormattableString.Invariant($"  that is {100.0 * second / first:0.0} % of the first (wanted: about 10)"));
                await BackUpAsync(output, "at rest", place);
            }

            await using var target = new BenchCluster(Nodes.Length, FirstPort, "fsync");
            await target.StartAsync();
            var began = Stopwatch.GetTimestamp();
            var added = (await RunAsync("restore", place.FullName)).GetProperty("counts").GetProperty("Added").GetInt64();
            output.WriteLine(
                FormattableString.Invariant($"restore of {added:N0} keys, fsync: {Stopwatch.GetElapsedTime(began).TotalSeconds:0} s")
            );
            await CompareAsync(output, target, pairs, place);
            return 0;
        }
        finally
        {
            place.Delete(recursive: true);
        }
    }

    private static async Task CompareAsync(TextWriter output, BenchCluster cluster, int pairs, DirectoryInfo place)
    {
        string[] load = ["--keys", "10000", "--connections", "64", "--reads", "50"];
        await cluster.RestAsync();
        var rate =
            Share
            * (await cluster.BenchAsync(Nodes, [.. load, "--duration", "5s", "--warmup", "5s"]))
                .GetProperty("operationsPerSecond")
                .GetDouble();
        string[] open = [.. load, "--no-preload", "--rate", BenchCluster.Text(rate), "--duration", "8s", "--warmup", "3s", "--retry", "1"];
        foreach (var verb in (string[])["backup", "restore"])
        {
            var times = new List<(double Reads, double Writes)>();
            for (var pair = 0; pair < pairs; pair++)
            {
                await cluster.RestAsync();
                var idle = await cluster.TryBenchAsync(Nodes, open);
                var measuring = cluster.TryBenchAsync(Nodes, open);
                await Task.Delay(TimeSpan.FromSeconds(1));
                using var work = Begin(
                    verb == "backup"
                        ? [verb, Path.Combine(place.FullName, $"{pair}")]
                        : [verb, place.FullName, "--anew", "--to", $"{pair}/"]
                );
                var busy = await measuring;
                if (work.HasExited)
                {
                    throw new InvalidOperationException($"The {verb} has ended before the load: take more keys.");
                }

                work.Kill();
                times.Add((P99(busy, "reads") / P99(idle, "reads"), P99(busy, "writes") / P99(idle, "writes")));
                output.WriteLine(
                    FormattableString.Invariant(
                        $"  p99 of reads {P99(idle, "reads"):0.0} -> {P99(busy, "reads"):0.0} ms, of writes {P99(idle, "writes"):0.0} -> {P99(busy, "writes"):0.0} ms"
                    )
                );
            }

            output.WriteLine(
                FormattableString.Invariant(
                    $"{verb} beside {rate:0} requests a second: p99 of reads {BenchCluster.Median(times.Select(static each => each.Reads)):0.00}x, of writes {BenchCluster.Median(times.Select(static each => each.Writes)):0.00}x (wanted <= 2)"
                )
            );
        }
    }

    private static async Task<long> BackUpAsync(TextWriter output, string what, DirectoryInfo place)
    {
        var before = BytesOf(place);
        var began = Stopwatch.GetTimestamp();
        await RunAsync("backup", place.FullName);
        var took = Stopwatch.GetElapsedTime(began);
        var bytes = BytesOf(place) - before;
        output.WriteLine(FormattableString.Invariant($"{what}: {took.TotalSeconds:0.0} s, {bytes:N0} bytes"));
        return bytes;

        static long BytesOf(DirectoryInfo place) => place.EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Length);
    }

    // Random values of 100 bytes, which do not compress.
    private static async Task WriteAsync(BenchCluster cluster, IEnumerable<int> keys)
    {
        using var connection = await ConnectionMultiplexer.ConnectAsync(
            $"127.0.0.1:{cluster.RedisPortOf(1)},$CLUSTER=,asyncTimeout=100000"
        );
        foreach (var some in keys.Chunk(500))
        {
            await Task.WhenAll(
                some.Select(key =>
                    connection
                        .GetDatabase()
                        .StringSetAsync($"key:{key:000000000000}", System.Security.Cryptography.RandomNumberGenerator.GetBytes(100))
                )
            );
        }

        await cluster.RestAsync();
    }

    private static async Task<JsonElement> RunAsync(params string[] words)
    {
        using var process = Begin(words);
        using var report = JsonDocument.Parse(await process.StandardOutput.ReadToEndAsync());
        return report.RootElement.Clone();
    }

    private static Process Begin(string[] words) =>
        BenchCluster.Begin(["exec", BenchCluster.Toystore, .. words, "--json", "--node", $"127.0.0.1:{FirstPort + 1}"]);

    private static double P99(JsonElement report, string kind) => BenchCluster.Milliseconds(report, kind, "p99");
}
