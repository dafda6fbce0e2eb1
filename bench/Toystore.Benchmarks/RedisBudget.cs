using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Toystore.Benchmarks;

/// <summary>
/// Where the processor time of a Redis request goes, by stage: samples of all nodes under load. Needs <c>perf</c> (Debian: linux-perf) and
/// the right to use it, and <c>redis-benchmark</c>.
/// </summary>
internal static class RedisBudget
{
    private const int FirstPort = 20_650;
    private const int Requests = 2_000_000;
    private static readonly string[] Verbs = ["set", "get"];

    // The first that fits a sample counts: a part of the name of its library or of its function.
    private static readonly (string Stage, string[] Parts)[] Stages =
    [
        ("RocksDB", ["librocksdb"]),
        ("kernel: sockets, files, switches", ["[kernel", "[k]"]),
        ("runtime: allocating and collecting", ["libcoreclr", "libclrgc"]),
        ("the Redis door", ["Toystore.Server."]),
        ("requests: batches, quorums", ["Toystore.Node.Quorum."]),
        ("copies: turns, rules, marks", ["Toystore.Node.Copies."]),
        ("messages between nodes", ["Toystore.Node.Peers.", "Toystore.Node.PeerService"]),
        ("versions, trees, placement", ["[Toystore.Core]"]),
        ("the store above RocksDB", ["[Toystore.Storage]"]),
        (".NET: sockets and pipes", ["System.Net.Sockets", "System.IO.Pipelines", "Kestrel", "libSystem.Native"]),
        (".NET: all else", [""]),
    ];

    public static async Task<int> RunAsync(TextWriter output, string[] args)
    {
        var nodes = args.Length > 0 ? int.Parse(args[0], CultureInfo.InvariantCulture) : 1;
        var pipeline = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 16;
        Environment.SetEnvironmentVariable("DOTNET_PerfMapEnabled", "1"); // the nodes write down what they compile,
        Environment.SetEnvironmentVariable("DOTNET_EnableWriteXorExecute", "0"); // at the addresses that perf sees
        await using var cluster = new BenchCluster(nodes, FirstPort, "os");
        await cluster.StartAsync();
        await RedisLoads.FillAsync(cluster.RedisPortOf(1), 10_000);
        foreach (var verb in Verbs)
        {
            var before = cluster.Processor;
            var load = RedisLoads.BenchmarkAsync(cluster.RedisPortOf(1), 10_000, verb, pipeline, Requests);
            var samples = await SampleAsync(cluster);
            await load;
            var each = (cluster.Processor - before).TotalMicroseconds / Requests;
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{verb.ToUpperInvariant()}, {pipeline} at a time, {nodes} node(s): {each:0.0} µs of processor time each"
                )
            );
            foreach (var (stage, share) in samples.OrderByDescending(static sample => sample.Value))
            {
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"  {each * share, 5:0.0} µs  {stage}"));
            }
        }

        foreach (var process in cluster.ProcessIds)
        {
            File.Delete($"/tmp/perf-{process}.map");
        }

        return 0;
    }

    // The share of each stage.
    private static async Task<Dictionary<string, double>> SampleAsync(BenchCluster cluster)
    {
        var file = cluster.PathOf("perf.data");
        await RunPerfAsync("record", "-q", "-F", "499", "-p", string.Join(',', cluster.ProcessIds), "-o", file, "--", "sleep", "4");
        var report = await RunPerfAsync("report", "-i", file, "--sort", "dso,symbol", "--stdio", "-q");
        var shares = new Dictionary<string, double>();
        foreach (var line in report.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var words = line.Split('%', 2);
            if (words.Length == 2 && double.TryParse(words[0], CultureInfo.InvariantCulture, out var percent))
            {
                var (stage, _) = Array.Find(Stages, stage => stage.Parts.Any(words[1].Contains));
                shares[stage] = shares.GetValueOrDefault(stage) + (percent / 100);
            }
        }

        return shares;
    }

    private static async Task<string> RunPerfAsync(params string[] words)
    {
        try
        {
            using var perf = Process.Start(new ProcessStartInfo("perf", words) { RedirectStandardOutput = true })!;
            var text = await perf.StandardOutput.ReadToEndAsync();
            await perf.WaitForExitAsync();
            return text;
        }
        catch (Win32Exception problem)
        {
            throw new InvalidOperationException("perf is not on the PATH. On Debian: apt install linux-perf", problem);
        }
    }
}
