using Toystore.Cli;
using Toystore.Cli.Dev;
using Toystore.Cli.Serve;
using Toystore.Node;

namespace Toystore.Tests.Cli.Dev;

/// <summary>What people are told who break a local cluster in a way that cannot be, and who cannot break others.</summary>
public sealed class LocalClusterTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
    private readonly List<ServeSettings> _started = [];
    private readonly TestTerminal _terminal;

    public LocalClusterTests() =>
        _terminal = new TestTerminal
        {
            StartNode = (settings, _) =>
            {
                _started.Add(settings);
                return Task.FromResult(ExitCode.Done);
            },
        };

    private string ClusterFile => new DevLayout(_directory).ClusterFile;

    public void Dispose()
    {
        _terminal.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData("n9 is not a node of", "cut", "n1,n9")]
    [InlineData("nodes on both sides", "cut", "n1,n2", "n3")]
    [InlineData("nodes on both sides", "cut", ",")]
    [InlineData("'soon' is not a duration", "slow", "n1", "soon")]
    [InlineData("delay can be at most 1m", "slow", "n1", "2m")]
    [InlineData("n9 is not a node of", "slow", "n9", "200ms")]
    [InlineData("n9 is not a node of", "pause", "n9")]
    [InlineData("n9 is not a node of", "wipe", "n9")]
    [InlineData("--delay can be at most 250ms", "--delay", "80")]
    [InlineData("--regions must be 2 or 3", "--regions", "4")]
    [InlineData("use --witness with --regions 2", "--witness")]
    [InlineData("omit --nodes", "--regions", "2", "--nodes", "4")]
    [InlineData("holds a cluster without regions", "--regions", "2")]
    [InlineData("Say which regions vote", "--regions", "2", "--fresh")]
    [InlineData("--voters east,west,north", "--regions", "3", "--fresh")]
    [InlineData("name some of east, west", "--regions", "2", "--voters", "north", "--fresh")]
    [InlineData("use it with --regions", "--voters", "east")]
    public async Task Invalid_dev_commands_are_usage_errors(string sentence, params string[] words)
    {
        File.WriteAllText(ClusterFile, Cluster().ToJson());
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync(["dev", .. words, "--data", _directory]));
        Assert.Contains(sentence, _terminal.Error, StringComparison.Ordinal);
        Assert.True(File.Exists(ClusterFile));
    }

    [Theory]
    [InlineData("n4 is not a region", "cut", "east", "n4")]
    [InlineData("n6 in east, west.", "kill", "north")]
    [InlineData("holds a cluster with the regions east, west.", "--regions", "2", "--witness")]
    [InlineData("founded with other voters", "--regions", "2", "--voters", "west")]
    public async Task Regions_that_a_cluster_does_not_have_are_usage_errors(string sentence, params string[] words)
    {
        File.WriteAllText(ClusterFile, DevCluster.InRegions(Guid.Empty, 2, hasWitness: false, ["east"], "os").ToJson());
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync(["dev", .. words, "--data", _directory]));
        Assert.Contains(sentence, _terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cut", "n1")]
    [InlineData("slow", "n1", "200ms")]
    [InlineData("pause", "n1")]
    [InlineData("wipe", "n1")]
    [InlineData("heal")]
    public async Task There_is_nothing_to_break_where_no_cluster_runs(params string[] words)
    {
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync(["dev", .. words, "--data", _directory]));
        Assert.Contains("There is no local cluster in", _terminal.Error, StringComparison.Ordinal);
        File.WriteAllText(ClusterFile, Cluster().ToJson());
        Assert.Equal(ExitCode.Failed, await _terminal.RunAsync(["dev", .. words, "--data", _directory]));
        Assert.Matches("is not running: start it with toystore dev|n1 is not running", _terminal.Error);
        Assert.False(File.Exists(new DevLayout(_directory).FaultsFile));
    }

    [Fact]
    public async Task A_node_that_founded_the_cluster_alone_keeps_its_disk()
    {
        var alone = DevCluster.New(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"), 1, 1, 3, null, null, "fsync");
        File.WriteAllText(ClusterFile, alone.ToJson());
        DevCluster.WriteAdded(ClusterFile, [.. alone.Members, alone.Next()]);
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync(["dev", "wipe", "n1", "--data", _directory]));
        Assert.Contains("n1 founded this cluster alone", _terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_node_that_dev_has_started_can_be_cut_off()
    {
        File.WriteAllText(ClusterFile, Cluster().ToJson());
        string[] serve = ["serve", "--config", ClusterFile, "--id", "n1", "--data", Path.Combine(_directory, "n1")];
        foreach (var name in (string[])["TOYSTORE_DEV", "DEV"])
        {
            _terminal.Environment[name] = _directory;
        }

        Assert.Equal(ExitCode.Done, await _terminal.RunAsync(serve));
        Assert.Equal(ExitCode.Done, await _terminal.RunAsync([.. serve, "--dev", _directory]));
        var production = new ToystoreOptions();
        var local = new ToystoreOptions();
        NodeHost.Fill(production, _started[0]);
        NodeHost.Fill(local, _started[1]);
        Assert.Equal((null, null), (production.AroundPeers, production.AroundGossip));
        Assert.False(local.AroundPeers is null || local.AroundGossip is null);

        File.WriteAllText(ClusterFile, Cluster().ToJson().Replace("127.0.0.1:9102", "10.0.0.2:9102", StringComparison.Ordinal));
        Assert.Equal(ExitCode.Usage, await _terminal.RunAsync([.. serve, "--dev", _directory]));
        Assert.Contains("--dev is only for the nodes that toystore dev starts", _terminal.Error, StringComparison.Ordinal);
    }

    private static DevCluster Cluster() => DevCluster.New(Guid.Parse("00112233-4455-6677-8899-aabbccddeeff"), 3, 1, 3, null, null, "fsync");
}
