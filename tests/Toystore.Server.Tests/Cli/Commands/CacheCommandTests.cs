using System.Text;
using Toystore.Cli;
using Toystore.Core.Placement;
using Toystore.Locks;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli.Commands;

/// <summary>The node has 100 keys of 1,000 bytes under <c>a:</c>, and as many in a queue and in another database.</summary>
public sealed class CacheCommandTests : IAsyncLifetime
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        foreach (var (database, prefix) in new[] { (0, "a:"), (0, "queue:{mail}:"), (1, "a:") })
        {
            for (var number = 0; number < 100; number++)
            {
                var key = Toystore.Core.Key.From(Toystore.Core.Databases.Join(database, Encoding.UTF8.GetBytes($"{prefix}{number}")));
                Assert.IsType<WriteOutcome.Done>(await _server.Node.PutAsync(key, new Value(new byte[1000]), cancellationToken: Cancel));
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        _terminal.Dispose();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("--db 0 64KiB", @"have 100 keys with 10\d KiB. About [34]\d of them")]
    [InlineData("--db 1 --prefix a:1 64KiB", "have 11 keys .* None of them")]
    public async Task A_plan_says_how_much_would_go_and_changes_nothing(string words, string forecast)
    {
        Assert.Equal(ExitCode.Done, await RunAsync($"cluster cache set {words} --plan"));
        Assert.Matches(forecast, _terminal.Output);
        Assert.Null(_server.Node.Caches!.Now);
    }

    [Fact]
    public async Task A_plan_leaves_out_the_keys_of_a_longer_marked_prefix()
    {
        Assert.Equal(ExitCode.Done, await RunAsync("cluster cache set --prefix a:1 1MiB"));
        Assert.Equal(ExitCode.Done, await RunAsync("cluster cache set --prefix a: 1MiB --plan"));
        Assert.Contains("have 89 keys", _terminal.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, "64KiB", "\n", true, ExitCode.Failed)]
    [InlineData(true, "64KiB", "y\n", true, ExitCode.Done)]
    [InlineData(true, "64KiB --yes", "", false, ExitCode.Done)]
    [InlineData(true, "1MiB", "", false, ExitCode.Done)]
    [InlineData(false, "64KiB", "", false, ExitCode.Done)]
    public async Task Only_a_terminal_is_asked_and_only_if_keys_would_go(
        bool isTerminal,
        string words,
        string answer,
        bool asks,
        int exitCode
    )
    {
        _terminal.IsLive = isTerminal;
        _terminal.IsWatched = isTerminal;
        _terminal.Input = Encoding.ASCII.GetBytes(answer);
        Assert.Equal(exitCode, await RunAsync($"cluster cache set --db 0 {words}"));
        Assert.Equal(asks, _terminal.Error.Contains("would be deleted at once. Go on?", StringComparison.Ordinal));
        Assert.Equal(exitCode == ExitCode.Done, _server.Node.Caches!.Now is not null);
    }

    [Fact]
    public async Task A_user_who_may_not_read_all_keys_is_asked_although_those_that_are_seen_fit()
    {
        await _server.SetAsync("ops", "+@all ~app:*");
        _terminal.Environment.Remove("TOYSTORE_TOKEN");
        _terminal.Environment["TOYSTORE_USER"] = "ops";
        _terminal.Environment["TOYSTORE_SECRET"] = GuardedServer.Secret;
        _terminal.IsLive = true;
        _terminal.IsWatched = true;
        _terminal.Input = "\n"u8.ToArray();
        Assert.Equal(ExitCode.Failed, await RunAsync("cluster cache set --db 0 64KiB"));
        Assert.Contains("any number of them may be deleted. Go on?", _terminal.Error, StringComparison.Ordinal);
        Assert.Null(_server.Node.Caches!.Now);
    }

    [Fact]
    public void The_default_prefix_of_locks_is_exempt() =>
        Assert.True(CacheMarks.IsExempt(Encoding.UTF8.GetBytes(new ToystoreLockOptions().Prefix + "{0}")));

    private Task<int> RunAsync(string words) => _terminal.RunAsync([.. words.Split(' '), "--node", _server.Address.Authority]);
}
