using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Toystore.Client;

namespace Toystore.Benchmarks;

/// <summary>
/// Nodes as processes of their own on this machine, and <c>toystore bench</c> against them as one more. Dispose it: it kills what it
/// started.
/// </summary>
internal sealed class BenchCluster : IAsyncDisposable
{
    /// <summary>The path of the executable.</summary>
    public static readonly string Toystore = typeof(BenchCluster)
        .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "ToystoreDll")
        .Value!;

    private readonly string _folder = Directory.CreateTempSubdirectory("toystore-bench-").FullName;
    private readonly List<Process?> _nodes;
    private readonly int _firstPort;
    private readonly int _founders;
    private readonly HttpClient _http = new();
    private readonly ConcurrentQueue<int> _elected = new(); // the leaders of the log, in order

    /// <summary>So many nodes, not started yet, with HTTP doors at <paramref name="firstPort"/> + 1 and so on.</summary>
    public BenchCluster(int nodes, int firstPort, string durability)
    {
        _nodes = [.. new Process?[nodes]];
        _founders = nodes;
        _firstPort = firstPort;
        Client = new ToystoreHttpClient(
            new ToystoreHttpOptions { Nodes = [new Uri($"http://127.0.0.1:{firstPort + 1}")], Timeout = TimeSpan.FromMinutes(1) }
        );
        var members = string.Join(
            ", ",
            Enumerable
                .Range(1, nodes)
                .Select(i =>
                    $$"""{"id": "n{{i:x}}", "peer": "127.0.0.1:{{firstPort + 1000 + i}}", "http": "127.0.0.1:{{firstPort + i}}", "redis": "127.0.0.1:{{RedisPortOf(i)}}"}"""
                )
        );
        File.WriteAllText(
            Path.Combine(_folder, "cluster.json"),
            $$"""{"clusterId": "0c8cf4c5-7a2c-4f0e-9d7a-51b9c3f3a7d1", "n": 3, "r": 2, "w": 2, "durability": "{{durability}}", "members": [{{members}}]}"""
        );
    }

    /// <summary>The path of the executable that the nodes run.</summary>
    public string Executable { get; init; } = Toystore;

    /// <summary>True if the nodes present themselves as single Redis servers, which earlier builds cannot.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>The node that was last elected to lead the log; 0 for a build that has none.</summary>
    public int Leader => _elected.LastOrDefault();

    /// <summary>More arguments of <c>toystore serve</c>.</summary>
    public string[] Arguments { get; init; } = [];

    /// <summary>How many nodes there have been.</summary>
    public int Count => _nodes.Count;

    /// <summary>Where Redis clients find a founder.</summary>
    public int RedisPortOf(int node) => _firstPort + 2000 + node;

    /// <summary>A client of node 1.</summary>
    public ToystoreHttpClient Client { get; }

    /// <summary>Processor time that those that run have used.</summary>
    public TimeSpan Processor =>
        _nodes.Where(node => node is not null).Aggregate(TimeSpan.Zero, (sum, node) => sum + Refreshed(node!).TotalProcessorTime);

    /// <summary>The resident memory of the nodes that run, in bytes.</summary>
    public long MemoryBytes => _nodes.OfType<Process>().Sum(static node => Refreshed(node).WorkingSet64);

    /// <summary>The size of all nodes' files, in bytes. A file may be deleted while they are listed.</summary>
    public long DiskBytes =>
        new DirectoryInfo(_folder).EnumerateFiles("*", SearchOption.AllDirectories).Sum(static file => file.Exists ? file.Length : 0);

    /// <summary>Returns the cluster as a server for Redis clients, who address node 1.</summary>
    public Contender AsContender(string name) => new(name, RedisPortOf(1), () => Processor) { AllocatedAsync = AllocatedAsync };

    /// <summary>Returns the bytes that all nodes have allocated so far.</summary>
    /// <exception cref="InvalidOperationException">A node does not answer.</exception>
    public async Task<long> AllocatedAsync()
    {
        // The status has no figures of a node that was too busy to answer in time.
        for (var attempt = 0; attempt < 30; attempt++)
        {
            var members = (await AskAsync("/v1/cluster/status")).GetProperty("members");
            var nodes = members.EnumerateArray().Select(static member => member.GetProperty("node")).ToList();
            if (nodes.TrueForAll(static node => node.ValueKind == JsonValueKind.Object))
            {
                return nodes.Sum(static node => node.GetProperty("allocatedBytes").GetInt64());
            }

            await Task.Delay(TimeSpan.FromSeconds(1));
        }

        throw new InvalidOperationException(
            "A node of the cluster does not answer. Check that it runs, and that the machine is not overloaded."
        );
    }

    /// <summary>The processes that run.</summary>
    public IEnumerable<int> ProcessIds => _nodes.Where(node => node is not null).Select(node => node!.Id);

    /// <summary>Waits until the nodes have hardly anything left to do: after many writes their stores sort for a while.</summary>
    public async Task RestAsync()
    {
        var now = Processor;
        for (var before = TimeSpan.Zero; now - before > TimeSpan.FromMilliseconds(100); before = now, now = Processor)
        {
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
    }

    /// <summary>Starts a node; <paramref name="wiped"/>: with nothing on its disk.</summary>
    public void Start(int node, bool wiped = false)
    {
        var data = Path.Combine(_folder, $"n{node}");
        if (wiped)
        {
            Directory.Delete(data, recursive: true);
        }

        string[] cluster =
            node <= _founders
                ? ["--config", Path.Combine(_folder, "cluster.json")]
                :
                [
                    "--join",
                    $"127.0.0.1:{_firstPort + 1}",
                    "--http",
                    $"127.0.0.1:{_firstPort + node}",
                    "--peer",
                    PeerOf(node),
                    "--durability",
                    "os",
                ];
        var info = InfoOf([
            "exec",
            Executable,
            "serve",
            .. cluster,
            "--id",
            $"n{node:x}",
            "--data",
            data,
            .. IsStandalone ? (string[])["--redis-mode", "standalone"] : [],
            .. Arguments,
            "--log-level",
            "Information", // says who leads
            "--parent-pid",
            $"{Environment.ProcessId}",
        ]);
        var process = Process.Start(info)!;
        _nodes[node - 1] = process;
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("This node leads the log", StringComparison.Ordinal) == true)
            {
                _elected.Enqueue(node);
            }
        };
        process.BeginOutputReadLine();
    }

    /// <summary>One more node, which joins by node 1. Returns its number.</summary>
    public int Join()
    {
        _nodes.Add(null);
        Start(Count);
        return Count;
    }

    /// <summary>Where the others find a node.</summary>
    public string PeerOf(int node) => $"127.0.0.1:{_firstPort + 1000 + node}";

    /// <summary>A file or folder of this name, beside the nodes' own.</summary>
    public string PathOf(string name) => Path.Combine(_folder, name);

    /// <summary>Starts all, waits until they serve and rest, and returns a node that does not lead the log.</summary>
    /// <remarks>In 0.9.0, node 1 runs the commands that span slots, and every node leads its share of the others.</remarks>
    public async Task<int> StartForFollowerAsync()
    {
        await StartAsync();
        await Client.IncrementAsync("elected"); // waits for a leader
        await RestAsync();
        return Leader == 2 ? 3 : 2;
    }

    /// <summary>Says which nodes have led the log, and whether that spoils a run through <paramref name="follower"/>.</summary>
    public string DescribeLeaders(int follower) =>
        _elected.ToArray() switch
        {
            [] => $"through n{follower}, without a log",
            [var leader] when leader != follower => $"through n{follower}, while n{leader} led the log",
            var leaders => $"through n{follower}, WITH SEVERAL ELECTIONS OR AT THE LEADER: n{string.Join(", n", leaders)}",
        };

    /// <summary>Starts all, and waits until they take requests.</summary>
    public async Task StartAsync()
    {
        for (var node = 1; node <= _nodes.Count; node++)
        {
            Start(node);
        }

        for (var node = 1; node <= _nodes.Count; node++)
        {
            await ReadyAsync(node);
        }
    }

    /// <summary>Kills a node.</summary>
    public async Task KillAsync(int node)
    {
        _nodes[node - 1]!.Kill();
        await _nodes[node - 1]!.WaitForExitAsync();
        _nodes[node - 1] = null;
    }

    /// <summary>Waits until a node takes requests.</summary>
    public Task ReadyAsync(int node) => ReadyAsync(_http, _firstPort + node);

    /// <summary>Waits until a door of this machine takes requests.</summary>
    public static async Task ReadyAsync(HttpClient http, int port)
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                (await http.GetAsync(new Uri($"http://127.0.0.1:{port}/health/ready"))).EnsureSuccessStatusCode();
                return;
            }
            catch (HttpRequestException) when (attempt < 1800) // on a busy machine a cluster may take minutes
            {
                await Task.Delay(100);
            }
        }
    }

    /// <summary>What node 1 answers.</summary>
    public async Task<JsonElement> AskAsync(string path)
    {
        using var answer = JsonDocument.Parse(await _http.GetByteArrayAsync(new Uri($"http://127.0.0.1:{_firstPort + 1}{path}")));
        return answer.RootElement.Clone();
    }

    /// <summary>Has every node compared with every other now.</summary>
    public async Task CompareNowAsync()
    {
        using var answer = await _http.PostAsync(new Uri($"http://127.0.0.1:{_firstPort + 1}/v1/cluster/repair"), null);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Marks a prefix as a cache of 1 GiB.</summary>
    public async Task MarkCacheAsync(string prefix)
    {
        var change = $$"""{"changes":[{"what":"cache","database":0,"prefix":"{{prefix}}","bytesMax":{{1 << 30}}}]}""";
        using var content = new StringContent(change, System.Text.Encoding.UTF8, "application/json");
        using var answer = await _http.PostAsync(new Uri($"http://127.0.0.1:{_firstPort + 1}/v1/cluster/changes"), content);
        answer.EnsureSuccessStatusCode();
    }

    /// <summary>Runs <c>toystore bench</c> against these nodes.</summary>
    public Task<JsonElement> BenchAsync(IEnumerable<int> nodes, params string[] words) => BenchAsync([.. DoorsOf(nodes), .. words]);

    /// <summary>Runs <c>toystore bench</c>.</summary>
    /// <exception cref="InvalidOperationException">Some requests failed.</exception>
    public static async Task<JsonElement> BenchAsync(params string[] words)
    {
        var report = await TryBenchAsync(words);
        return report.GetProperty("failed").GetInt64() > 0
            ? throw new InvalidOperationException("some requests failed: " + report.GetProperty("errors"))
            : report;
    }

    /// <summary>Runs <c>toystore bench</c> against these nodes; some requests may fail.</summary>
    public Task<JsonElement> TryBenchAsync(IEnumerable<int> nodes, params string[] words) => TryBenchAsync([.. DoorsOf(nodes), .. words]);

    private static async Task<JsonElement> TryBenchAsync(string[] words)
    {
        using var process = Begin(["exec", Toystore, "bench", "--json", .. words]);
        var json = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        using var report = JsonDocument.Parse(json);
        return report.RootElement.Clone();
    }

    /// <summary>Starts a .NET program.</summary>
    public static Process Begin(params string[] args) =>
        Process.Start(InfoOf(args)) ?? throw new InvalidOperationException("dotnet could not be started");

    private static ProcessStartInfo InfoOf(string[] args)
    {
        var info = new ProcessStartInfo("dotnet") { RedirectStandardOutput = true, UseShellExecute = false };

        // The order that `dev` and `init` choose. Builds without that setting would refuse its flag, but ignore its variable.
        info.Environment.TryAdd("TOYSTORE_INITIAL_ORDER", "all");
        foreach (var arg in args)
        {
            info.ArgumentList.Add(arg);
        }

        return info;
    }

    /// <summary>A percentile of a report, in milliseconds.</summary>
    public static double Milliseconds(JsonElement report, string kind, string percentile) =>
        report.GetProperty(kind).GetProperty(percentile).GetDouble() / 1000;

    /// <summary>The middle one.</summary>
    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToList();
        return (sorted[(sorted.Count - 1) / 2] + sorted[sorted.Count / 2]) / 2;
    }

    /// <summary>A number for a command line.</summary>
    public static string Text(double number) => number.ToString("0.###", CultureInfo.InvariantCulture);

    private IEnumerable<string> DoorsOf(IEnumerable<int> nodes) =>
        nodes.SelectMany(node => (string[])["--node", $"127.0.0.1:{_firstPort + node}"]);

    private static Process Refreshed(Process process)
    {
        process.Refresh();
        return process;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        for (var node = 1; node <= _nodes.Count; node++)
        {
            if (_nodes[node - 1] is not null)
            {
                await KillAsync(node);
            }
        }

        _http.Dispose();
        Client.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
