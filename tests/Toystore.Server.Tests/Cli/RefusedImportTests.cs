using Toystore.Cli;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli;

/// <summary>An import with wrong credentials stops, instead of failing key by key.</summary>
public sealed class RefusedImportTests
{
    [Theory]
    [InlineData("")]
    [InlineData("keys.jsonl")]
    public async Task A_wrong_token_is_a_usage_error(string source)
    {
        await using var server = await GuardedServer.StartAsync();
        using var files = new TemporaryDirectory();
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("put", "k", "v", "--node", server.Address.Authority));
        Assert.Equal(ExitCode.Done, await terminal.RunAsync("export", files["keys.jsonl"], "--node", server.Address.Authority));
        terminal.Environment["TOYSTORE_TOKEN"] = "a-token-that-is-not-the-right-one";
        Assert.Equal(ExitCode.Usage, await terminal.RunAsync("import", files[source], "--node", server.Address.Authority));
        Assert.Contains("are refused", terminal.Error, StringComparison.Ordinal);
    }
}
