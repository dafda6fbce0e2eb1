using Toystore.Client;
using Toystore.Node;

namespace Toystore.Tests.Server.Access;

/// <summary>Commands, transactions and databases over HTTP, at a node with users.</summary>
public sealed class HttpCommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_command_needs_the_same_rights_as_over_the_Redis_protocol()
    {
        await using var server = await GuardedServer.StartAsync();
        server.Mode = RedisMode.Standalone;
        await server.SetAsync("u", "+@all -xgroup|destroy -incr ~own* %R~price %W~log db=0");
        using var client = ClientOf(server);
        var redis = await server.ConnectAsync("u");
        (string Command, bool IsAllowed)[] cases =
        [
            ("MGET own price", true),
            ("MGET own log", false),
            ("MSET own 1 price 2", false),
            ("SUNIONSTORE log price", true),
            ("XREAD STREAMS secret 0", false),
            ("XGROUP DESTROY own g", false),
            ("SORT own BY secret*", false),
            ("MOVE own 1", false),
            ("EVAL return 1 secret", false),
            ("EVAL return(redis.call(unpack(ARGV))) 0 GET price", true),
            ("EVAL return(redis.call(unpack(ARGV))) 0 GET secret", false),
            ("EVAL return(redis.call(unpack(ARGV))) 0 INCR own", false),
            ("EVAL return(redis.call(unpack(ARGV))) 0 SELECT 1", false),
        ];
        foreach (var (command, isAllowed) in cases)
        {
            var words = command.Split(' ');
            var expected = isAllowed ? default(ToystoreError?) : ToystoreError.AccessDenied;
            var transaction = client.CreateTransaction().Set("own-mark", command).Call(words[0], words[1..].AsEnumerable());
            Assert.Equal((command, isAllowed), (command, !(await redis.AskAsync(command))!.StartsWith('-')));
            Assert.Equal((command, expected), (command, await ErrorOfAsync(client.CallAsync(words[0], words[1..], Cancel).AsTask())));
            Assert.Equal((command, expected), (command, await ErrorOfAsync(transaction.CommitAsync(Cancel).AsTask())));
            Assert.Equal(isAllowed, await client.GetStringAsync("own-mark", Cancel) == command);
        }

        Assert.Equal(
            ToystoreError.AccessDenied,
            await ErrorOfAsync(client.CreateTransaction().IfEquals("log", "v").CommitAsync(Cancel).AsTask())
        );
        Assert.Equal(ToystoreError.AccessDenied, await ErrorOfAsync(client.InDatabase(1).CallAsync("GET", ["own"], Cancel).AsTask()));
        Assert.Equal(403, (await server.SendAsync("u", "GET /v1/keys/own?database=1")).Status);
    }

    [Fact]
    public async Task The_audit_log_has_the_keys_of_a_transaction_and_its_refusal()
    {
        await using var server = await GuardedServer.StartAsync(static node => node.Audit.Data = "write=orders/");
        await server.SetAsync("u", "+@all ~orders/*");
        using var client = ClientOf(server);
        await client.CreateTransaction().Set("orders/1", "v").CommitAsync(Cancel);
        await ErrorOfAsync(client.CreateTransaction().Set("orders/2", "v").Set("other", "v").CommitAsync(Cancel).AsTask());
        Assert.Equal(
            ["u http set allowed orders/1", "u http set refused other"],
            (await server.AuditAsync()).Where(static line => line.StartsWith("u http set", StringComparison.Ordinal)).Order()
        );
    }

    [Fact]
    public async Task Every_route_for_keys_takes_a_database_and_a_mistake_writes_nothing()
    {
        await using var server = await GuardedServer.StartAsync();
        (string Request, string? Body, int Status, string Text)[] steps =
        [
            ("PUT /v1/keys/k?w=1&database=3&ttl=600", "41", 204, ""),
            ("POST /v1/commands?database=3", """{"command":"INCR","key":"k"}""", 200, """{"reply":42}"""),
            ("POST /v1/collections/s?database=3", """{"type":"set","elements":[{"name":"m"}]}""", 200, ""),
            ("POST /v1/commands?database=3", """{"command":"EXISTS","arguments":["k","s"]}""", 200, """{"reply":2}"""),
            (
                "POST /v1/transactions?database=3",
                """{"commands":[{"command":"GET","key":"k","expect":null}]}""",
                200,
                "\"failedCondition\":0"
            ),
            ("GET /v1/keys?database=3&order=name", null, 200, """["k","s"]"""),
            ("PUT /v1/keys/k?database=16", "v", 400, "0 to 15"),
            ("PUT /v1/keys/k?database=", "v", 400, "0 to 15"),
            ("PUT /v1/keys/k?database=0&database=1", "v", 400, "once"),
            ("POST /v1/transactions", """{"commands":[{"command":"INCR","key":"k","expected":5}]}""", 400, "Unknown property"),
            ("POST /v1/transactions", """{"database":3,"commands":[{"command":"INCR","key":"k"}]}""", 400, "Unknown property"),
            ("POST /v1/transactions", """{"commands":[["INCR","k"]]}""", 400, "for example"),
            ("POST /v1/commands", """{"command":"INCR","key":"k","expect":5}""", 400, "Outside a transaction"),
            ("GET /v1/keys", null, 200, "[]"),
        ];
        foreach (var (request, body, status, text) in steps)
        {
            var answer = await server.SendAsync("token", request, body is null ? null : new StringContent(body));
            Assert.True(answer.Status == status && answer.Text.Contains(text, StringComparison.Ordinal), $"{request}: {answer.Text}");
        }

        Assert.Equal("42", (await server.SendAsync("token", "GET /v1/keys/k", null, ("Toystore-Database", "3"))).Text);
        Assert.Equal("42", await server.Node.InDatabase(3).GetStringAsync("k", Cancel));
    }

    private static ToystoreHttpClient ClientOf(GuardedServer server) =>
        new(ToystoreHttpOptions.Parse($"{server.Address.Authority},ringInterval=,timeout=00:01:00,user=u,password={GuardedServer.Secret}"));

    private static async Task<ToystoreError?> ErrorOfAsync(Task call) =>
        await Record.ExceptionAsync(() => call) is { } error ? Assert.IsType<ToystoreException>(error).Reason : null;
}
