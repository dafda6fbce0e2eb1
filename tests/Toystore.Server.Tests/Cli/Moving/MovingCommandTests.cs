using Toystore.Cli;
using Toystore.Cli.Moving.Redis;

namespace Toystore.Tests.Cli.Moving;

public sealed class MovingCommandTests
{
    [Theory]
    [InlineData("redis://cache", "cache:6379", false, null, "from the environment", null)]
    [InlineData("rediss://ada@[::1]:7000/3", "[::1]:7000", true, "ada", "from the environment", 3)]
    [InlineData("redis://:p%40ss:word@cache:1/", "cache:1", false, null, "p@ss:word", null)]
    public void An_address_of_Redis_is_read(string text, string shown, bool usesTls, string? user, string password, int? database)
    {
        var address = RedisAddress.Parse(text, name => name == RedisAddress.PasswordVariable ? "from the environment" : null);
        Assert.Equal(
            (shown, usesTls, user, password, database),
            (address.ToString(), address.UsesTls, address.User, address.Password, address.Database)
        );
    }

    [Theory]
    [InlineData("import redis://:hunter2@127.0.0.1/first", "Write the address")]
    [InlineData("import valkey://:hunter2@127.0.0.1", "must begin with redis://")]
    [InlineData("import redis://:hunter2@127.0.0.1:1/1 --db 2", "--db takes one database")]
    [InlineData("import missing.rdb", "no file or directory")]
    [InlineData("import cache.example.com:7000/2", "write redis://cache.example.com:7000/2,")]
    [InlineData("import ada:hunter2@10.0.0.9", "write redis://10.0.0.9,")]
    [InlineData("import [::1]:6379", "write redis://[::1]:6379,")]
    [InlineData("import - --files", "--files is for a directory")]
    [InlineData("import . --delete-extra", "is for a running server")]
    [InlineData("import redis://127.0.0.1:1 --keep-extra --delete-extra", "Choose one of")]
    [InlineData("export cache:6379", "--to redis://cache:6379")]
    [InlineData("export --to keys.rdb --delete-extra", "A file is replaced whole")]
    [InlineData("export", "Give either")]
    [InlineData("export copy --to -", "Give either")]
    [InlineData("export redis://:hunter2@127.0.0.1:1", "or --to with")]
    [InlineData("export --to keys.txt", "FILE.jsonl")]
    [InlineData("export --to missing/keys.rdb", "a directory that exists")]
    public async Task A_mistake_is_explained_without_the_password(string line, string advice)
    {
        using var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync([.. line.Split(' '), "--node", BrokenNode.Nobody().Authority]));
        Assert.Contains(advice, terminal.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("backup-12:30")]
    [InlineData("localhost")]
    [InlineData("./cache:6379")]
    public void An_export_treats_an_ambiguous_name_as_a_directory(string name) =>
        Assert.Null(RedisAddress.WithScheme(name, onlyIfSure: true));

    [Fact]
    public async Task An_import_stops_when_the_cluster_is_gone()
    {
        var lines = Enumerable.Range(0, 1000).Select(number => $$"""{"key":"{{number}}","type":"string","values":[{"value":"v"}]}""");
        using var terminal = new TestTerminal
        {
            Input = MovedKeys.Bytes(string.Join('\n', lines)),
            IsWatched = true,
            IsLive = true,
        };
        Assert.Equal(
            ExitCode.Unavailable,
            await terminal.RunAsync("import", "-", "--retry-for", "1ms", "--node", BrokenNode.Nobody().Authority)
        );
        Assert.Contains("STOPPED after 0 keys", terminal.Output, StringComparison.Ordinal);
        Assert.Contains("Run the command again", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_to_standard_output_prints_its_report_to_standard_error()
    {
        using var terminal = new TestTerminal();
        var nobody = BrokenNode.Nobody().Authority;
        Assert.Equal(
            ExitCode.Unavailable,
            await terminal.RunAsync("export", "--to", "-", "--json", "--retry-for", "1ms", "--node", nobody)
        );
        Assert.Empty(terminal.Output);
        Assert.Contains("\"stopped\": \"Not all keys could be listed.", terminal.Error, StringComparison.Ordinal);
    }
}
