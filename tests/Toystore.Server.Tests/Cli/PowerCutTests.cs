using System.Runtime.Versioning;
using Toystore.Cli.Init;
using Toystore.Cli.Serve;
using Toystore.Core;
using Toystore.Storage;
using Toystore.Storage.Rocks;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli;

/// <summary>The files that the command line writes survive a power cut.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class PowerCutTests : IDisposable
{
    private readonly PowerCutDisk _disk = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void The_node_id_and_cluster_id_survive_a_power_cut_after_the_first_start()
    {
        var cluster = ClusterIdFile.ReadOrCreate(_disk["data"], Guid.NewGuid(), "");
        new OwnId(_disk["data"]).Note(new NodeId(7));
        _disk.CutPower();
        Assert.Equal(cluster, ClusterIdFile.ReadOrCreate(_disk["data"], Guid.NewGuid(), ""));
        Assert.Equal(new NodeId(7), new OwnId(_disk["data"]).Find(null, null, default));
    }

    [Fact]
    public async Task The_files_of_a_new_cluster_survive_a_power_cut_right_after_init()
    {
        var directory = _disk["new/cluster"];
        await InitAsync(directory);
        var written = Read();
        Assert.Equal(5, written.Count);
        _disk.CutPower();
        Assert.Equal(written, Read());

        List<(string, UnixFileMode, string)> Read() =>
            [.. Directory.GetFiles(directory).Order().Select(file => (file, File.GetUnixFileMode(file), File.ReadAllText(file)))];
    }

    [Fact]
    public async Task A_file_of_a_new_cluster_is_whole_as_soon_as_it_has_its_name()
    {
        Directory.CreateDirectory(_disk["toystore.env.new"]); // in the way of the second file
        Assert.NotNull(await Record.ExceptionAsync(() => InitAsync(_disk.Root)));
        var mode = File.GetUnixFileMode(_disk["cluster.json"]);
        var text = File.ReadAllText(_disk["cluster.json"]);
        DirectorySync.Sync(_disk.Root); // the names, not what is in the files
        _disk.CutPower();
        Assert.Equal((mode, text), (File.GetUnixFileMode(_disk["cluster.json"]), File.ReadAllText(_disk["cluster.json"])));
    }

    private static async Task InitAsync(string directory)
    {
        using var terminal = new TestTerminal();
        var plan = InitPlan.InContainers(InitKind.Compose, "3");
        await new InitFiles(directory).WriteAsync(plan, replaces: false, terminal.Open(), Cancel);
    }
}
