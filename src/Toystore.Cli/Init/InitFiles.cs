using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Cli.Init;

/// <summary>
/// The files of a new cluster. Two are the same for every kind of cluster: <c>cluster.json</c>, and <c>toystore.env</c> with the secrets,
/// which only its owner can read. The others hand these two to the nodes. TLS adds certificates and a first user.
/// </summary>
internal sealed class InitFiles(string directory)
{
    public const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    public const UnixFileMode Public = Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead; // whatever the umask: nodes run as users of their own

    private const string GitIgnore = ".gitignore";

    /// <summary>Writes the files, then prints a list of them and the next steps.</summary>
    /// <exception cref="UsageException">A file exists already, and <paramref name="replaces"/> is false. Nothing was written.</exception>
    public async Task WriteAsync(InitPlan plan, bool replaces, Terminal terminal, CancellationToken cancellationToken)
    {
        var run = plan.Kind switch
        {
            InitKind.Systemd => SystemdFiles.Of(plan),
            InitKind.Kubernetes => KubernetesFiles.Of(plan, directory),
            InitKind.Compose => ComposeFiles.Of(plan, directory),
            _ => throw new InvalidOperationException($"nothing runs a cluster for {plan.Kind}"),
        };
        var client = plan.UsesTls ? FirstUser.Of(plan) : null;
        List<InitFile> files =
        [
            new("cluster.json", "the members and settings, the same for all nodes", Cluster(plan)),
            new("toystore.env", "the token and the cluster key: secret, readable only by you", Secrets()) { IsSecret = true },
            .. run.Files,
            .. client?.Files ?? [],
        ];
        var listed = files.ConvertAll(file => (file.Name, file.Purpose));
        var ignored = files.Where(file => file.IsSecret).Select(file => $"/{file.Name}").Append($"/{LastSteps.Backups}").ToList();
        if (plan.UsesTls)
        {
            InitCertificates.Check(plan);
            listed.Add((InitCertificates.Folder, "the CA, and the nodes' certificates and keys: secret, readable only by you"));
            ignored.AddRange($"/{InitCertificates.Folder}", $"/{InitCertificates.Folder}-was-*");
        }

        var there = listed.Select(file => file.Name).Where(name => Path.Exists(Path.Combine(directory, name))).ToList();
        if (!replaces && there.Count > 0)
        {
            throw new UsageException(
                $"{string.Join(" and ", there)} already {(there.Count == 1 ? "exists" : "exist")} in {directory}, so nothing was written. Choose another directory: toystore init DIR. Or replace the files with --force, if no node has run with them yet."
            );
        }

        Directory.CreateDirectory(directory);
        await IgnoreAsync(ignored, cancellationToken);
        listed.Add((GitIgnore, "keeps the secrets and backups out of git"));
        if (plan.UsesTls)
        {
            WriteCertificates(plan, terminal);
        }

        await WriteAndListAsync(files, listed, terminal, cancellationToken);
        string?[] steps = [plan.Program.Preface + run.Next, LastSteps.Connect(plan, directory), client?.Next, LastSteps.Finish(plan)];
        terminal.Output.WriteLine($"\n{string.Join("\n\n", steps.OfType<string>())}");
        Warn(plan, terminal);
    }

    /// <summary>Writes only the files of a run, replacing any that exist, then prints a list of them and the next steps.</summary>
    public async Task WriteAsync(InitRun run, Terminal terminal, CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(directory);
        await WriteAndListAsync(run.Files, [.. run.Files.Select(static file => (file.Name, file.Purpose))], terminal, cancellationToken);
        terminal.Output.WriteLine($"\n{run.Next}");
    }

    /// <summary>Returns a path as one word of a shell command, in quotes if it needs them.</summary>
    public static string ShellWord(string path) =>
        path.All(static letter => char.IsLetterOrDigit(letter) || letter is '/' or '.' or '-' or '_')
            ? path
            : $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private async Task WriteAndListAsync(
        IReadOnlyList<InitFile> files,
        List<(string Name, string Purpose)> listed,
        Terminal terminal,
        CancellationToken cancellationToken
    )
    {
        foreach (var file in files)
        {
            await WriteAsync(file, cancellationToken);
        }

        DurableFile.SyncAll(directory);
        var width = listed.Max(file => file.Name.Length);
        terminal.Output.WriteLine($"Written to {directory}:");
        foreach (var (name, purpose) in listed)
        {
            terminal.Output.WriteLine($"  {name.PadRight(width)}  {purpose}");
        }
    }

    private static void Warn(InitPlan plan, Terminal terminal)
    {
        if (!plan.UsesTls)
        {
            terminal.Error.WriteLine(
                "Traffic is not encrypted: the token and your data travel in plain text. "
                    + "To encrypt it, run this command again with --tls --force before you start the nodes."
            );
        }

        foreach (var region in plan.Layout.All.Where(region => plan.RegionOfHost.Count(name => name == region.Name) < region.Copies))
        {
            terminal.Error.WriteLine($"With fewer than three nodes, {region.Name} has no quorum while one is down.");
        }

        if (plan.Layout.IsEmpty && plan.Hosts.Count < InitPlan.NodesDefault)
        {
            terminal.Error.WriteLine("With fewer than three nodes, the cluster accepts no writes while one is down.");
        }
    }

    // An existing file is the user's, so it is only appended to.
    private async Task IgnoreAsync(List<string> patterns, CancellationToken cancellationToken)
    {
        var path = Path.Combine(directory, GitIgnore);
        if (!File.Exists(path))
        {
            await WriteAsync(new InitFile(GitIgnore, "", string.Join('\n', patterns)), cancellationToken);
        }
        else if (patterns.Except(await File.ReadAllLinesAsync(path, cancellationToken)).ToList() is { Count: > 0 } missing)
        {
            await File.AppendAllTextAsync(path, $"\n{string.Join('\n', missing)}\n", cancellationToken);
        }
    }

    // An old authority may have signed certificates that are still in use, so even --force keeps it.
    private void WriteCertificates(InitPlan plan, Terminal terminal)
    {
        var path = Path.Combine(directory, InitCertificates.Folder);
        var now = TimeProvider.System.GetUtcNow();
        if (Path.Exists(path))
        {
            var old = FormattableString.Invariant($"{path}-was-{now:yyyyMMdd'T'HHmmss.fff'Z'}");
            Directory.Move(path, old);
            terminal.Error.WriteLine($"The old certificates were moved to {old}.");
        }

        InitCertificates.Write(plan, path, now);
    }

    // Replaces the file atomically, also if the power goes; a secret one is never readable by others, not even for a moment.
    private async Task WriteAsync(InitFile file, CancellationToken cancellationToken)
    {
        var path = Path.Combine(directory, file.Name);
        var beside = path + ".new";
        File.Delete(beside);
        await using (var stream = PrivateFile.Open(beside, FileMode.CreateNew))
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
            # The secrets of the cluster: what clients have to send, and the key that its nodes prove to each other.
            TOYSTORE_TOKEN={Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))}
            TOYSTORE_CLUSTER_KEYS={Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}
            """;

    private static string Cluster(InitPlan plan) =>
        $$"""
            {
              "clusterId": "{{new Guid(RandomNumberGenerator.GetBytes(16))}}",
              "sentinelPort": {{plan.SentinelPort}},{{Layout(plan.Layout)}}
              "members": [
                {{string.Join(
                ",\n    ",
                plan.Members.Select(member =>
                    $$"""{ "id": "{{member.Id}}",{{RegionProperty(member.Region)}} "peer": "{{member.Peer}}", "http": "{{member.Http}}", "redis": "{{member.Redis}}" }"""
                )
            )}}
              ]
            }
            """;

    private static string RegionProperty(string? region) => region is null ? "" : $" \"region\": \"{region}\",";

    private static string Layout(RegionLayout layout) =>
        ListProperty("votingRegions", layout.Voting)
        + ListProperty("witnesses", [.. layout.All.Where(static region => region.IsWitness).Select(static region => region.Name)])
        + ListProperty("localPrefixes", layout.LocalPrefixes);

    private static string ListProperty(string name, IReadOnlyList<string> items) =>
        items.Count == 0 ? "" : $"\n  \"{name}\": {JsonSerializer.Serialize(items)},";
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
