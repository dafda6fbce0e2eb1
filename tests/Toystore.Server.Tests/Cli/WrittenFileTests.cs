using System.Runtime.Versioning;
using Toystore.Cli;
using Toystore.Storage;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli;

/// <summary>Files with users' data are private, also in a directory that is not, and lose no expiry.</summary>
public sealed class WrittenFileTests : IAsyncLifetime
{
    private const UnixFileMode ForOthers = (UnixFileMode)0b000_111_111;

    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly TemporaryDirectory _files = new();
    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        await _server.Node.SetAsync("users/ann/card", "1234", cancellationToken: Cancel);
        await _server.Node.CallAsync("SADD", ["set", "a"], Cancel);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _terminal.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("backup @")]
    [InlineData("export @")]
    [InlineData("export @new/below")]
    [InlineData("export --to @keys.rdb")]
    [InlineData("export --to @keys.jsonl")]
    [InlineData("export --to @keys.jsonl", "keys.jsonl")]
    [InlineData("get users/ann/card --output @card")]
    [InlineData("get users/ann/card --output @card", "card")]
    [InlineData("get users/ann/card --all --output @card")]
    [InlineData("get set --elements --output @set")]
    [UnsupportedOSPlatform("windows")]
    public async Task A_command_writes_only_private_files(string words, string? existing = null)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes.");
        if (existing is not null)
        {
            await File.WriteAllTextAsync(_files[existing], new string('x', 1000), Cancel);
            File.SetUnixFileMode(_files[existing], (UnixFileMode)0b110_100_100);
        }

        Assert.True(await RunAsync(words) == ExitCode.Done, _terminal.Error);
        AssertPrivate(_files.Root);
        Assert.True(existing is null || new FileInfo(_files[existing]).Length < 1000);
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task The_audit_log_a_checkpoint_and_a_small_file_are_private()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no file modes.");
        await RunAsync("export --to -");
        Assert.NotEmpty(await _server.AuditAsync());
        AssertPrivate(Directory.GetDirectories(_server.Folder, "audit", SearchOption.AllDirectories).Single());

        await using var store = new MemoryStore();
        await store.CheckpointAsync(_files["checkpoint"], Cancel);
        DurableFile.Write(_files["small"], "secret");
        AssertPrivate(_files.Root);
    }

    [Fact]
    public async Task A_directory_gets_no_value_that_expires()
    {
        await _server.Node.ExpireAsync("users/ann/card", TimeSpan.FromHours(1), Cancel);
        Assert.Equal(ExitCode.Failed, await RunAsync("export @"));
        Assert.Contains("users/ann/card: it expires", _terminal.Error, StringComparison.Ordinal);
        Assert.Equal([_files["set.toystore.jsonl"]], Directory.GetFileSystemEntries(_files.Root));
    }

    [UnsupportedOSPlatform("windows")]
    private static void AssertPrivate(string directory)
    {
        var all = Directory.GetFileSystemEntries(directory, "*", SearchOption.AllDirectories);
        Assert.NotEmpty(all);
        Assert.DoesNotContain(all, static path => (File.GetUnixFileMode(path) & ForOthers) != 0);
    }

    private Task<int> RunAsync(string words) =>
        _terminal.RunAsync([
            .. words.Split(' ').Select(word => word is ['@', .. var name] ? _files[name] : word),
            "--node",
            _server.Address.Authority,
        ]);
}
