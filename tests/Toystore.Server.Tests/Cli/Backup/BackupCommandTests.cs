using System.Text.Json;
using Toystore.Cli;
using Toystore.Node.Backup;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Backup;

/// <summary>The commands against a real node in this process, and a real directory.</summary>
public sealed class BackupCommandTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("toystore-backup-");
    private Uri _node = BrokenNode.Nobody();
    private string _output = "";
    private string _error = "";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task A_backup_is_made_listed_rehearsed_and_restored_as_it_was_at_a_time()
    {
        await using var server = await StartAsync();
        await File.WriteAllTextAsync($"{_folder}/key", Convert.ToBase64String(new byte[32]), Cancel);
        var redis = await server.ConnectAsync();
        await redis.AskAsync("SET k first");
        await redis.AskAsync("XADD stream 1-1 a b");
        await redis.AskAsync("XGROUP CREATE stream group 0");
        await redis.AskAsync("XREADGROUP GROUP group me STREAMS stream >");
        var pending = await redis.AskAsync("XPENDING stream group");
        await RunAsync("backup PLACE --backup-key PLACE/key --json");
        using var first = JsonDocument.Parse(_output);
        await redis.AskAsync("SET k second");
        await RunAsync("backup PLACE --backup-key PLACE/key", says: "2 keys, complete, key ");
        await RunAsync("backup PLACE", ExitCode.Failed, "Pass the key's file with --backup-key");
        await RunAsync("backup list PLACE", says: first.RootElement.GetProperty("id").GetString());
        await RunAsync("backup verify PLACE --rehearse --backup-key PLACE/key", says: "2 were restored");
        await RunAsync("restore PLACE", ExitCode.Failed, "is encrypted");

        await redis.AskAsync("DEL stream");
        await RunAsync(
            $"restore PLACE --backup-key PLACE/key --replace --at {first.RootElement.GetProperty("ended").GetString()}",
            says: "1 was replaced"
        );
        Assert.Equal(
            (pending, true),
            (await redis.AskAsync("XPENDING stream group"), (await redis.AskAsync("GET k")).Contains("first", StringComparison.Ordinal))
        );
        await RunAsync("restore PLACE --backup-key PLACE/key --at 1h", ExitCode.NotFound, "no finished backup at 1h");
        await RunAsync("restore PLACE --backup-key PLACE/key --resume", ExitCode.NotFound, "no unfinished restore");
        await RunAsync("backup prune PLACE --keep 1d:monthly --dry-run", says: " would be removed.");
        await RunAsync($"backup remove PLACE {first.RootElement.GetProperty("id")}");
        await RunAsync("backup verify PLACE --backup-key PLACE/key", says: "undamaged");
        Assert.Equal(
            ["token http toy|backup allowed a backup", "token http toy|restore allowed a restore"],
            (await server.AuditAsync()).Where(static line => line.Contains("toy|")).Distinct()
        );
    }

    [Fact]
    public async Task A_damaged_backup_is_refused_by_the_name_of_the_file_and_never_passed_over_for_an_older_one()
    {
        await using var server = await StartAsync();
        await server.Node.PutAsync(
            "k",
            new Value(System.Security.Cryptography.RandomNumberGenerator.GetBytes(5000)),
            cancellationToken: Cancel
        );
        await RunAsync("backup PLACE");
        await RunAsync("backup PLACE");
        await server.Node.DeleteAsync("k", cancellationToken: Cancel);
        var pack = _folder
            .GetFiles(new string('?', 64), SearchOption.AllDirectories)
            .Where(static file => file.Extension == "")
            .MaxBy(static file => file.Length)!;
        var bytes = await File.ReadAllBytesAsync(pack.FullName, Cancel);
        await File.WriteAllBytesAsync(pack.FullName, bytes[..100], Cancel);
        await RunAsync(
            "restore PLACE",
            ExitCode.Failed,
            $"{pack.FullName} ends at byte 100 instead of {bytes.Length}.\nThe backup is damaged, and nothing was written."
        );

        bytes[100] ^= 1;
        await File.WriteAllBytesAsync(pack.FullName, bytes, Cancel);
        await RunAsync("restore PLACE", ExitCode.Failed, "The restore is NOT finished");
        var older = _folder.GetFiles("*Z-*.json", SearchOption.AllDirectories).Min(static file => file.Name)![..^5];
        foreach (var other in (string[])["", " --resume --replace", $" --resume --at {older}", " --resume --expired 1h"])
        {
            await RunAsync($"restore PLACE{other}", ExitCode.Usage, "is not finished: --at 2");
        }

        await RunAsync("restore PLACE --anew --replace", ExitCode.Failed, "The restore is NOT finished");
        await RunAsync("restore PLACE --resume --missing", ExitCode.Usage, "--replace --prefix ''");
        await RunAsync("restore PLACE --resume --skip-damaged", ExitCode.Failed, "Keys of slots 7629 are NOT restored");
        await RunAsync("backup verify PLACE", ExitCode.Failed, "DAMAGED in slots 7629");

        var newest = _folder.GetFiles("*Z-*.json", SearchOption.AllDirectories).MaxBy(static file => file.Name)!;
        await File.WriteAllTextAsync(newest.FullName, """{"format":1,""", Cancel);
        await RunAsync("restore PLACE", ExitCode.Failed, $"{newest.FullName} is damaged or cut off near byte");
    }

    [Fact]
    public async Task A_prefix_that_no_key_of_the_backup_has_fails_a_restore_and_deletes_nothing()
    {
        await using var server = await StartAsync();
        await server.Node.SetAsync("shop:a", "v", cancellationToken: Cancel);
        await RunAsync("backup PLACE");
        await server.Node.SetAsync("new:a", "v", cancellationToken: Cancel);
        foreach (var options in (string[])["", " --dry-run", " --exact"])
        {
            await RunAsync($"restore PLACE --prefix new:{options}", ExitCode.NotFound, "no key that begins with 'new:'");
        }

        Assert.True(await server.Node.ExistsAsync("new:a", Cancel));
        await RunAsync("restore PLACE --prefix shop:");
    }

    [Fact]
    public async Task A_restore_that_has_left_half_a_collection_is_abandoned_only_for_one_that_replaces_it()
    {
        await using var server = await StartAsync();
        await server.Node.CallAsync("RPUSH", ["list", .. Enumerable.Range(0, 2100).Select(static number => $"{number}")], Cancel);
        await RunAsync("backup PLACE");
        await server.Node.RemoveAsync("list", Cancel);
        var target = await server.Node.Backup.BackupStateAsync(Cancel);
        var archive = new Archive(new DirectoryPlace(_folder.FullName), target.Cluster, BackupKey.None);
        var id = Assert.Single(await archive.BackupsAsync(Cancel));
        var killed = RestoreRun.Begin(target, new RestoreOrder(id, RestoreMode.Missing, "", null, null));
        killed.Decided = Restored.Added;
        await archive.WriteAsync($"{Archive.Restores}{killed.Cluster}.json", killed, BackupJson.Default.RestoreState, Cancel);
        await server.Node.CallAsync("RPUSH", ["list", "0"], Cancel);

        foreach (var options in (string[])["", " --beside", " --replace --to old/", " --exact --prefix l"])
        {
            await RunAsync($"restore PLACE --anew{options}", ExitCode.Usage, "half of a large collection");
        }

        await RunAsync("restore PLACE --anew --replace", says: "1 was replaced");
        await RunAsync("restore PLACE --anew");
    }

    [Fact]
    public async Task A_node_backs_up_to_its_own_place_on_request()
    {
        await using var server = await StartAsync(node =>
        {
            node.Backup.To = _folder.FullName;
            node.Backup.Every = null;
        });
        await server.Node.PutAsync("k", new Value("v"u8.ToArray()), cancellationToken: Cancel);
        await RunAsync("backup", says: "1 key, complete");
        await RunAsync("backup PLACE --backup-key ", ExitCode.Failed, "backup key is empty");
        await File.WriteAllTextAsync($"{_folder}/key", Convert.ToBase64String(new byte[32]), Cancel);
        await RunAsync("restore PLACE --backup-key PLACE/key", ExitCode.Failed, "is not encrypted");
        await RunAsync("backup verify PLACE --sample 1%", says: "undamaged");

        await RunAsync("backup PLACE --backup-key PLACE/key");
        await RunAsync("backup", ExitCode.Failed, "has backups that are encrypted");
    }

    [Fact]
    public async Task A_user_needs_all_keys_and_leaves_nothing_at_the_place_without_them()
    {
        await using var server = await StartAsync();
        await server.SetAsync("narrow", "+@all ~shop:*");
        await server.SetAsync("copier", "+toy|backup %R~*");
        await RunAsync("backup PLACE --prefix shop:", ExitCode.Usage, "It needs %R~*", "narrow");
        Assert.Empty(_folder.GetFileSystemInfos());
        await RunAsync("backup PLACE", user: "copier");
        await RunAsync("restore PLACE", ExitCode.Usage, "lacks the right 'toy|restore'", "copier");
        await RunAsync("restore PLACE", ExitCode.Usage, "It needs ~*", "narrow");
        await RunAsync("backup", ExitCode.Failed, "has no backup destination");
    }

    [Theory]
    [InlineData("backup PLACE", ExitCode.Unavailable, "No node accepts a connection")]
    [InlineData("backup lst", ExitCode.Usage, "write ./lst")]
    [InlineData("backup --full", ExitCode.Usage, "--full needs a location")]
    [InlineData("backup list PLACE", ExitCode.NotFound, "has no backups")]
    [InlineData("backup list gs://bucket", ExitCode.Usage, "The location must be a directory, or s3://")]
    [InlineData("backup verify PLACE --sample 0%", ExitCode.Usage, "--sample must be a percentage")]
    [InlineData("backup prune PLACE --keep 7", ExitCode.Usage, "--keep is not a valid rule")]
    [InlineData("restore PLACE --replace --beside", ExitCode.Usage, "Choose one of")]
    [InlineData("restore PLACE --exact --to x", ExitCode.Usage, "--exact cannot be combined")]
    public Task An_invalid_command_says_what_to_do(string words, int code, string says) => RunAsync(words, code, says);

    private async Task<GuardedServer> StartAsync(Action<Toystore.Node.ToystoreOptions>? more = null)
    {
        var server = await GuardedServer.StartAsync(more);
        _node = server.Address;
        return server;
    }

    private async Task RunAsync(string words, int code = ExitCode.Done, string? says = "", string? user = null)
    {
        using var terminal = user is null
            ? new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } }
            : new TestTerminal { Environment = { ["TOYSTORE_USER"] = user, ["TOYSTORE_SECRET"] = GuardedServer.Secret } };
        var found = await terminal.RunAsync([
            .. words.Split(' ').Select(word => word.Replace("PLACE", _folder.FullName, StringComparison.Ordinal)),
            "--node",
            _node.Authority,
        ]);
        _output = terminal.Output;
        _error = terminal.Error;
        Assert.True(
            found == code && (_output + _error).Contains(says!, StringComparison.Ordinal),
            $"{words}: {found}\n{_output}\n{_error}"
        );
    }
}
