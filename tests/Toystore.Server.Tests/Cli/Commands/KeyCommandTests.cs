using Toystore.Cli;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Commands;

public sealed class KeyCommandTests
{
    private static readonly (string, string) Context = ("Toystore-Context", "tok");

    [Fact]
    public async Task Get_prints_the_bytes_and_nothing_else()
    {
        await using var node = await ScriptedNode.StartAsync(200, "line", Context);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "@k", "--node", node.HostAndPort));
        Assert.Equal(("line", ""), (terminal.Output, terminal.Error));
        Assert.Equal("/v1/keys/?key=%40k", Assert.Single(node.Asked).Target);
    }

    [Theory] // on a terminal the prompt comes on a line of its own
    [InlineData("line", "line\n")]
    [InlineData("line\n", "line\n")]
    public async Task Get_ends_its_output_with_a_newline_on_a_terminal(string value, string printed)
    {
        await using var node = await ScriptedNode.StartAsync(200, value, Context);
        var terminal = new TestTerminal { IsLive = true };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "k", "--node", node.HostAndPort));
        Assert.Equal(printed, terminal.Output);
    }

    [Fact]
    public async Task Put_refuses_empty_standard_input_unless_it_was_requested_explicitly()
    {
        await using var node = await ScriptedNode.StartAsync(204, "", Context);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("put", "k", "--node", node.HostAndPort));
        Assert.Contains("nothing was written", terminal.Error, StringComparison.Ordinal);
        Assert.Empty(node.Asked);
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "--file", "-", "--node", node.HostAndPort));
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("set", "k", "", "--node", node.HostAndPort));
        Assert.Equal(2, node.Asked.Count);
    }

    [Theory]
    [InlineData("Did you mean 'status'?", "sttus")]
    [InlineData("Did you mean 'get'?", "gte", "k")]
    [InlineData("Did you mean '--json'?", "get", "k", "--jsn")]
    [InlineData("Did you mean 'upgrade'?", "cluster", "upgrad")]
    public async Task A_typo_gets_a_suggestion(string sentence, params string[] words)
    {
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync(words));
        Assert.StartsWith(sentence, terminal.Error, StringComparison.Ordinal);
        var far = new TestTerminal();
        await far.RunAsync("xyzzyxyzzy");
        Assert.DoesNotContain("Did you mean", far.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_environment_says_where_the_nodes_are()
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", Context);
        var terminal = new TestTerminal { Environment = { ["TOYSTORE_NODES"] = node.HostAndPort } };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "k"));
    }

    [Fact]
    public async Task An_encoded_key_can_be_any_bytes()
    {
        await using var node = await ScriptedNode.StartAsync(200, "v", Context);
        await new TestTerminal().RunAsync("get", "%00%FF", "--encoded", "--node", node.HostAndPort);
        Assert.Equal("/v1/keys/?key=%00%FF", Assert.Single(node.Asked).Target);
    }

    [Theory] // .NET puts U+FFFD in place of the bytes of an argument that are no UTF-8, so that different keys would be one
    [InlineData("KEY is not UTF-8", "--encoded", "put", "caf\uFFFD", "1")]
    [InlineData("KEY is not UTF-8", "--encoded", "get", "caf\uFFFD")]
    [InlineData("KEY is not UTF-8", "--encoded", "delete", "caf\uFFFD", "--encoded")]
    [InlineData("VALUE is not UTF-8", "--file", "put", "k", "caf\uFFFD")]
    [InlineData("PREFIX is not UTF-8", "--encoded", "list", "caf\uFFFD")]
    public async Task An_argument_that_is_no_text_is_refused_and_another_way_named(string problem, string way, params string[] words)
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"keys":[],"next":null}""", Context);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync([.. words, "--node", node.HostAndPort]));
        Assert.Contains(problem, terminal.Error, StringComparison.Ordinal);
        Assert.Contains(way, terminal.Error, StringComparison.Ordinal);
        Assert.Empty(node.Asked);
    }

    [Fact]
    public async Task Spaces_around_a_key_and_a_value_are_kept()
    {
        await using var node = await ScriptedNode.StartAsync(204, "", Context);
        Assert.Equal(ExitCode.Done, await new TestTerminal().RunAsync("put", " k ", " v\n", "--node", node.HostAndPort));
        var asked = Assert.Single(node.Asked);
        Assert.Equal(("/v1/keys/?key=%20k%20", " v\n"), (asked.Target, System.Text.Encoding.UTF8.GetString(asked.Body)));
    }

    [Fact]
    public async Task Several_values_are_a_conflict_unless_all_are_asked_for()
    {
        await using var node = await ScriptedNode.StartAsync(
            300,
            """{"context":"tok","values":[{"bytes":"YQ=="},{"bytes":"Yg=="}]}""",
            Context,
            ("Content-Type", "application/json")
        );
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Conflict, await terminal.RunAsync("get", "k", "--node", node.HostAndPort));
        Assert.Contains("--context tok", terminal.Error, StringComparison.Ordinal);
        Assert.Empty(terminal.Output);
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("get", "k", "--all", "--node", node.HostAndPort));
        Assert.Equal("ab", terminal.Output);
    }

    [Fact]
    public async Task Json_has_the_context_and_the_bytes()
    {
        await using var node = await ScriptedNode.StartAsync(200, "hello", Context, ("Content-Type", "text/plain"));
        var terminal = new TestTerminal();
        await terminal.RunAsync("get", "k", "--json", "--node", node.HostAndPort);
        using var json = System.Text.Json.JsonDocument.Parse(terminal.Output);
        Assert.Equal("tok", json.RootElement.GetProperty("context").GetString());
        Assert.Equal("hello"u8, json.RootElement.GetProperty("values")[0].GetProperty("bytes").GetBytesFromBase64());
    }

    [Theory]
    [InlineData(404, "not-found", ExitCode.NotFound)]
    [InlineData(503, "unavailable", ExitCode.Unavailable)]
    [InlineData(429, "overloaded", ExitCode.Unavailable)]
    [InlineData(400, "invalid", ExitCode.Usage)]
    public async Task A_read_that_fails_has_its_exit_code(int status, string name, int exitCode)
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(status, name);
        var terminal = new TestTerminal();
        Assert.Equal(exitCode, await terminal.RunAsync("get", "k", "--node", node.HostAndPort));
        Assert.NotEmpty(terminal.Error);
    }

    [Theory]
    [InlineData(409, "too-many-siblings", ExitCode.Conflict)]
    [InlineData(412, "precondition-failed", ExitCode.Conflict)]
    [InlineData(413, "too-large", ExitCode.Failed)]
    [InlineData(429, "overloaded", ExitCode.Unavailable)]
    [InlineData(503, "unavailable", ExitCode.Unavailable)]
    [InlineData(503, "disk-full", ExitCode.Failed)]
    [InlineData(504, "unknown", ExitCode.Unknown)]
    [InlineData(400, "invalid", ExitCode.Usage)]
    public async Task A_write_that_fails_has_its_exit_code(int status, string name, int exitCode)
    {
        await using var node = await ScriptedNode.StartWithProblemAsync(status, name);
        var terminal = new TestTerminal();
        Assert.Equal(exitCode, await terminal.RunAsync("put", "k", "v", "--node", node.HostAndPort));
        Assert.NotEmpty(terminal.Error);
    }

    [Fact]
    public async Task Put_reads_its_value_from_an_argument_a_pipe_or_a_file()
    {
        await using var node = await ScriptedNode.StartAsync(204, "", Context, ("Toystore-Copies", "2"), ("Toystore-Durability", "os"));
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "filed", TestContext.Current.CancellationToken);
        var terminal = new TestTerminal { Input = "piped"u8.ToArray() };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "typed", "--node", node.HostAndPort));
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "--node", node.HostAndPort));
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "--file", file, "--node", node.HostAndPort));
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "", "--node", node.HostAndPort));
        Assert.Equal(["typed", "piped", "filed", ""], node.Asked.Select(request => System.Text.Encoding.UTF8.GetString(request.Body)));
        Assert.StartsWith("done: copies=2 durability=os context=tok", terminal.Output, StringComparison.Ordinal);
        File.Delete(file);
    }

    [Fact]
    public async Task Put_hands_its_options_on()
    {
        await using var node = await ScriptedNode.StartAsync(204, "", Context);
        await new TestTerminal().RunAsync(
            "put",
            "k",
            "v",
            "--w",
            "3",
            "--context",
            "old",
            "--if-absent",
            "--durability",
            "os",
            "--content-type",
            "a/b",
            "--policy",
            "lww",
            "--timeout",
            "1s",
            "--ttl",
            "1h",
            "--node",
            node.HostAndPort
        );
        var headers = Assert.Single(node.Asked).Headers;
        Assert.Equal(
            ["3", "old", "*", "os", "a/b", "lww", "1000"],
            (
                (string[])
                    [
                        "Toystore-W",
                        "Toystore-Context",
                        "If-None-Match",
                        "Toystore-Durability",
                        "Content-Type",
                        "Toystore-Policy",
                        "Toystore-Timeout",
                    ]
            ).Select(name => headers[name])
        );
        Assert.True(headers.ContainsKey("Toystore-Expires-At"));
    }

    [Theory]
    [InlineData(true, "--limit=9", ExitCode.Done, "a%25 %00%FF %EF%BF%BD")]
    [InlineData(false, "--limit=9", ExitCode.Failed, "a%25")]
    [InlineData(true, "--json", ExitCode.Failed, """{"keys":["a%25"]}""")]
    [InlineData(false, "--encoded", ExitCode.Done, "a%2525 %00%FF %EF%BF%BD")]
    public async Task List_goes_on_to_the_last_page_and_mixes_plain_and_encoded_keys_only_for_people(
        bool isShown,
        string flag,
        int exitCode,
        string output
    )
    {
        var pages = new Queue<string>(["""{"keys":["a%25"],"next":"a"}""", """{"keys":[{"base64":"AP8="},"\uFFFD"],"next":null}"""]);
        await using var node = await ScriptedNode.StartAsync(context => ScriptedNode.WriteAsync(context, 200, pages.Dequeue()));
        var terminal = new TestTerminal { IsLive = isShown };
        Assert.Equal(exitCode, await terminal.RunAsync("list", flag, "--node", node.HostAndPort));
        var words = terminal.Output.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(output, string.Join(flag == "--json" ? "" : " ", words));
        Assert.Equal(flag != "--encoded", terminal.Error.Contains("--encoded", StringComparison.Ordinal));
    }

    [Fact]
    public async Task List_stops_at_its_limit()
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"keys":["a","b"],"next":"b"}""");
        await new TestTerminal().RunAsync("list", "--limit", "2", "--node", node.HostAndPort);
        Assert.Equal("/v1/keys?limit=2", Assert.Single(node.Asked).Target);
    }

    [Fact]
    public async Task Status_shows_each_member()
    {
        await using var node = await ScriptedNode.StartAsync(200, Samples.StatusJson);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("status", "--node", node.HostAndPort));
        Assert.Contains("All is well.", terminal.Output, StringComparison.Ordinal);
        Assert.Contains("16,384", terminal.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_of_a_cluster_with_a_problem_is_exit_code_1()
    {
        await using var node = await ScriptedNode.StartAsync(
            200,
            Samples.StatusJson.Replace("\"healthy\":true", "\"healthy\":false", StringComparison.Ordinal)
        );
        Assert.Equal(ExitCode.Failed, await new TestTerminal().RunAsync("status", "--json", "--node", node.HostAndPort));
    }

    [Fact]
    public async Task Ring_shows_the_shares_of_the_members_or_the_placement_of_one_key()
    {
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(
                context,
                200,
                context.Request.Path.Value switch
                {
                    "/v1/cluster/ring" => Samples.RingJson,
                    "/v1/cluster/status" => Samples.StatusJson,
                    _ => """{"slot":7,"owners":["n1"],"standIns":[]}""",
                }
            )
        );
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("ring", "--ranges", "--node", node.HostAndPort));
        Assert.Contains("100.0 %", terminal.Output, StringComparison.Ordinal);
        Assert.Contains("0-16383", terminal.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("ring", "k", "--node", node.HostAndPort));
        Assert.Contains("slot 7, owners n1, stand-ins none", terminal.Output, StringComparison.Ordinal);
    }
}
