namespace Toystore.Tests.Server.Resp;

/// <summary>What tools and people ask of a node and its connections.</summary>
public sealed class ServerCommandsTests
{
    private readonly RespServer _server = new();

    [Fact]
    public async Task INFO_counts_commands_and_what_became_of_them()
    {
        await using var client = _server.Connect();
        foreach (var request in (string[])["SET a 1", "SET a x", "GET a", "INCR a", "GET", "NOPE"])
        {
            await client.AskAsync(request);
        }

        var info = await client.AskAsync("INFO ALL");
        Assert.Contains("total_commands_processed:4\r\n", info, StringComparison.Ordinal);
        Assert.Matches(@"cmdstat_set:calls=2,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=0\r\n", info);
        Assert.Matches(@"cmdstat_get:calls=1,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=1,failed_calls=0\r\n", info);
        Assert.Matches(@"cmdstat_incr:calls=1,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=1\r\n", info);

        Assert.Equal("+OK", await client.AskAsync("CONFIG RESETSTAT"));
        Assert.DoesNotContain("cmdstat_set", await client.AskAsync("INFO commandstats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task INFO_has_the_sections_and_lines_that_tools_look_for()
    {
        await using var client = _server.Connect();
        var info = await client.AskAsync("INFO");
        Assert.All(
            (string[])
                [
                    "# Server",
                    "# Clients",
                    "# Memory",
                    "# Stats",
                    "# Replication",
                    "# CPU",
                    "# Cluster",
                    "arch_bits:64",
                    "blocked_clients:0",
                    "used_cpu_user:",
                    "uptime_in_days:",
                ],
            line => Assert.Contains($"{line}", info, StringComparison.Ordinal)
        );
        Assert.DoesNotContain("# Commandstats", info, StringComparison.Ordinal);
        Assert.StartsWith("# CPU\r\n", await client.AskAsync("INFO cpu"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task CLIENT_LIST_says_since_when_a_connection_is_there_and_what_it_did_last()
    {
        await using var client = _server.Connect("10.0.0.7");
        await using var other = _server.Connect();
        await client.AskAsync("CLIENT SETNAME somebody");
        _server.Time.Advance(TimeSpan.FromSeconds(30));
        await client.AskAsync("SET a 1");
        _server.Time.Advance(TimeSpan.FromSeconds(12));
        await other.AskAsync("MULTI");
        Assert.Equal("+OK", await other.AskAsync("DISCARD"));
        var lines = (await other.AskAsync("CLIENT LIST")).Split('\n');
        Assert.Matches(
            @"^id=1 addr=10\.0\.0\.7:5 laddr=\S+ name=somebody age=42 idle=12 flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 watch=0 cmd=set user=default redir=-1 resp=2 lib-name= lib-ver=$",
            lines[0]
        );
        Assert.Contains(" idle=0 ", lines[1], StringComparison.Ordinal);
        Assert.Contains(" cmd=client|list ", lines[1], StringComparison.Ordinal);
        Assert.Equal([lines[0], ""], (await other.AskAsync("CLIENT LIST ID 1 99")).Split('\n'));
        Assert.Equal("", await other.AskAsync("CLIENT LIST TYPE pubsub"));
        Assert.StartsWith("-ERR syntax", await other.AskAsync("CLIENT LIST WHAT"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SET a 1")]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    [InlineData("TOY.CONSISTENCY 1 1 SET a 1")]
    public async Task A_paused_client_counts_as_blocked(string write)
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        await other.AskAsync("CLIENT PAUSE 1000 WRITE");
        await client.SendAsync(write + "\r\n");
        Assert.Contains("blocked_clients:1\r\n", await other.AskAsync("INFO clients"), StringComparison.Ordinal);
        await other.AskAsync("CLIENT UNPAUSE");
        Assert.Equal("+OK", await client.ReplyAsync());
        Assert.Contains("blocked_clients:0\r\n", await other.AskAsync("INFO clients"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("LIB-NAME lib", "+OK")]
    [InlineData("LIB-VER 1.0", "+OK")]
    [InlineData("LIB-NAME \"x\\nid=1\"", "-ERR LIB-NAME cannot contain spaces, newlines or special characters.")]
    [InlineData("lib-ver \"1 0\"", "-ERR lib-ver cannot contain spaces, newlines or special characters.")]
    [InlineData("LIB-AGE 7", "-ERR Unrecognized option 'LIB-AGE'")]
    [InlineData("LIB-NAME", "-ERR wrong number of arguments for 'client|setinfo' command")]
    public async Task A_library_is_named_in_one_word(string words, string reply)
    {
        await using var client = _server.Connect();
        Assert.Equal(reply, await client.AskAsync("CLIENT SETINFO " + words));
    }

    [Fact]
    public async Task RESET_is_answered_by_a_connection_that_wanted_no_replies()
    {
        await using var client = _server.Connect();
        await client.SendAsync("CLIENT REPLY OFF\r\nPING\r\nRESET\r\nPING\r\n");
        Assert.Equal(("+RESET", "+PONG"), (await client.ReplyAsync(), await client.ReplyAsync()));
    }

    [Theory]
    [InlineData("CLIENT")]
    [InlineData("CLUSTER")]
    [InlineData("COMMAND")]
    [InlineData("CONFIG")]
    [InlineData("LATENCY")]
    [InlineData("MEMORY")]
    [InlineData("OBJECT")]
    [InlineData("SLOWLOG")]
    public async Task A_command_with_subcommands_has_HELP(string command)
    {
        await using var client = _server.Connect();
        Assert.StartsWith($"[+{command} <subcommand>", await client.AskAsync($"{command} HELP"), StringComparison.Ordinal);
    }
}
