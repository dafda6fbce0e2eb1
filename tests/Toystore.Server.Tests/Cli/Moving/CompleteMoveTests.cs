using Toystore.Cli;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Moving;

/// <summary>A move with files that exits with 0 leaves the target with the keys of its source, no fewer and no more.</summary>
public sealed class CompleteMoveTests : IAsyncLifetime
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly TemporaryDirectory _files = new();
    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private ToystoreNode Store => _server.Node;

    private IEnumerable<string> Files =>
        Directory
            .GetFiles(_files["copy"], "*", SearchOption.AllDirectories)
            .Select(path => Path.GetRelativePath(_files["copy"], path).Replace('\\', '/'))
            .Order(StringComparer.Ordinal);

    public async ValueTask InitializeAsync() => _server = await GuardedServer.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _terminal.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task A_second_export_stops_until_it_is_told_to_keep_or_delete_the_files_that_the_cluster_lacks()
    {
        await Store.CallAsync("MSET", ["a/b/session", "ann", "retyped", "v", "stays", "v"], Cancel);
        await Store.CallAsync("SADD", ["odd//set", "a"], Cancel);
        await RunAsync("export @copy");
        await RunAsync("export @copy");
        await Store.CallAsync("DEL", ["a/b/session", "retyped"], Cancel);
        await Store.CallAsync("SADD", ["retyped", "a"], Cancel);

        await RunAsync("export @copy", ExitCode.Failed, "session, retyped. Choose one of");
        Assert.Equal(["a/b/session", "odd/%2F/set.toystore.jsonl", "retyped", "stays"], Files);

        await RunAsync("export @copy --keep-extra");
        Assert.Equal(5, Files.Count());

        await Store.SetAsync("a", "in the place of a directory", cancellationToken: Cancel);
        await RunAsync("export @copy --delete-extra", says: "retyped: deleted");
        Assert.Equal(["a", "odd/%2F/set.toystore.jsonl", "retyped.toystore.jsonl", "stays"], Files);
    }

    [Fact]
    public async Task An_export_deletes_nothing_behind_a_link()
    {
        await Store.SetAsync("k", "v", cancellationToken: Cancel);
        await RunAsync("export @outside");
        await Store.RemoveAsync("k", Cancel);
        Directory.CreateDirectory(_files["copy"]);
        Directory.CreateSymbolicLink(Path.Combine(_files["copy"], "link"), _files["outside"]);
        await RunAsync("export @copy --delete-extra");
        Assert.Single(Directory.GetFiles(_files["outside"]));
    }

    [Fact]
    public async Task A_directory_gets_no_value_that_would_come_back_changed()
    {
        await Store.CallAsync("MSET", ["https://a/b", "v", "fine", "v"], Cancel);
        await Store.PutAsync("packed", new Value("v"u8.ToArray()) { ContentEncoding = "gzip" }, cancellationToken: Cancel);
        await RunAsync("export @copy", ExitCode.Failed, "packed: it has a content encoding");
        Assert.Equal(["fine"], Files);
    }

    [Fact]
    public async Task A_directory_needs_its_database_named_if_another_has_keys_with_the_prefix()
    {
        await Store.SetAsync("shop:a", "v", cancellationToken: Cancel);
        await Store.InDatabase(15).SetAsync("other", "v", cancellationToken: Cancel);
        await RunAsync("export @copy", ExitCode.Failed, "database 15 has keys too");
        Assert.False(Directory.Exists(_files["copy"]));
        await RunAsync("export @shop --prefix shop:");
        await RunAsync("export @copy --db 15");
        await RunAsync("export @copy --db 15");
        Assert.Equal(["other"], Files);
    }

    [Fact]
    public async Task Siblings_fail_an_export_to_Redis_unless_the_last_write_is_asked_for()
    {
        var beside = new WriteOptions { Policy = ConflictPolicy.Siblings };
        await Store.PutAsync("cart", new Value("eggs"u8.ToArray()), beside, Cancel);
        await Store.PutAsync("cart", new Value("milk"u8.ToArray()), beside, Cancel);
        await RunAsync("export --to @keys.rdb", ExitCode.Failed, "--policy lww");
        await RunAsync("export --to @keys.rdb --policy lww");
    }

    [Fact]
    public async Task An_import_of_an_RDB_file_stops_until_it_is_told_to_keep_or_delete_what_the_file_lacks()
    {
        // The file has the key a, and the key b with an expiry in 1970.
        _terminal.Input = MovedKeys.Bytes("REDIS0004\0\u0001a\u0001v\u00fd\u0001\0\0\0\0\u0001b\u0001v\u00ff");
        await Store.CallAsync("MSET", ["shop:a", "old", "shop:b", "old", "shop:c", "old", "other", "v"], Cancel);
        await RunAsync("import - --prefix shop:", ExitCode.Failed, "2 keys that the source lacks: shop:b, shop:c");
        Assert.Equal("old", await Store.GetStringAsync("shop:a", Cancel));

        await RunAsync("import - --prefix shop: --keep-extra");
        Assert.Equal(4, await Store.KeysAsync("", Cancel).CountAsync(Cancel));

        await RunAsync("import - --prefix shop: --delete-extra");
        Assert.Equal(["other", "shop:a"], await Store.KeysAsync("", Cancel).Select(static key => $"{key}").Order().ToListAsync(Cancel));
    }

    [Theory]
    [InlineData("", ExitCode.Failed, "is empty")]
    [InlineData("""{"key":"a","type":"string","values":[{"value":"v"}]}""", ExitCode.Usage, "deletes nothing")]
    public async Task Nothing_is_deleted_for_an_input_that_may_be_cut_short(string input, int exitCode, string says)
    {
        _terminal.Input = MovedKeys.Bytes(input);
        await Store.SetAsync("k", "v", cancellationToken: Cancel);
        await RunAsync("import - --delete-extra", exitCode, says);
        Assert.True(await Store.ExistsAsync("k", Cancel));
    }

    private async Task RunAsync(string words, int exitCode = ExitCode.Done, string says = "")
    {
        var line = words.Split(' ').Select(word => word is ['@', .. var name] ? _files[name] : word);
        var found = await _terminal.RunAsync([.. line, "--node", _server.Address.Authority]);
        Assert.True(found == exitCode, $"{words}: {found}\n{_terminal.Output}\n{_terminal.Error}");
        Assert.Contains(says, _terminal.Error, StringComparison.Ordinal);
    }
}
