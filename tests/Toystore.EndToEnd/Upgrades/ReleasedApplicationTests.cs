using Toystore.Core;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>An application that embeds a node, and whose packages are updated: <c>tests/Released/Application</c>.</summary>
[Collection(nameof(EarlierBuild))]
public sealed class ReleasedApplicationTests : RealProcessTests
{
    private readonly string _peer = $"127.0.0.1:{FreePorts.Take(1)[0]}";

    private string DataDirectory => Path.Combine(Root, "data");

    [Theory]
    [MemberData(nameof(EarlierBuild.Releases), MemberType = typeof(EarlierBuild))]
    public async Task An_application_runs_on_its_old_directory_from_its_first_call_on(string release, int level)
    {
        Assert.Equal("no earlier runs\nrun 1\n", await RunAsync("old", await EarlierBuild.ToystoreDllAsync(release, Cancel)));
        Assert.Equal(level, RealNode.LevelOf(DataDirectory));

        Assert.Equal("earlier runs: old\nrun 2\n", await RunAsync("updated", Dotnet.ToystoreDll));
        Assert.Equal(ClusterLevel.Newest, RealNode.LevelOf(DataDirectory));
        Assert.Equal("earlier runs: old, updated\nrun 3\n", await RunAsync("again", Dotnet.ToystoreDll));
    }

    // The folder of a release's command line has all its libraries, and the two files that tell .NET how to load them.
    private async Task<string> RunAsync(string run, string toystoreDll)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Root, run)).FullName;
        foreach (var entry in Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(toystoreDll)!))
        {
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(entry)), entry);
        }

        var application = Path.Combine(folder, Path.GetFileName(Dotnet.ReleasedApplicationDll));
        File.Copy(Dotnet.ReleasedApplicationDll, application);
        File.Copy(Path.ChangeExtension(toystoreDll, "deps.json"), Path.ChangeExtension(application, "deps.json"));
        File.Copy(Path.ChangeExtension(toystoreDll, "runtimeconfig.json"), Path.ChangeExtension(application, "runtimeconfig.json"));
        var process = Keep(RunningProcess.Start(Dotnet.Host, [application, DataDirectory, _peer, run], directory: folder));
        return (await process.EndAsync(Cancel)).Expect(0).Output;
    }
}
