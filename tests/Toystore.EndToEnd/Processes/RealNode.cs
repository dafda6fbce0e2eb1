using System.Globalization;
using Toystore.Client;

namespace Toystore.EndToEnd.Processes;

/// <summary>A member of a cluster, as a process that can be killed and started again on the same data.</summary>
internal sealed class RealNode(string id, NodePlace place, IReadOnlyList<int> ports, string directory) : IAsyncDisposable
{
    /// <summary>How many ports one takes.</summary>
    public const int Ports = 4;

    /// <summary>The variable that makes a node see the processors of a large server.</summary>
    public static readonly KeyValuePair<string, string> ManyProcessors = new("DOTNET_PROCESSOR_COUNT", "24");

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<RunningProcess> _runs = [];

    public string Id => id;

    public string HttpAddress => $"{place.Host}:{HttpPort}";

    public string PeerAddress => $"{place.Host}:{PeerPort}";

    public string RedisAddress => $"{place.Host}:{RedisPort}";

    public int HttpPort => ports[0];

    public int PeerPort => ports[1];

    public int RedisPort => ports[2];

    public int SentinelPort => ports[3];

    /// <inheritdoc cref="ClusterShape.IsStandalone"/>
    public bool IsStandalone { get; init; }

    /// <inheritdoc cref="ClusterShape.HasManyProcessors"/>
    public bool HasManyProcessors { get; init; }

    public Uri Http => new("http://" + HttpAddress);

    public string DataDirectory => Path.Combine(directory, id);

    /// <summary>The level that its directory is marked with.</summary>
    public int Level => LevelOf(DataDirectory);

    /// <summary>The file it starts with.</summary>
    public string ConfigFile { get; set; } = Path.Combine(directory, "cluster.json");

    /// <summary>A member of the cluster that it joins, for one that is no founder.</summary>
    public RealNode? Joins { get; init; }

    /// <summary>True if it is told its id.</summary>
    public bool IsNamed { get; init; } = true;

    /// <summary>What it asks clients for; null for nothing, on this machine alone.</summary>
    public string? Token { get; set; }

    /// <summary>The toystore.dll that it and its commands run from the next start on.</summary>
    public string Program { get; set; } = Dotnet.ToystoreDll;

    /// <summary>Its environment from the next start on, as NAME=VALUE.</summary>
    public string[] Variables { get; set; } = [];

    /// <summary>Further words for <c>serve</c>, from the next start on.</summary>
    public string[] Flags { get; set; } = [];

    /// <summary>The process that runs, or ran last.</summary>
    public RunningProcess Process => _runs[^1];

    /// <summary>All that its processes have printed.</summary>
    public string Text => string.Join($"\n--- {id} is started again ---\n", _runs.Select(run => run.Text));

    // Members off loopback need a cluster key.
    private string[] AllVariables =>
        place.Host == NodePlace.Loopback.Host ? Variables : [$"TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(new byte[32])}", .. Variables];

    /// <summary>Returns the level that a data directory is marked with. Releases that do not know it refuse the directory.</summary>
    public static int LevelOf(string dataDirectory) =>
        int.Parse(File.ReadLines(Path.Combine(dataDirectory, "STORE")).First()["toystore store ".Length..], CultureInfo.InvariantCulture);

    /// <summary>Starts it; ready some time later.</summary>
    public void Start() =>
        _runs.Add(
            RunningProcess.Toystore(
                AllVariables is [] ? place.Before : [.. place.Before, "env", .. AllVariables],
                ServeWords(["--data", DataDirectory, .. Flags]),
                Token,
                Program,
                HasManyProcessors ? [ManyProcessors] : []
            )
        );

    /// <summary>What starts this node, with these words behind.</summary>
    public string[] ServeWords(params string[] more) =>
        [
            "serve",
            .. Joins is { } member
                ? (string[])["--join", member.HttpAddress, "--peer", PeerAddress, "--http", HttpAddress, "--redis", RedisAddress]
                : ["--config", ConfigFile],
            .. IsNamed ? (string[])["--id", id] : [],
            .. IsStandalone ? (string[])["--redis-mode", "standalone", "--sentinel-port", $"{SentinelPort}"] : [],
            "--parent-pid",
            Environment.ProcessId.ToString(),
            .. more,
        ];

    /// <summary>Starts it and waits until it takes requests.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Start();
        await ReadyAsync(cancellationToken);
    }

    /// <summary>Waits until it takes requests.</summary>
    public Task ReadyAsync(CancellationToken cancellationToken) =>
        Polling.UntilAsync($"{id} is ready", () => IsReadyAsync(cancellationToken), cancellationToken);

    /// <summary>Ends it as a power cut would.</summary>
    public Task KillAsync() => Process.KillAsync();

    /// <summary>Asks it to stop, and waits until it has.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        Process.Terminate();
        (await Process.EndAsync(cancellationToken)).Expect(0);
    }

    /// <summary>A client of this node alone, more patient than any test is slow; the caller disposes of it.</summary>
    public ToystoreHttpClient Connect() =>
        new(
            new ToystoreHttpOptions
            {
                Nodes = [Http],
                Timeout = Polling.Limit,
                ListTimeout = Polling.Limit,
                ConnectTimeout = Polling.Limit,
                RingInterval = null,
                Token = Token,
            }
        );

    /// <summary>Runs <c>toystore</c> against this node.</summary>
    public async Task<CommandResult> RunAsync(string verb, params string[] words)
    {
        await using var command = RunningProcess.Toystore([], [verb, "--node", HttpAddress, .. words], Token, Program);
        return await command.EndAsync(TestContext.Current.CancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var run in _runs)
        {
            await run.DisposeAsync();
        }

        _http.Dispose();
    }

    /// <summary>True if it takes requests.</summary>
    public async ValueTask<bool> IsReadyAsync(CancellationToken cancellationToken)
    {
        Assert.True(Process.IsRunning, $"The process of {id} has ended.");
        try
        {
            using var response = await _http.GetAsync(new Uri(Http, "/health/ready"), cancellationToken);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false; // it does not listen yet
        }
    }
}
