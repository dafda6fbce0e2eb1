using Toystore.Cli;
using Toystore.Core;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Commands;

public sealed class WatchCommandTests
{
    [Fact]
    public async Task A_watch_in_a_pipe_stops_at_a_key_that_is_not_plain_text()
    {
        await using var server = await GuardedServer.StartAsync();
        var written = await server.Node.PutAsync(
            Key.From("a\nb"u8.ToArray()),
            new Value(new byte[1]),
            cancellationToken: TestContext.Current.CancellationToken
        );
        Assert.IsType<WriteOutcome.Done>(written);

        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("watch", "--present", "--node", server.Address.Authority));
        Assert.DoesNotContain("a%0Ab", terminal.Output, StringComparison.Ordinal);
        Assert.Contains("--json", terminal.Error, StringComparison.Ordinal);
    }
}
