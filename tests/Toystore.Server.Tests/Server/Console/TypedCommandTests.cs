using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Node;
using Toystore.Server.Access;
using Toystore.Server.Console;
using Toystore.Server.Resp;
using Toystore.Tests.Server.Access;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Console;

/// <summary>The console's command line, on a node without a Redis port.</summary>
public sealed class TypedCommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("flushall async", true)]
    [InlineData(" \"FLUSH\\x44B\"", true)]
    [InlineData("TOY.CONSISTENCY 1 1 SCRIPT flush", true)]
    [InlineData("acl deluser ada", true)]
    [InlineData("GET flushall", false)]
    [InlineData("CLIENT LIST", false)]
    public void Destructive_commands_need_a_confirmation_however_they_are_spelled(string line, bool asks) =>
        Assert.Equal(asks, new TypedCommand(line).WarningIn(0) is not null);

    [Theory]
    [InlineData("TOY.CONSISTENCY 1 1 ACL SETUSER ada >hunter2")]
    [InlineData("CONFIG SET requirepass hunter2")]
    [InlineData("MIGRATE host 1 key 0 1 AUTH hunter2")]
    [InlineData("auth hunter2")]
    [InlineData("AUTH \"hunter2")]
    [InlineData("HELLO 3 AUTH ada hunter2")]
    [InlineData("acl setuser ada >hunter2")]
    public void Passwords_are_not_echoed(string line) =>
        Assert.DoesNotContain("hunter2", new TypedCommand(line).Echo, StringComparison.OrdinalIgnoreCase);

    [Fact]
    public async Task Commands_run_with_the_current_rights_of_the_visitor()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.RedisMode = RedisMode.Standalone);
        var admin = await LogInAsync(server, "ada", "+@all ~*");
        var shop = await LogInAsync(server, "shop", "+@all -flushall -acl|setuser ~shop:* db=0");
        Assert.Equal("OK", await admin.RunAsync("MSET shop:cart \"a b\\xff\" salaries high"));
        Assert.Equal("\"a b\\xff\"", await shop.RunAsync("get 'shop:cart'"));
        Assert.Equal("1) \"shop:cart\"", await shop.RunAsync("KEYS *"));
        foreach (var line in (string[])["GET salaries", "FLUSHALL", "ACL SETUSER shop ~*", "TOY.CONSISTENCY 1 1 GET salaries"])
        {
            Assert.StartsWith("(error) NOPERM", await shop.RunAsync(line), StringComparison.Ordinal);
        }

        const string script = "EVAL \"return redis.call('GET', 'salaries')\" 0";
        Assert.Equal("\"high\"", await admin.RunAsync(script));
        Assert.StartsWith("(error)", await shop.RunAsync(script), StringComparison.Ordinal);
        Assert.Contains("NOPERM", await shop.RunAsync("SET shop:cart x", database: 1), StringComparison.Ordinal);
        Assert.Equal("(nil)", await admin.RunAsync("GET shop:cart", database: 1));
        Assert.Contains(await server.AuditAsync(), static line => line.StartsWith("shop console get refused", StringComparison.Ordinal));

        await server.ChangeAsync("shop", ["off"]);
        Assert.DoesNotContain("a b", await shop.RunAsync("GET shop:cart"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_that_cannot_run_here_says_why()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.RedisMode = RedisMode.Cluster);
        var admin = await LogInAsync(server, "ada", "+@all ~* &*");
        foreach (var line in (string[])["multi", "SUBSCRIBE a", "MONITOR", "BLPOP a 0", "XREAD BLOCK 0 STREAMS a $", "CLIENT REPLY OFF"])
        {
            Assert.Contains("needs a connection of its own", await admin.RunAsync(line), StringComparison.Ordinal);
        }

        Assert.Equal("(nil)", await admin.RunAsync("XREAD STREAMS a 0"));
        Assert.Contains("wrong number of arguments", await admin.RunAsync("BLPOP"), StringComparison.Ordinal);
        Assert.Contains("unknown command", await admin.RunAsync("nonsense"), StringComparison.Ordinal);
        Assert.Contains("close each quote", await admin.RunAsync("SET a 1 \"b"), StringComparison.Ordinal);
        Assert.Contains("only use database 0", await admin.RunAsync("SET a 1", database: 2), StringComparison.Ordinal);
        Assert.Equal("(nil)", await admin.RunAsync("GET a"));
    }

    [Fact]
    public async Task Truncated_and_stopped_commands_leave_no_connection_open()
    {
        await using var server = await GuardedServer.StartAsync();
        var admin = await LogInAsync(server, "ada", "+@all ~*");
        Assert.Equal("OK", await admin.RunAsync($"SET large {new string('x', 400_000)}"));
        Assert.Equal(ReplyText.CharsMax, (await admin.RunAsync("MGET large large large")).Length);

        Assert.Equal("OK", await admin.RunAsync("CLIENT PAUSE 600000 WRITE"));
        using var stop = new CancellationTokenSource();
        var paused = new TypedCommand("SET a 1").RunAsync(admin.Redis, admin.Caller, 0, stop.Token);
        await stop.CancelAsync();
        Assert.StartsWith("Stopped waiting", (await paused).Text, StringComparison.Ordinal);
        await RedisServer.UntilAsync("only the asking connection is open", async () =>
            (await admin.RunAsync("INFO clients")).Contains("\nconnected_clients:1\n", StringComparison.Ordinal)
        );
    }

    private static async Task<Prompt> LogInAsync(GuardedServer server, string name, string rules)
    {
        await server.SetAsync(name, rules);
        var origin = new Origin("console", IPAddress.Loopback, 1, IsPrivate: true);
        var login = await server
            .Services.GetRequiredService<EndpointAccess>()
            .LogInAsync(name, Encoding.ASCII.GetBytes(GuardedServer.Secret), origin);
        return new Prompt(server.Services.GetRequiredService<LocalRedis>(), login.Caller!);
    }

    private sealed record Prompt(LocalRedis Redis, Caller Caller)
    {
        public async Task<string> RunAsync(string line, int database = 0) =>
            (await new TypedCommand(line).RunAsync(Redis, Caller, database, Cancel)).Text;
    }
}
