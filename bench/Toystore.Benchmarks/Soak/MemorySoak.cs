using System.CommandLine;
using System.Diagnostics;
using System.Globalization;

namespace Toystore.Benchmarks.Soak;

/// <summary>Runs a <see cref="MixedLoad"/> on three nodes for hours, and prints the parts of their memory once a minute.</summary>
internal static class MemorySoak
{
    private const int FirstPort = 20_750;
    private const int Nodes = 3;

    /// <summary>Runs the benchmark.</summary>
    public static Task<int> RunAsync(TextWriter output, string[] args)
    {
        var minutes = BenchOptions.Count("--minutes", 120, "The length of the run.");
        var heap = BenchOptions.Count("--heap", 256, "Each node's heap limit, in MiB.");
        var rate = BenchOptions.Count("--rate", 2, "Steps a second, each of about 35 requests.");
        var command = new RootCommand("Shows where the memory of three nodes levels off, in MiB.") { minutes, heap, rate };
        command.SetAction(
            (parsed, cancellationToken) =>
                RunAsync(output, parsed.GetValue(minutes), parsed.GetValue(heap), parsed.GetValue(rate), cancellationToken)
        );
        return command.Parse(args).InvokeAsync();
    }

    private static async Task RunAsync(TextWriter output, int minutes, long heapMebibytes, int rate, CancellationToken cancellationToken)
    {
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{heapMebibytes << 20:x}"); // the nodes inherit it
        await using var cluster = new BenchCluster(Nodes, FirstPort, "fsync") { IsStandalone = true };
        await cluster.StartAsync();
        using var load = new MixedLoad([.. Enumerable.Range(1, Nodes).Select(cluster.RedisPortOf)], rate);
        using var http = new HttpClient();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(Math.Max(1, 1000 / rate)));
        output.WriteLine(
            "| minute | node | resident | heap in use | heap committed | block cache | record cache | keys | requests | errors |\n|---|---|---|---|---|---|---|---|---|---|"
        );
        var began = Stopwatch.GetTimestamp();
        for (var minute = 0; minute <= minutes; minute++)
        {
            while (Stopwatch.GetElapsedTime(began).TotalMinutes < minute && await pace.WaitForNextTickAsync(cancellationToken))
            {
                load.Step();
            }

            var keys = load.CountKeys();
            for (var node = 1; node <= Nodes; node++)
            {
                var page = await http.GetStringAsync(new Uri($"http://127.0.0.1:{FirstPort + node}/metrics"), cancellationToken);
                output.WriteLine($"| {minute} | n{node} | {MemoryIn(page)} | {keys} | {load.Counts.Requests} | {load.Counts.Errors} |");
            }
        }
    }

    private static string MemoryIn(string metricsPage)
    {
        long[] bytes =
        [
            Sum("dotnet_process_memory_working_set"),
            Sum("dotnet_gc_last_collection_heap_size") - Sum("dotnet_gc_last_collection_heap_fragmentation"),
            Sum("dotnet_gc_last_collection_memory_committed"),
            Sum("toystore_store_cache_blocks"),
            Sum("toystore_store_cache_records"),
        ];
        return string.Join(" | ", bytes.Select(static each => each >> 20));

        long Sum(string metric) =>
            metricsPage
                .Split('\n')
                .Where(line => line.StartsWith(metric, StringComparison.Ordinal))
                .Sum(static line => long.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }
}
