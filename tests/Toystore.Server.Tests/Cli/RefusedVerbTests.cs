using Toystore.Cli;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli;

/// <summary>A wrong token and a missing right are exit code 2 in every verb, as docs/failures.md says.</summary>
public sealed class RefusedVerbTests
{
    private static readonly string[] Verbs =
    [
        "get k",
        "status",
        "bench --connections 1",
        "backup DIR/backups",
        "get k --elements",
        "put k v",
        "delete k",
        "list",
        "status --watch",
        "top",
        "events",
        "ring",
        "hints",
        "hints wait",
        "repair status",
        "repair now",
        "drain n1",
        "keys list",
        "user list",
        "user add eve --role admin",
        "user remove u",
        "audit",
        "topology show",
        "topology history",
        "cluster moves",
        "cluster leave n1",
        "cluster upgrade",
        "export DIR/out.jsonl",
        "export DIR/out",
    ];

    [Theory]
    [InlineData("TOYSTORE_TOKEN", "", "Send a user's name", int.MaxValue)]
    [InlineData("TOYSTORE_TOKEN", "a-token-that-is-not-the-right-one", "are refused", 4)] // a node throttles more failed logins
    [InlineData("TOYSTORE_USER", "u", "lacks the right", int.MaxValue)]
    public async Task Every_verb_ends_as_a_usage_error_with_the_reason(string variable, string value, string reason, int verbs)
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+ping");
        using var files = new TemporaryDirectory();
        var wrong = new List<string>();
        foreach (var verb in Verbs.Take(verbs))
        {
            using var terminal = new TestTerminal { Environment = { [variable] = value } };
            terminal.Environment["TOYSTORE_SECRET"] = variable == "TOYSTORE_USER" ? GuardedServer.Secret : "";
            var words = verb.Split(' ').Select(word => word.Replace("DIR", files.Root, StringComparison.Ordinal));
            var exitCode = await terminal.RunAsync([.. words, "--node", server.Address.Authority, "--timeout", "30s"]);
            if (exitCode != ExitCode.Usage || !terminal.Error.Contains(reason, StringComparison.Ordinal))
            {
                wrong.Add($"{verb}: {exitCode}, {terminal.Error}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    [Fact]
    public async Task A_node_that_joins_with_a_wrong_token_ends_as_a_usage_error()
    {
        await using var server = await GuardedServer.StartAsync();
        using var files = new TemporaryDirectory();
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = "a-token-that-is-not-the-right-one" } };
        var exitCode = await terminal.RunAsync(
            "serve",
            "--join",
            server.Address.Authority,
            "--peer",
            "127.0.0.1:9102",
            "--data",
            files.Root
        );
        Assert.Equal(ExitCode.Usage, exitCode);
        Assert.Contains("TOYSTORE_TOKEN", terminal.Error, StringComparison.Ordinal);
    }
}
