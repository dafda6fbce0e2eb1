using System.Collections.Concurrent;
using System.Formats.Tar;

namespace Toystore.EndToEnd.Processes;

/// <summary>
/// The command line of an earlier commit, built from the history of this repository: once for each commit, and kept for all
/// clones in <c>~/.cache/toystore/earlier</c>.
/// </summary>
internal static class EarlierBuild
{
    /// <summary>The commit of 0.7.0, the oldest release of the newest level.</summary>
    public const string OldestPeer = "cecd115";

    /// <summary>The commit of the last release, 0.8.0.</summary>
    public const string LastRelease = "30dc537";

    // Two cores build for other tests at the same time.
    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(10);

    // Tests that run at the same time share one build.
    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Builds = new();

    /// <summary>The commit of each release, and the level at which it founds a cluster.</summary>
    public static TheoryData<string, int> Releases =>
        new()
        {
            { "5999143", 1 },
            { "056d2e3", 5 },
            { "f0b1760", 6 },
            { OldestPeer, 7 },
        };

    /// <summary>The path of its toystore.dll.</summary>
    public static Task<string> ToystoreDllAsync(string commit, CancellationToken cancellationToken) =>
        Builds.GetOrAdd(commit, _ => new(() => BuildAsync(commit, cancellationToken))).Value;

    private static async Task<string> BuildAsync(string commit, CancellationToken cancellationToken)
    {
        var built = Path.Combine(Machine.Cache, "earlier", commit);
        if (!Directory.Exists(built))
        {
            var sources = built + ".sources"; // what a run left behind that was killed, the next one replaces
            await UnpackAsync(commit, sources, cancellationToken);
            await RunAsync(
                Dotnet.Host,
                [
                    "build",
                    "src/Toystore.Cli",
                    "--configuration",
                    "Release",
                    "-nodeReuse:false",
                    "-p:RunAnalyzers=false",
                    "-p:GenerateDocumentationFile=false",
                ],
                sources,
                cancellationToken
            );
            Directory.Move(Path.Combine(sources, "src", "Toystore.Cli", "bin", "Release", "publish"), built);
            Directory.Delete(sources, recursive: true);
        }

        return Path.Combine(built, "toystore.dll");
    }

    private static async Task UnpackAsync(string commit, string folder, CancellationToken cancellationToken)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }

        Directory.CreateDirectory(folder);
        var archive = Path.Combine(folder, "sources.tar");
        var archived = await RunGitAsync(["archive", "--output", archive, commit], cancellationToken);
        Assert.SkipWhen(
            archived.ExitCode != 0 && (await RunGitAsync(["rev-parse", "--is-shallow-repository"], cancellationToken)).Output != "false\n",
            $"This checkout has no history, so commit {commit} cannot be built. A shallow clone gets it with: git fetch --unshallow"
        );
        Assert.True(
            archived.ExitCode == 0,
            $"This test builds commit {commit} from the history of the repository, and git does not find it there: {archived.Error.Trim()}"
        );
        await TarFile.ExtractToDirectoryAsync(archive, folder, overwriteFiles: false, cancellationToken);
    }

    private static Task<CommandResult> RunGitAsync(string[] words, CancellationToken cancellationToken) =>
        EndAsync("git", words, Dotnet.Repository, cancellationToken);

    private static async Task RunAsync(string program, string[] words, string directory, CancellationToken cancellationToken) =>
        (await EndAsync(program, words, directory, cancellationToken)).Expect(0);

    private static async Task<CommandResult> EndAsync(string program, string[] words, string directory, CancellationToken cancellationToken)
    {
        await using var command = RunningProcess.Start(program, words, directory: directory, environment: Dotnet.ForBuilds);
        return await command.EndAsync(cancellationToken, BuildTimeout);
    }
}
