using System.IO.Compression;
using System.Runtime.InteropServices;
using Toystore.EndToEnd.Hosting;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Packaging;

/// <summary>The installation from a git URL, as the manual has it.</summary>
public sealed class PackTests : RealProcessTests
{
    [Fact]
    [FullCheck]
    public async Task A_clone_makes_packages_and_a_tool_with_one_platform_on_which_the_game_runs()
    {
        var clone = Path.Combine(Root, "clone");
        var game = Path.Combine(Root, "game");
        var feed = Path.Combine(clone, "artifacts", "packages");
        await RunAsync("git", "clone", "--quiet", "--depth", "1", $"file://{Dotnet.Repository}", clone);
        await RunAsync(Path.Combine(clone, "pack"));
        using (
            var tool = ZipFile.OpenRead(Directory.GetFiles(feed, $"Toystore.Cli.{RuntimeInformation.RuntimeIdentifier}.*.nupkg").Single())
        )
        {
            Assert.DoesNotContain(tool.Entries, static file => file.Name is "rocksdb.dll" or "librocksdb.dylib");
            Assert.Contains(tool.Entries, static file => file.FullName == $"tools/net11.0/{RuntimeInformation.RuntimeIdentifier}/toystore"); // as init says
        }

        await RunAsync(Dotnet.Host, "tool", "install", "Toystore.Cli", "--add-source", feed, "--tool-path", Path.Combine(Root, "tool"));
        string[] init = ["init", Path.Combine(Root, "cluster"), "--for", "compose"];
        var steps = (await Keep(RunningProcess.Start(Path.Combine(Root, "tool", "toystore"), init)).EndAsync(Cancel)).Expect(0).Output;
        Assert.Contains($"toystore.Dockerfile {Path.Combine(Root, "tool", ".store")}", steps, StringComparison.Ordinal);

        await File.WriteAllTextAsync(
            Path.Combine(Root, "nuget.config"),
            $"""<configuration><packageSources><add key="ours" value="{feed}" /></packageSources></configuration>""",
            Cancel
        );
        await RunAsync(Dotnet.Host, "new", "web", "--output", game);
        await RunAsync(Dotnet.Host, "add", game, "package", "Toystore.Client");
        await RunAsync(Dotnet.Host, "add", game, "package", "Toystore.Locks");
        File.Copy(Path.Combine(clone, "samples", "Game", "Program.cs"), Path.Combine(game, "Program.cs"), overwrite: true);
        await RunAsync(Dotnet.Host, "build", game, "--output", Path.Combine(Root, "built"), "-nodeReuse:false");

        var cluster = NewCluster(new ClusterShape(3) { Durability = "os" });
        var installed = Directory.GetFiles(Path.Combine(Root, "tool", ".store"), "toystore.dll", SearchOption.AllDirectories).Single();
        cluster.Nodes.ToList().ForEach(node => node.Program = installed);
        await cluster.StartAsync(Cancel);
        using var browser = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };
        var nodes = string.Join(',', cluster.Nodes.Select(node => node.HttpAddress));
        Keep(
            RunningProcess.Start(
                Dotnet.Host,
                [Path.Combine(Root, "built", "game.dll"), "--urls", $"{browser.BaseAddress}", "--ConnectionStrings:store", nodes]
            )
        );
        await new GameContract(browser).CheckAsync(cluster[2].KillAsync);
    }

    private async Task RunAsync(string program, params string[] words) =>
        (await Keep(RunningProcess.Start(program, words, directory: Root)).EndAsync(Cancel, TimeSpan.FromMinutes(20))).Expect(0);
}
