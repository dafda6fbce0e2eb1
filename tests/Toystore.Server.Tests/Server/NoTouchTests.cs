using Toystore.Cli;
using Toystore.Node;
using Toystore.Node.Eviction;
using Toystore.Server.Console;
using Toystore.Tests.Cli;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Server;

/// <summary>The reads that count as uses of a cache's keys. The cache has the string <c>s</c> and the hash <c>h</c>.</summary>
public sealed class NoTouchTests : IAsyncLifetime
{
    private static readonly string[] Keys = ["s", "h"];

    private GuardedServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Used => string.Concat(Keys.Where(key => _server.Node.Caches!.Now!.Reads.LastOf(KeyId.Of(key)) != default));

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        _server.Mode = RedisMode.Standalone;
        await AskAsync("SET s v; HSET h f v");
        var report = await _server.Node.ChangeAsync(new([new("cache") { Database = 0, BytesMax = 1 << 20 }]), Cancel);
        Assert.True(report.Done, report.Summary);
        while (_server.Node.Caches?.Now is null)
        {
            await Task.Delay(10, Cancel);
        }
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("STRLEN s; HLEN h", "sh")]
    [InlineData("CLIENT NO-TOUCH ON; GET s; TOY.GET s; HGETALL h; MULTI; DUMP h; EXEC; EVAL return(redis.call([[get]],KEYS[1])) 1 s", "")]
    [InlineData("CLIENT NO-TOUCH ON; TOUCH s", "s")]
    [InlineData("CLIENT NO-TOUCH ON; GET s; CLIENT NO-TOUCH OFF; HLEN h", "h")]
    [InlineData($"CLIENT NO-TOUCH ON; RESET; AUTH {GuardedServer.Token}; GET s", "s")]
    public async Task After_NO_TOUCH_only_TOUCH_is_a_use(string requests, string used)
    {
        await AskAsync(requests);
        Assert.Equal(used, Used);
    }

    [Fact]
    public async Task A_connection_with_NO_TOUCH_has_the_flag_T() =>
        Assert.Contains(" flags=T ", await AskAsync("CLIENT NO-TOUCH ON; CLIENT INFO"), StringComparison.Ordinal);

    [Theory]
    [InlineData("true", "sh")]
    [InlineData("false", "")]
    public async Task A_read_over_HTTP_is_a_use_unless_its_header_says_otherwise(string touches, string used)
    {
        Assert.Equal(200, (await _server.SendAsync("token", "GET /v1/keys/s", null, ("Toystore-Touch", touches))).Status);
        Assert.Equal(200, (await _server.SendAsync("token", "GET /v1/collections/h", null, ("Toystore-Touch", touches))).Status);
        Assert.Equal(used, Used);
    }

    [Fact]
    public async Task No_verb_that_reads_is_a_use()
    {
        using var files = new TemporaryDirectory();
        using var terminal = new TestTerminal { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
        string[][] lines =
        [
            ["get", "s"],
            ["get", "h", "--elements"],
            ["big"],
            ["export", files["keys.jsonl"]],
            ["export", files["keys"]],
            ["backup", files["backup"]],
        ];
        foreach (var line in lines)
        {
            Assert.True(await terminal.RunAsync([.. line, "--node", _server.Address.Authority]) == ExitCode.Done, terminal.Error);
            Assert.Equal((line[0], ""), (line[0], Used));
        }
    }

    [Fact]
    public async Task No_read_of_the_console_is_a_use()
    {
        var store = new NoTouchStore(_server.Node);
        Assert.IsType<ReadOutcome.Found>(await store.GetAsync("s", cancellationToken: Cancel));
        Assert.IsType<ElementReadOutcome.Page>(await store.GetElementsAsync("h", cancellationToken: Cancel));
        Assert.IsType<CommandOutcome.Number>(await store.RunAsync(new CommandRequest([ToystoreCommand.Of("HLEN", "h")]), Cancel));
        Assert.Equal("", Used);
    }

    // Returns the last reply.
    private async Task<string> AskAsync(string requests)
    {
        await using var client = await _server.ConnectAsync();
        var reply = "";
        foreach (var request in requests.Split("; "))
        {
            reply = await client.AskAsync(request);
            Assert.False(reply.StartsWith('-'), reply);
        }

        return reply;
    }
}
