using Toystore.Cli;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Commands;

/// <summary>A misspelt name never looks like a success.</summary>
public sealed class UnknownNameTests
{
    private static readonly (string Words, int ExitCode, string Said)[] Verbs =
    [
        .. ((string[])["show", "jobs", "dead", "retry --all", "delete --all", "pause", "resume", "forget --type T"]).Select(static verb =>
            ($"queue {verb} nothing", ExitCode.NotFound, "There is no queue nothing")
        ),
        .. ((string[])["job", "run", "cancel", "retry", "delete", "trigger"]).Select(static verb =>
            ($"queue {verb} nothing one", ExitCode.NotFound, "There is no queue nothing")
        ),
        ("queue show mail --db 1", ExitCode.NotFound, "There is no queue mail in database 1"),
        ("queue job mail nothing", ExitCode.NotFound, "has no job nothing"),
        ("queue cancel mail nothing", ExitCode.NotFound, "has no waiting or running job nothing"),
        ("queue resume mail --schedule nothing", ExitCode.NotFound, "has no schedule nothing"),
        ("queue forget mail --type nothing", ExitCode.NotFound, "has no type nothing"),
        ("audit --user nobody", ExitCode.NotFound, "There is no user nobody"),
        ("user set nobody off", ExitCode.Failed, "There is no user nobody"),
        ("user secret nobody", ExitCode.Failed, "There is no user nobody"),
        ("user secret nobody --drop-old", ExitCode.Failed, "There is no user nobody"),
        ("user remove nobody", ExitCode.Failed, "There is no user nobody"),
        ("user may nobody get", ExitCode.Failed, "There is no user nobody"),
        ("user role remove nothing", ExitCode.Failed, "There is no role nothing"),
        ("user set ada +%nothing", ExitCode.Failed, "nothing"),
        ("cluster leave n9", ExitCode.Failed, "n9 is not a member"),
        ("cluster stay n9", ExitCode.Failed, "n9 is not a member"),
        ("cluster remove n9 --yes", ExitCode.Failed, "n9 is not a member"),
        ("cluster replace n9 n8 127.0.0.1:1", ExitCode.Failed, "n9 is not a member"),
        ("cluster weight n9 2", ExitCode.Failed, "n9 is not a member"),
        ("cluster zone n9 b", ExitCode.Failed, "n9 is not a member"),
        ("cluster address n9 127.0.0.1:1", ExitCode.Failed, "n9 is not a member"),
        ("cluster upgrade --finish --without n9", ExitCode.Usage, "n9 is not a member"),
        ("cluster cache remove --prefix nothing", ExitCode.NotFound, "No cache has this database and prefix"),
        ("cluster cache remove --db 0", ExitCode.NotFound, "No cache has this database and prefix"),
        ("drain n9", ExitCode.Usage, "n9 is not a member"),
        ("keys remove 5f0c0b1e --without n9", ExitCode.Failed, "'n9' is not another member"),
        ("region remove nowhere", ExitCode.Failed, "region"),
        ("region voters nowhere", ExitCode.Failed, "region"),
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_verb_that_is_given_an_unknown_name_fails()
    {
        await using var server = await StartAsync();
        await Assert.AllAsync(Verbs, async verb =>
        {
            var (exitCode, said) = await RunAsync(server, verb.Words);
            Assert.Equal(verb.ExitCode, exitCode);
            Assert.Contains(verb.Said, said, StringComparison.Ordinal);
        });
        Assert.Equal(409, (await server.SendAsync("token", "DELETE /v1/access/users/nobody")).Status);
    }

    [Fact]
    public async Task A_known_name_with_nothing_to_show_is_no_failure()
    {
        await using var server = await StartAsync();
        await (await server.Node.GetWorkQueue<string>("mail").ReceiveAsync(Cancel)).CompleteAsync(Cancel);
        foreach (var words in (string[])["queue jobs mail", "audit --user ada", "audit --user default", "cluster cache remove --prefix a:"])
        {
            Assert.Equal((words, ExitCode.Done), (words, (await RunAsync(server, words)).ExitCode));
        }
    }

    private static async Task<GuardedServer> StartAsync()
    {
        var server = await GuardedServer.StartAsync();
        await server.SetAsync("ada", "+%admin");
        await server.Node.GetWorkQueue<string>("mail").EnqueueAsync("to ann", cancellationToken: Cancel);
        Assert.Equal(ExitCode.Done, (await RunAsync(server, "cluster cache set --prefix a: 64MiB")).ExitCode);
        return server;
    }

    private static async Task<(int ExitCode, string Said)> RunAsync(GuardedServer server, string words)
    {
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
        var exitCode = await terminal.RunAsync([.. words.Split(' '), "--node", server.Address.Authority]);
        return (exitCode, terminal.Output + terminal.Error);
    }
}
