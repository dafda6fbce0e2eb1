using Toystore.Node;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Server.Resp;

/// <summary>Scripts and transactions can call what they can call in Redis.</summary>
public sealed class CommandsInOperationsTests : SingleNodeTests
{
    private const string Call = "EVAL return(redis.pcall(unpack(ARGV))) 0";

    // Redis 8.8 has the flag noscript on these commands, or on all their subcommands except HELP.
    private static readonly string[] NotForScripts = (
        "acl auth client config discard eval eval_ro evalsha evalsha_ro exec hello latency monitor multi psubscribe punsubscribe quit "
        + "reset role script ssubscribe subscribe sunsubscribe unsubscribe unwatch watch"
    ).Split(' ');

    private protected override RedisMode Mode => RedisMode.Standalone;

    [Fact]
    public async Task A_script_can_call_every_command_of_the_table_that_Redis_allows()
    {
        await using var client = Server.Connect();
        foreach (var (name, request) in Requests())
        {
            var reply = await client.AskAsync($"{Call} {request}");
            if (NotForScripts.Contains(name) && !request.EndsWith(" HELP", StringComparison.Ordinal))
            {
                Assert.Equal((request, "-ERR This Redis command is not allowed from script"), (request, reply));
            }
            else if (reply.StartsWith('-'))
            {
                Assert.Equal((request, await client.AskAsync(request)), (request, reply));
            }
        }
    }

    [Fact]
    public async Task A_transaction_can_have_every_command_of_the_table_between_its_writes()
    {
        var own = Server.Commands.All.Where(static command => command.IsForTransactions).Select(static command => command.Name).ToList();
        Assert.Equal(["discard", "exec", "host:", "multi", "post", "quit", "reset", "watch"], own.Order());

        // Redis refuses MONITOR too, when EXEC comes to it.
        foreach (var (_, request) in Requests().Where(each => !own.Contains(each.Name) && each.Name != "monitor"))
        {
            await using var client = Server.Connect();
            var replies = await AskAsync(client, $"MULTI; SET n 0; {request}; INCR n; EXEC");
            Assert.Matches(@"(?s): \+OK; \+QUEUED; \+QUEUED; \+QUEUED; \[\+OK .* :1\]$", $"{request}: {replies}");
        }
    }

    [Theory]
    [InlineData("KEYS *; DEL n; KEYS *; SADD s a; KEYS *; SREM s a; KEYS *", "[n] :1 [] :1 [s] :1 []")]
    [InlineData("DBSIZE; SADD s a; DBSIZE; INCR n; DBSIZE; DEL n s; DBSIZE", ":1 :1 :2 :1 :2 :2 :0")]
    [InlineData("RANDOMKEY; RENAME n m; RANDOMKEY; DEL m; RANDOMKEY", "n +OK m :1 $-1")]
    [InlineData("SADD s a; SCAN 0 TYPE set; SCAN 0 TYPE string; SCAN 0 MATCH [r-t]; DEL s", ":1 [0 [s]] [0 [n]] [0 [s]] :1")]
    [InlineData("SET a 1; FLUSHDB; SET b 1; KEYS *; EXISTS a n", "+OK +OK +OK [b] :0")]
    [InlineData("SELECT 1; SET a 1; KEYS *; DBSIZE; FLUSHDB; SELECT 0; KEYS *; GET n", "+OK +OK [a] :1 +OK +OK [n] 0")]
    [InlineData("SELECT 1; SET a 1; FLUSHALL ASYNC; EXISTS a; SELECT 0; EXISTS n", "+OK +OK +OK :0 +OK :0")]
    [InlineData("OBJECT ENCODING n; SET n abc; OBJECT ENCODING n; MEMORY USAGE n", "int +OK embstr :4")]
    [InlineData("FLUSHDB now; SCAN x; SCAN 0 COUNT 0; GET n", "-ERR syntax error -ERR invalid cursor -ERR syntax error 0")]
    public async Task A_command_sees_the_earlier_writes_of_its_operation_and_none_of_the_later_ones(string requests, string replies)
    {
        await using var client = Server.Connect();
        var calls = requests.Split("; ").Select(static request => $"redis.pcall('{string.Join("','", request.Split(' '))}')");
        Assert.Equal($"[{replies}]", await client.AskAsync($"EVAL \"return {{{string.Join(',', calls)}}}\" 0"));

        await AskAsync(client, $"FLUSHALL; SET n 0; MULTI; {requests}");
        Assert.Equal($"[{replies}]", await client.AskAsync("EXEC"));
    }

    [Fact]
    public async Task A_cursor_works_inside_and_outside_of_scripts()
    {
        await using var client = Server.Connect();
        var names = Enumerable.Range(0, 600).Select(static number => number % 2 == 0 ? $"k{number}" : $"{{tag}}{number}").ToList();
        await AskAsync(client, $"DEL n; MSET {string.Join(" 1 ", names)} 1");
        var found = new List<string>();
        var cursor = "0";
        for (var page = 0; page == 0 || cursor != "0"; page++)
        {
            var reply = await client.AskAsync(page % 2 == 0 ? $"{Call} SCAN {cursor} COUNT 120" : $"SCAN {cursor} COUNT 7");
            var words = reply.Split(['[', ']', ' '], StringSplitOptions.RemoveEmptyEntries);
            cursor = words[0];
            found.AddRange(words[1..]);
        }

        Assert.Equal(names.Order(), found.Order());
    }

    [Theory]
    [InlineData("EVAL \"return redis.call('KEYS', 'k*')\" 0")]
    [InlineData($"{Call} keys k*")]
    public async Task A_script_that_lists_keys_keeps_its_place_in_a_pipeline(string listing)
    {
        await using var client = Server.Connect();
        await client.SendAsync($"EVAL \"for i = 1, 1e6 do end return redis.call('incr', KEYS[1])\" 1 k1\r\n{listing}\r\nSET k2 1\r\n");
        Assert.Equal(":1 [k1] +OK", $"{await client.ReplyAsync()} {await client.ReplyAsync()} {await client.ReplyAsync()}");
    }

    [Fact]
    public async Task A_script_can_call_PUBSUB_and_INFO()
    {
        await using var client = Server.Connect();
        await using var listener = Server.Connect();
        await listener.AskAsync("SUBSCRIBE news");
        Assert.Equal("[news :1]", await client.AskAsync($"{Call} PUBSUB NUMSUB news"));
        Assert.Contains("redis_version:", await client.AskAsync($"{Call} INFO server"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rights_of_the_user_hold_for_listings_flushes_and_the_server()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all -info ~mine* %W~log");
        await using var admin = await server.ConnectAsync();
        await using var client = await server.ConnectAsync("u");
        await admin.AskAsync("MSET mine 1 secret 1");

        Assert.Equal(
            "[mine]; [0 [mine]]; :1; mine",
            await AskAsync(client, $"{Call} KEYS *; {Call} SCAN 0; {Call} DBSIZE; {Call} RANDOMKEY")
        );
        Assert.Equal(
            ":0",
            await client.AskAsync($"{Call} CLUSTER COUNTKEYSINSLOT {(await admin.AskAsync("CLUSTER KEYSLOT secret"))[1..]}")
        );
        await AskAsync(client, "MULTI; SET log 1; KEYS *; GET mine");
        Assert.Equal("[+OK [mine] 1]", await client.AskAsync("EXEC"));
        foreach (var request in (string[])["FLUSHDB", "FLUSHALL", "INFO", "OBJECT ENCODING secret"])
        {
            Assert.StartsWith("-ERR ACL failure in script", await client.AskAsync($"{Call} {request}"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_flush_in_a_operation_gets_one_line_in_the_audit_log()
    {
        await using var server = await GuardedServer.StartAsync();
        await server.SetAsync("u", "+@all ~*");
        await using var client = await server.ConnectAsync("u");
        await AskAsync(client, $"MSET a 1 b 1; {Call} FLUSHDB; MULTI; SET a 1; FLUSHALL; EXEC");
        Assert.Equal(
            ["u script flushdb ordered", "u redis flushall ordered"],
            (await server.AuditAsync()).Where(static line => line.StartsWith("u ", StringComparison.Ordinal))
        );
    }

    // Returns a request for each command and subcommand of the table that Redis has too.
    private IEnumerable<(string Name, string Request)> Requests() =>
        from command in Server.Commands.All
        where command.Name is not ("post" or "host:") && !command.Name.StartsWith("toy.", StringComparison.Ordinal)
        orderby command.Name
        let named = command.Subcommands.Select(static each => each.Usage.Split(' ')).Where(static usage => usage[0][0] != '(')
        from arguments in command.Subcommands.Count == 0
            ? [string.Concat(Enumerable.Repeat(" 1", Math.Abs(command.Arity) - 1))]
            : named.Select(static usage => usage is [_, ['<', ..], ..] ? $" {usage[0]} 1" : $" {usage[0]}").Append(" HELP")
        select (command.Name, command.Name + arguments);
}
