using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd;

/// <summary>
/// What tests with real processes share: a directory, and clusters and commands in it. All processes are ended and the directory is deleted
/// with the test; if it failed, it shows what the processes printed.
/// </summary>
public abstract class RealProcessTests : IAsyncDisposable
{
    private const int LinesShown = 60;

    private readonly List<RealCluster> _clusters = [];
    private readonly List<RealCluster> _shared = [];
    private readonly List<RunningProcess> _commands = [];
    private readonly List<IAsyncDisposable> _surroundings = [];

    /// <summary>The directory of this test.</summary>
    protected string Root { get; } = Directory.CreateTempSubdirectory("toystore-e2e-").FullName;

    /// <summary>Cancelled when the run is.</summary>
    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>True if the class has the <see cref="ManyProcessorsAttribute"/>.</summary>
    protected bool HasManyProcessors => GetType().IsDefined(typeof(ManyProcessorsAttribute), inherit: true);

    /// <summary>Further logs to show if the test fails.</summary>
    protected virtual IEnumerable<string> LogFiles => [];

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        var failed = TestContext.Current.TestState?.Result == TestResult.Failed;
        foreach (
            var (name, text) in _clusters
                .Concat(_shared)
                .SelectMany(cluster => cluster.Nodes)
                .Select(node => (node.Id, node.Text))
                .Concat(_commands.Select(command => ($"process {command.Id}", command.Text)))
                .Concat(failed ? LogFiles.Select(static file => (file, File.ReadAllText(file))) : [])
        )
        {
            if (failed)
            {
                var lines = text.Split('\n');
                TestContext.Current.TestOutputHelper?.WriteLine(
                    $"=== {name}, the last of {lines.Length} lines\n{string.Join('\n', lines.TakeLast(LinesShown))}"
                );
            }
        }

        foreach (var cluster in _clusters)
        {
            await cluster.DisposeAsync();
        }

        foreach (var command in _commands)
        {
            await command.DisposeAsync();
        }

        foreach (var surrounding in _surroundings)
        {
            await surrounding.DisposeAsync();
        }

        Directory.Delete(Root, recursive: true);
    }

    /// <summary>A cluster that is not started yet.</summary>
    internal RealCluster NewCluster(ClusterShape shape)
    {
        if (HasManyProcessors)
        {
            shape = shape with { HasManyProcessors = true };
        }

        var cluster = RealCluster.New(Path.Combine(Root, $"cluster{_clusters.Count + 1}"), shape);
        _clusters.Add(cluster);
        return cluster;
    }

    /// <summary>A cluster that runs.</summary>
    internal async Task<RealCluster> StartClusterAsync(ClusterShape shape)
    {
        var cluster = NewCluster(shape);
        await cluster.StartAsync(Cancel);
        return cluster;
    }

    /// <summary>The cluster that a directory has, with its <c>cluster.json</c>. It is not started yet.</summary>
    internal RealCluster OpenCluster(string directory)
    {
        _clusters.Add(RealCluster.Open(directory));
        return _clusters[^1];
    }

    /// <summary>An empty cluster that outlives the test. The class must be in the collection <see cref="SharedClusters"/>.</summary>
    internal async Task<RealCluster> SharedClusterAsync(int nodes)
    {
        var clusters = await TestContext.Current.GetFixture<SharedClusters>();
        Assert.True(clusters is not null, $"Put this class into the collection {nameof(SharedClusters)}.");
        _shared.Add(await clusters.EmptyAsync(nodes, Cancel));
        return _shared[^1];
    }

    /// <summary>A process that is ended with the test, if it still runs.</summary>
    internal RunningProcess Keep(RunningProcess process)
    {
        _commands.Add(process);
        return process;
    }

    /// <summary>Something that processes run in: it goes after them.</summary>
    internal T KeepLongest<T>(T surrounding)
        where T : IAsyncDisposable
    {
        _surroundings.Add(surrounding);
        return surrounding;
    }

    /// <summary>Runs <c>toystore</c> with these words to its end.</summary>
    internal Task<CommandResult> ToystoreAsync(params string[] words) => Keep(RunningProcess.Toystore(words)).EndAsync(Cancel);

    /// <summary>Starts a redis-server that stores nothing, and returns its port.</summary>
    protected async Task<int> StartRedisAsync()
    {
        var port = FreePorts.Take(1)[0];
        Keep(await RealRedis.StartNewestAsync(port, Root, Cancel));
        return port;
    }
}
