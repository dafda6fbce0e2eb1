using System.Security.Cryptography;
using System.Text;
using Toystore.Storage;

namespace Toystore.Cli.Init;

/// <summary>
/// The files of a new cluster. Two are the same for every kind of cluster: <c>cluster.json</c>, and <c>toystore.env</c> with the secrets,
/// which only its owner can read. The others hand these two to the nodes.
/// </summary>
internal sealed class InitFiles(string directory)
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Public = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead; // whatever the umask: nodes run as users of their own

    /// <summary>Writes the files, then prints a list of them and the next steps.</summary>
    /// <exception cref="UsageException">A file exists already, and <paramref name="replaces"/> is false. Nothing was written.</exception>
    public async Task WriteAsync(InitPlan plan, bool replaces, Terminal terminal, CancellationToken cancellationToken)
    {
        var run = plan.Kind switch
        {
            InitKind.Systemd => SystemdFiles.Of(plan, directory),
            InitKind.Kubernetes => KubernetesFiles.Of(plan, directory),
            InitKind.Compose => ComposeFiles.Of(plan, directory),
            _ => throw new InvalidOperationException($"nothing runs a cluster for {plan.Kind}"),
        };
        List<InitFile> files =
        [
            new("cluster.json", "the members and settings, the same for all nodes", Cluster(plan)),
            new("toystore.env", "the token and the gossip key: secret, readable only by you", Secrets()) { IsSecret = true },
            .. run.Files,
        ];
        if (
            !replaces
            && files.Where(file => Path.Exists(Path.Combine(directory, file.Name))).Select(file => file.Name).ToList()
                is { Count: > 0 } there
        )
        {
            throw new UsageException(
                $"{string.Join(" and ", there)} already {(there.Count == 1 ? "exists" : "exist")} in {directory}, so nothing was written. Choose another directory: toystore init DIR. Or replace the files with --force, if no node has run with them yet."
            );
        }

        Directory.CreateDirectory(directory);
        foreach (var file in files)
        {
            await WriteAsync(file, cancellationToken);
        }

        DurableFile.SyncAll(directory);
        var width = files.Max(file => file.Name.Length);
        await terminal.Output.WriteLineAsync($"Written to {directory}:");
        foreach (var file in files)
        {
            await terminal.Output.WriteLineAsync($"  {file.Name.PadRight(width)}  {file.Purpose}");
        }

        await terminal.Output.WriteLineAsync();
        await terminal.Output.WriteLineAsync(run.Next);
        if (plan.Hosts.Count < InitPlan.NodesDefault)
        {
            await terminal.Error.WriteLineAsync("With fewer than three nodes, the cluster accepts no writes while one is down.");
        }
    }

    // Replaces the file atomically, also if the power goes; a secret one is never readable by others, not even for a moment.
    private async Task WriteAsync(InitFile file, CancellationToken cancellationToken)
    {
        var path = Path.Combine(directory, file.Name);
        var beside = path + ".new";
        File.Delete(beside);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = Private;
        }

        await using (var stream = new FileStream(beside, options))
        {
            await stream.WriteAsync(Encoding.UTF8.GetBytes(file.Text + "\n"), cancellationToken);
            if (!OperatingSystem.IsWindows() && !file.IsSecret)
            {
                File.SetUnixFileMode(beside, Public);
            }

            DurableFile.Sync(stream); // before the rename: a name can reach the disk before the contents of its file
        }

        File.Move(beside, path, overwrite: true);
    }

    private static string Secrets() =>
        $"""
            # The secrets of the cluster: what clients have to send, and the key that encrypts the gossip of its nodes.
            TOYSTORE_TOKEN={Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))}
            TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}
            """;

    private static string Cluster(InitPlan plan) =>
        $$"""
            {
              "clusterId": "{{new Guid(RandomNumberGenerator.GetBytes(16))}}",
              "staleReads": "on",
              "redisMode": "standalone",
              "initialOrder": "all",
              "sentinelPort": {{plan.SentinelPort}},
              "policies": [ { "prefix": "", "policy": "replace" } ],
              "members": [
                {{string.Join(
                ",\n    ",
                plan.Members.Select(member =>
                    $$"""{ "id": "{{member.Id}}", "peer": "{{member.Peer}}", "http": "{{member.Http}}", "redis": "{{member.Redis}}" }"""
                )
            )}}
              ]
            }
            """;
}

/// <summary>The additional files for one kind of cluster, with instructions.</summary>
/// <param name="Files">The files besides the two that every cluster has.</param>
/// <param name="Next">The next steps, as text for people.</param>
internal sealed record InitRun(IReadOnlyList<InitFile> Files, string Next);

/// <summary>A file to write.</summary>
/// <param name="Name">The name of the file.</param>
/// <param name="Purpose">The purpose of the file, in a few words.</param>
/// <param name="Text">The text of the file, without the last line end.</param>
internal sealed record InitFile(string Name, string Purpose, string Text)
{
    /// <summary>True if only the owner may read the file.</summary>
    public bool IsSecret { get; init; }
}
