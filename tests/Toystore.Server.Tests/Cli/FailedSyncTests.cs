using System.Runtime.Versioning;
using Toystore.Cli.Certificates;
using Toystore.Cli.Init;
using Toystore.Cli.Moving;
using Toystore.Core;
using Toystore.Node.Access;
using Toystore.Node.Backup;
using Toystore.Storage;
using Toystore.Storage.Memory;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli;

/// <summary>A failed sync of a file is an error that names the file, and nothing is left that looks written.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed class FailedSyncTests : IDisposable
{
    private readonly FailingDisk _disk = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _disk.Dispose();

    [Fact]
    public void A_small_file_does_not_get_its_name()
    {
        AssertNames("file.new", Record.Exception(() => DurableFile.Write(_disk["file"], "text")));
        Assert.False(File.Exists(_disk["file"]));
    }

    [Fact]
    public async Task A_file_of_a_backup_is_not_stored()
    {
        AssertNames("pack", await Record.ExceptionAsync(() => new DirectoryPlace(_disk.Root).PutAsync("pack", new byte[100], Cancel)));
        Assert.Empty(Directory.GetFiles(_disk.Root));
    }

    [Fact]
    public void An_export_is_not_committed()
    {
        using (var file = new NewFile(_disk["dump.rdb"]))
        {
            file.Stream.Write("text"u8);
            AssertNames(file.Stream.Name, Record.Exception(file.Commit));
        }

        Assert.Empty(Directory.GetFiles(_disk.Root));
    }

    [Fact]
    public void An_audit_entry_is_taken_back()
    {
        var entry = new AuditEntry("ada", "", "node", "audit", "done");
        AssertNames("000001.jsonl", Record.Exception(() => new AuditFiles(_disk.Root).Append([entry], syncs: true)));
        Assert.Equal(0, new FileInfo(_disk["000001.jsonl"]).Length);
    }

    [Fact]
    public void A_private_key_is_removed_so_that_the_command_can_be_repeated()
    {
        AssertNames("ca.key", Record.Exception(() => new CertificateFolder(_disk.Root, DateTimeOffset.UtcNow).Make([(new NodeId(1), [])])));
        Assert.Empty(Directory.GetFiles(_disk.Root));
    }

    [Fact]
    public async Task The_files_of_a_new_cluster_are_not_written()
    {
        using var terminal = new TestTerminal();
        var files = new InitFiles(_disk.Root);
        var plan = InitPlan.InContainers(InitKind.Compose, "3");
        AssertNames(
            ".gitignore.new", // the first file
            await Record.ExceptionAsync(() => files.WriteAsync(plan, replaces: false, terminal.Open(), Cancel))
        );
        Assert.False(File.Exists(_disk["cluster.json"]));
    }

    [Fact]
    public void A_checkpoint_of_a_store_in_memory_is_not_made()
    {
        AssertNames("copy.partial/MEMORY", Record.Exception(() => MemoryFile.Write(_disk["copy"], level: 1, [])));
        Assert.False(Path.Exists(_disk["copy"]));
    }

    [Fact]
    public void The_refused_keys_of_a_retired_store_are_not_noted() =>
        AssertNames("REFUSED", Record.Exception(() => new RetiredStore(_disk.Root).NoteRefused(["key"])));

    // The sync of the directory may fail too, but that names no file.
    private void AssertNames(string file, Exception? problem) =>
        Assert.Contains($"{_disk[file]} could not be synced to disk", problem?.Message, StringComparison.Ordinal);
}
