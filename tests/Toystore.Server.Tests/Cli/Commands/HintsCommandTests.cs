using Toystore.Cli;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Commands;

public sealed class HintsCommandTests
{
    private const string None = """{"kept":[],"unknown":[]}""";

    [Fact]
    public async Task Hints_are_listed_by_holder_and_target_and_silent_members_are_named()
    {
        await using var node = await ScriptedNode.StartAsync(200, Kept(7200));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("hints", "--node", node.HostAndPort));
        Assert.All((string[])["n2", "n3", "1,500", "2 MiB", "2 h", "1500 hints waiting for n3. n4 did not answer."], text =>
            Assert.Contains(text, terminal.Output, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Without_hints_the_list_says_so_and_wait_returns_at_once()
    {
        await using var node = await ScriptedNode.StartAsync(200, None);
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("hints", "--node", node.HostAndPort));
        Assert.Contains("No node keeps hints", terminal.Output, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("hints", "wait", "--node", node.HostAndPort));
        Assert.Equal(2, node.Asked.Count);
    }

    [Fact]
    public async Task Wait_ignores_hints_that_are_newer_than_the_command()
    {
        var asked = 0;
        await using var node = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(context, 200, Interlocked.Increment(ref asked) == 1 ? Kept(60, unknown: "") : Kept(0, unknown: ""))
        );
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("hints", "wait", "--node", node.HostAndPort));
        Assert.Equal(2, asked);
    }

    [Fact]
    public async Task A_member_that_is_behind_the_log_is_named_and_waited_for()
    {
        await using var node = await ScriptedNode.StartAsync(200, """{"kept":[],"unknown":[],"secondsBehind":{"n1":0.01,"n2":60}}""");
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Unavailable, await terminal.RunAsync("hints", "wait", "--timeout", "1ms", "--node", node.HostAndPort));
        Assert.Contains("No node keeps hints. Not yet in step with the log: n2.", terminal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60, "")]
    [InlineData(0, "\"n4\"")]
    public async Task Waiting_gives_up_when_its_time_is_over(int oldest, string unknown)
    {
        await using var node = await ScriptedNode.StartAsync(200, Kept(oldest, unknown));
        var terminal = new TestTerminal();
        Assert.Equal(ExitCode.Unavailable, await terminal.RunAsync("hints", "wait", "--timeout", "1ms", "--node", node.HostAndPort));
        Assert.Contains("1500 hints waiting for n3", terminal.Error, StringComparison.Ordinal);
    }

    private static string Kept(int oldest, string unknown = "\"n4\"") =>
        $$"""{"kept":[{"holder":"n2","target":"n3","count":1500,"bytes":2097152,"oldestSeconds":{{oldest}}}],"unknown":[{{unknown}}]}""";
}
