using System.Text;
using Toystore.Cli;
using Toystore.Cli.Commands;
using Toystore.Cli.Serve;

namespace Toystore.Tests.Cli.Commands;

public sealed class UserFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("user a on ~é\"x alldbs +@all -hexpire\r\n\r\n# a comment\r\nuser b off\r\n")]
    [InlineData(" 1) \"user a on ~\\xc3\\xa9\\\"x alldbs +@all -hexpire\"\n 2) \"user b off\"\n")]
    [InlineData("\"user a on ~\\xc3\\xa9\\\"x alldbs +@all -hexpire\",\"user b off\"\n")]
    [InlineData("[\"user a on ~é\\\"x alldbs +@all -hexpire\",\"user b off\"]\n")]
    public void Users_are_read_as_servers_and_redis_cli_write_them(string text) =>
        Assert.Equal(
            ["a reset on ~é\"x alldbs +@all -hexpire", "b reset off"],
            UserFile.Read(text, "f").Select(static change => $"{change.Name} {string.Join(' ', change.Rules!)}")
        );

    [Theory]
    [InlineData("user b on -flushal", "user b: Error in ACL SETUSER modifier '-flushal': Unknown command")]
    [InlineData("user b on db=x +@all", "user b: Error in ACL SETUSER modifier 'db=x': Syntax error")]
    [InlineData("user b on (+get", "user b: Unmatched parenthesis")]
    [InlineData("user b #abc", "user b: Error in ACL SETUSER modifier '#abc': The password hash")]
    [InlineData("user app:prod on", "user app:prod: A name has")]
    [InlineData("role r on", "role r: r is a role")]
    [InlineData("1) \"user b ~\\xe9\"", "A rule has bytes that are not UTF-8")]
    [InlineData("maxmemory 1gb", "A line must look like")]
    public void An_error_names_its_line_and_its_user(string line, string problem)
    {
        var refusal = Assert.Throws<UsageException>(() => UserFile.Read($"user a on >secret <secret +%defined-before\n\n{line}\n", "f"));
        Assert.StartsWith($"f, line 3: {problem}", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, 20_000, 1)]
    [InlineData(10, 12_000, 5)]
    public void More_than_a_cluster_can_hold_is_refused_at_the_line_that_exceeds_it(int lines, int rules, int line)
    {
        var text = string.Concat(Enumerable.Repeat($"user a{string.Concat(Enumerable.Repeat(" +get", rules))}\n", lines));
        var refusal = Assert.Throws<UsageException>(() => UserFile.Read(text, "f"));
        Assert.StartsWith($"f, line {line}: Users and roles are limited to 64 KiB", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_user_keeps_its_databases() => Assert.Equal(["reset", "db=1,2"], Assert.Single(UserFile.Read("user b db=1,2", "f")).Rules);

    [Theory]
    [InlineData("utf-16", "\uFEFF")]
    [InlineData("utf-16BE", "\uFEFF")]
    [InlineData("utf-8", "")]
    [InlineData("utf-8", "\uFEFF")]
    public void A_file_is_read_in_UTF_8_or_with_a_byte_order_mark(string encoding, string mark)
    {
        File.WriteAllBytes(_path, Encoding.GetEncoding(encoding).GetBytes($"{mark}user a ~é"));
        Assert.Equal("user a ~é", TextFile.Read(_path));
    }

    [Theory]
    [InlineData("\u001f\u008b\b", 0, "unpack it if it is compressed")]
    [InlineData("u\0s\0", 0, "Save it as UTF-8")]
    [InlineData("\u00ef\u00bb\u00bfcaf\u00e9", 0, "Save it as UTF-8")]
    [InlineData("\u00ff\u00fe#\0\n\0u", 0, "see line 2")]
    [InlineData("user", 4 << 20, "has more than 4 MiB")]
    public void A_file_that_cannot_be_read_is_refused_with_the_cause(string start, int more, string problem)
    {
        File.WriteAllBytes(_path, [.. Encoding.Latin1.GetBytes(start), .. new byte[more]]);
        Assert.Contains(problem, Assert.Throws<UsageException>(() => TextFile.Read(_path)).Message, StringComparison.Ordinal);
    }
}
