using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Cli;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Moving;

public sealed class DirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-test-").FullName;
    private readonly ConcurrentDictionary<string, byte[]> _values = new();

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Imported_files_are_exported_unchanged()
    {
        await using var node = await StoreAsync();
        var from = Path.Combine(_directory, "from");
        Directory.CreateDirectory(Path.Combine(from, "a", "b"));
        await WriteAsync(Path.Combine(from, "empty"), []);
        await WriteAsync(Path.Combine(from, "a", "b", "100% ä"), [1, 2, 255]);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("import", from, "--prefix", "site/", "--node", node.HostAndPort));
        Assert.Equal(["site/a/b/100% ä", "site/empty"], _values.Keys.Order(StringComparer.Ordinal));
        var to = Path.Combine(_directory, "to");
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("export", to, "--prefix", "site/", "--node", node.HostAndPort));
        Assert.Equal([1, 2, 255], await File.ReadAllBytesAsync(Path.Combine(to, "a", "b", "100% ä"), Token));
        Assert.Empty(await File.ReadAllBytesAsync(Path.Combine(to, "empty"), Token));
        Assert.Equal(2, Directory.EnumerateFiles(to, "*", SearchOption.AllDirectories).Count());
    }

    [Theory]
    [InlineData("import")]
    [InlineData("export")]
    public async Task A_prefix_that_is_no_text_is_refused(string command)
    {
        await using var node = await StoreAsync();
        await WriteAsync(Path.Combine(_directory, "file"), [1]);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync(command, _directory, "--prefix", "caf\uFFFD", "--node", node.HostAndPort));
        Assert.Contains("--prefix is not UTF-8", terminal.Error, StringComparison.Ordinal);
        Assert.Empty(_values);
    }

    [Fact]
    public async Task Import_works_on_a_live_terminal()
    {
        await using var node = await StoreAsync();
        await WriteAsync(Path.Combine(_directory, "file"), [1]);
        var terminal = new TestTerminal { IsWatched = true, IsLive = true };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        Assert.Equal(["file"], _values.Keys);
    }

    [Fact]
    public async Task A_key_that_points_outside_the_export_directory_is_refused()
    {
        _values["../x"] = [7];
        await using var node = await StoreAsync();
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("export", Path.Combine(_directory, "to"), "--node", node.HostAndPort));
        Assert.Empty(Directory.GetFiles(_directory, "*", SearchOption.AllDirectories));
        Assert.Contains("../x: no file can have this name", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_export_follows_no_symbolic_link_out_of_its_directory()
    {
        _values["link/x"] = [7];
        await using var node = await StoreAsync();
        var outside = Directory.CreateDirectory(Path.Combine(_directory, "outside")).FullName;
        Directory.CreateDirectory(Path.Combine(_directory, "to"));
        Directory.CreateSymbolicLink(Path.Combine(_directory, "to", "link"), outside);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("export", Path.Combine(_directory, "to"), "--node", node.HostAndPort));
        Assert.Empty(Directory.GetFiles(outside));
        Assert.Contains("is a link", terminal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_that_is_both_file_and_directory_is_reported_and_the_rest_goes_on()
    {
        _values["a"] = [1];
        _values["a/b"] = [2];
        _values["c"] = [3];
        await using var node = await StoreAsync();
        var terminal = new TestTerminal();
        Assert.Equal(
            ExitCode.Failed,
            await terminal.RunAsync("export", Path.Combine(_directory, "to"), "--parallel", "1", "--node", node.HostAndPort)
        );
        Assert.True(File.Exists(Path.Combine(_directory, "to", "c")));
        Assert.Contains("1 FAILED", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_write_that_is_tried_again_keeps_its_request_id()
    {
        var answers = new Queue<int>([429, 504, 204]);
        await using var node = await ScriptedNode.StartAsync(context =>
        {
            var status = answers.Dequeue();
            return status == 204
                ? ScriptedNode.WriteAsync(context, status, "", ("Toystore-Context", "c"))
                : ScriptedNode.WriteAsync(
                    context,
                    status,
                    """{"type":"urn:toystore:problem:x"}""",
                    ("Content-Type", "application/problem+json")
                );
        });
        await WriteAsync(Path.Combine(_directory, "f"), [1]);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        Assert.Equal(3, node.Asked.Count);
        Assert.Single(node.Asked.Select(request => request.Headers["Toystore-Request-Id"]).Distinct());
        Assert.Contains("2 retried", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_refused_file_is_named()
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(413, "too-large");
        await WriteAsync(Path.Combine(_directory, "f1"), [1]);
        await WriteAsync(Path.Combine(_directory, "f2"), [1]);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        Assert.Equal(
            ["f1: Not done: Because.", "f2: Not done: Because."],
            terminal.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
    }

    [Fact]
    public async Task A_file_that_no_cluster_takes_and_a_collection_in_UTF_16_are_named_and_not_sent()
    {
        await using var node = await StoreAsync();
        await using (var large = File.Create(Path.Combine(_directory, "large")))
        {
            large.SetLength((64 << 20) + 1);
        }

        await File.WriteAllTextAsync(
            Path.Combine(_directory, "set.toystore.jsonl"),
            """{"toystoreCollection":1}""",
            System.Text.Encoding.Unicode,
            Token
        );
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        Assert.Contains("large: The value has more than 64 MiB", terminal.Error, StringComparison.Ordinal);
        Assert.Contains("set.toystore.jsonl: line 1: it was saved as UTF-16", terminal.Error, StringComparison.Ordinal);
        Assert.Empty(_values);
    }

    [Fact]
    public async Task Links_are_not_imported()
    {
        await using var node = await StoreAsync();
        File.CreateSymbolicLink(Path.Combine(_directory, "passwd"), "/etc/passwd");
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        Assert.Empty(_values);
        Assert.Contains(
            "1 skipped (links, special files, expired collections and skipped queues)",
            terminal.Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Integration]
    public async Task A_name_that_is_not_utf8_is_a_failure_and_not_a_link()
    {
        await using var node = await StoreAsync();
        await ShellAsync("mkdir $'caf\\xe9'; touch good $'caf\\xe9/lost' $'\\xe4' $'\\xef\\xbf\\xbd'"); // in Latin-1: é and ä; the last is a file whose name really is U+FFFD
        var terminal = new TestTerminal();
        try
        {
            Assert.Equal(ExitCode.Failed, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        }
        finally
        {
            await ShellAsync("rm -r $'caf\\xe9' $'\\xe4'");
        }

        Assert.Equal(["good", "\uFFFD"], _values.Keys.Order(StringComparer.Ordinal));
        Assert.Contains("caf\uFFFD: its name is not UTF-8: rename the directory", terminal.Error, StringComparison.Ordinal);
        Assert.Contains("\n\uFFFD: its name is not UTF-8: rename the file", terminal.Error, StringComparison.Ordinal);
        Assert.Contains("2 FAILED", terminal.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("skipped", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_directory_that_cannot_be_read_is_a_failure_and_the_rest_is_imported()
    {
        await using var node = await StoreAsync();
        await WriteAsync(Path.Combine(_directory, "good"), [1]);

        // Together these are longer than any path the system takes, which holds for root as well.
        var upper = Deep("upper");
        var lower = Deep("lower");
        Directory.Move(Path.Combine(_directory, "lower"), Path.Combine(upper, "lower"));
        var terminal = new TestTerminal();
        try
        {
            Assert.Equal(ExitCode.Failed, await terminal.RunAsync("import", _directory, "--node", node.HostAndPort));
        }
        finally
        {
            Directory.Move(Path.Combine(upper, "lower"), Path.Combine(_directory, "lower"));
        }

        Assert.True(Directory.Exists(lower));
        Assert.Equal(["good"], _values.Keys);
        Assert.Contains("1 FAILED", terminal.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("import")]
    [InlineData("export")]
    public async Task A_failure_fails_the_command_with_JSON_output_too(string verb)
    {
        _values["f"] = [1];
        _values["f/g"] = [2];
        await using var node = verb == "export" ? await StoreAsync() : await ScriptedNode.StartWithProblemAsync(413, "too-large");
        await WriteAsync(Path.Combine(_directory, "other"), [1]);
        var terminal = new TestTerminal();
        Assert.Equal(
            ExitCode.Failed,
            await terminal.RunAsync(verb, _directory, "--keep-extra", "--json", "--parallel", "1", "--node", node.HostAndPort)
        );
        using var report = System.Text.Json.JsonDocument.Parse(terminal.Output);
        Assert.Equal(verb == "export" ? "f/g" : "other", report.RootElement.GetProperty("failures")[0].GetProperty("file").GetString());
    }

    [Fact]
    public async Task An_export_whose_listing_fails_prints_its_report_and_the_reason()
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(503, "unavailable");
        var terminal = new TestTerminal();
        var exitCode = await terminal.RunAsync("export", _directory, "--json", "--retry-for", "1ms", "--node", node.HostAndPort);
        Assert.Equal(ExitCode.Unavailable, exitCode);
        Assert.StartsWith("Not all keys could be listed.", terminal.Error, StringComparison.Ordinal);
        using var report = System.Text.Json.JsonDocument.Parse(terminal.Output);
        Assert.Equal(
            ["files", "bytes", "retries", "skipped", "seconds", "renames", "failures", "deletions"],
            report.RootElement.EnumerateObject().Select(static property => property.Name)
        );
    }

    private string Deep(string name)
    {
        var path = Path.Combine([_directory, name, .. Enumerable.Repeat(new string('x', 200), 11)]);
        return Directory.CreateDirectory(path).FullName;
    }

    private async Task ShellAsync(string command)
    {
        using var shell = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo("bash", ["-ec", command]) { WorkingDirectory = _directory }
        )!;
        await shell.WaitForExitAsync(Token);
        Assert.Equal(0, shell.ExitCode);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static Task WriteAsync(string path, byte[] bytes) => File.WriteAllBytesAsync(path, bytes, Token);

    private Task<ScriptedNode> StoreAsync() =>
        ScriptedNode.StartAsync(async context =>
        {
            var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
            if (target.StartsWith("/v1/keys?", StringComparison.Ordinal))
            {
                var prefix = context.Request.Query["prefix"].ToString();
                var keys = _values.Keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal);
                await ScriptedNode.WriteAsync(context, 200, System.Text.Json.JsonSerializer.Serialize(new { keys, next = (string?)null }));
                return;
            }

            Assert.True(PercentEncoding.TryDecodeKey(target["/v1/keys/".Length..].Split("?key=")[^1], out var key, out _));
            if (context.Request.Method == "POST")
            {
                _values[key.ToString()] = Bodies(context);
                await ScriptedNode.WriteAsync(context, 204, "", ("Toystore-Context", "c"));
                return;
            }

            context.Response.Headers["Toystore-Context"] = "c";
            await context.Response.Body.WriteAsync(_values[key.ToString()], context.RequestAborted);
        });

    private static byte[] Bodies(HttpContext context) => context.Items["body"] as byte[] ?? [];
}
