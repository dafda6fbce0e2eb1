using System.Text;
using Toystore.Client;
using Toystore.Core;
using Toystore.Node;
using Toystore.Tests.Server.Resp;

namespace Toystore.Tests.Server.Access;

/// <summary>
/// Tries every way for a user to reach a database that it has no rights to. Database 0 has the key <c>k</c>, and database 1 has <c>k</c>
/// and <c>hidden</c>. In requests, <c>^</c> stands for the reserved prefix of database 1.
/// </summary>
public sealed class DatabaseRightsTests : IAsyncLifetime
{
    private const string NoDatabase = "-NOPERM No permissions to access database";
    private const string NoKey = "-NOPERM No permissions to access a key";

    private static readonly byte[] Prefix = Databases.PrefixOf(1).ToArray();

    private GuardedServer _server = null!;
    private RespClient _admin = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await GuardedServer.StartAsync();
        _server.Mode = RedisMode.Standalone;
        _admin = await _server.ConnectAsync();
        Assert.Equal("+OK", await AskAsync(_admin, "SET k zero; SELECT 1; MSET k one hidden one"));
    }

    public async ValueTask DisposeAsync()
    {
        await _admin.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Theory]
    [InlineData("db=0", "GET k", "zero")]
    [InlineData("db=0", "SELECT 1", NoDatabase)]
    [InlineData("db=0", "SELECT 1; GET k", "zero")]
    [InlineData("db=0", "SELECT 16", "-ERR DB index is out of range")]
    [InlineData("db=0", "MOVE k 1", NoDatabase)]
    [InlineData("db=0,2", "MOVE k 2", ":1")]
    [InlineData("db=0,2", "COPY k k DB 2", ":1")]
    [InlineData("db=0,2", "COPY k k DB 2 REPLACE DB 1", NoDatabase)]
    [InlineData("db=0", "FLUSHALL", NoDatabase)]
    [InlineData("db=0", "FLUSHDB; DBSIZE", ":0")]
    [InlineData("db=0 (db=1 ~x +@all)", "SELECT 1; FLUSHDB", "-NOPERM")]
    [InlineData("db=0 (db=1 ~x +@all)", "SELECT 1; SORT x GET *", "-ERR GET option of SORT denied")]
    [InlineData("db=0 (db=1 %R~k +@all)", "SELECT 1; KEYS *", "[k]")]
    [InlineData("db=0", "MULTI; SELECT 1; SET k x; EXEC", "-EXECABORT")]
    [InlineData("db=0", "EVAL redis.call('select',1) 0", "-ERR ACL failure in script: No permissions to access database")]
    [InlineData("db=0", "EVAL redis.pcall('select',1)return(redis.call('get','k')) 0", "zero")]
    [InlineData("db=0", "EVAL redis.call('del',ARGV[1]) 0 ^k", "-ERR ACL failure in script: No permissions to access a key")]
    [InlineData("db=0", "GET ^k", NoKey)]
    [InlineData("db=0", "SET ^k x", NoKey)]
    [InlineData("db=0", "RENAME k ^k", NoKey)]
    [InlineData("db=0", "KEYS ^*", "[]")]
    [InlineData("db=0", "RPUSH l ^k k; SORT l BY nosort GET *", "[$-1 zero]")]
    [InlineData("db=0,2", "SELECT 2; SET ^new x; MOVE ^new 0", NoKey)]
    [InlineData("db=0,2", "SELECT 2; SET k x; COPY k ^k DB 0 REPLACE", NoKey)]
    [InlineData("-select", "GET ^k", NoKey)]
    [InlineData("-@connection", "SET ^k x", NoKey)]
    [InlineData("resetkeys ~k", "SELECT 2; SET ^k x", NoKey)]
    [InlineData("db=1", "PING", "+PONG")]
    [InlineData("db=1", "GET k", NoDatabase)]
    [InlineData("db=1", "WATCH k", NoDatabase)]
    [InlineData("db=1", "SCAN 0", NoDatabase)]
    [InlineData("db=1", "FLUSHDB", NoDatabase)]
    [InlineData("db=1", "COPY k new DB 1", NoDatabase)]
    [InlineData("db=1", "TOY.CONSISTENCY 1 1 TOY.GET k", NoDatabase)]
    [InlineData("db=1", "CLUSTER GETKEYSINSLOT 7629 10", "[]")]
    [InlineData("db=1", "SELECT 1; CLUSTER GETKEYSINSLOT 7629 10", "[k]")]
    [InlineData("db=1", "SELECT 1; DBSIZE", ":2")]
    [InlineData("db=1", "MULTI; SELECT 1; GET k; EXEC", "[+OK one]")]
    [InlineData("db=1", "SELECT 1; EVAL return(redis.call('get','k')) 0", "one")]
    [InlineData("db=1", "ACL DRYRUN u SELECT 3", "User u has no permissions to access database 3")]
    [InlineData("db=1", "SELECT 3; ACL LOG", "[[count :1 reason database context toplevel object 3 username u")]
    public async Task A_redis_client_uses_only_its_databases(string rules, string requests, string reply)
    {
        await using var client = await ConnectAsync(rules);
        Assert.StartsWith(reply, await AskAsync(client, requests), StringComparison.Ordinal);
        Assert.Equal("[one one $-1]", await _admin.AskAsync("MGET k hidden new"));
    }

    [Fact]
    public async Task A_connection_loses_the_database_that_it_has_selected()
    {
        await using var client = await ConnectAsync("db=0,1");
        Assert.Equal("+QUEUED", await AskAsync(client, "SELECT 1; MULTI; GET k"));
        await _server.ChangeAsync("u", ["db=0"]);
        Assert.StartsWith("-EXECABORT", await client.AskAsync("EXEC"), StringComparison.Ordinal);
        Assert.Equal(NoDatabase, await client.AskAsync("GET k"));
    }

    [Theory]
    [InlineData("PSUBSCRIBE __keyevent@*", "__keyevent@0__:set shown]")]
    [InlineData("HELLO 3; CLIENT TRACKING ON BCAST PREFIX hidden PREFIX shown", "[invalidate [shown]]")]
    [InlineData("HELLO 3; CLIENT TRACKING ON; MGET hidden shown", "[invalidate [shown]]")]
    public async Task A_listener_hears_nothing_of_other_databases(string requests, string end)
    {
        await using var client = await ConnectAsync("db=0");
        await AskAsync(client, requests);
        await AskAsync(_admin, "SET hidden x; SELECT 0; SET shown x");
        Assert.EndsWith(end, await client.ReplyAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_monitor_and_the_slow_log_show_no_requests_of_other_users()
    {
        await using var client = await ConnectAsync("db=0");
        await using var monitor = await _server.ConnectAsync("u");
        await monitor.AskAsync("MONITOR");
        await InsightRightsTests.RunSlowScriptAsync(_admin, "secret");
        Assert.DoesNotContain("secret", await AskAsync(client, "PING; SLOWLOG GET"), StringComparison.Ordinal);
        Assert.EndsWith("\"PING\"", await monitor.ReplyAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db=0", "GET /v1/keys/k", 200)]
    [InlineData("db=1", "GET /v1/keys/k", 403)]
    [InlineData("db=1", "GET /k", 403)]
    [InlineData("db=1", "GET /v1/keys/^k", 200)]
    [InlineData("db=0", "GET /v1/keys/^k", 403)]
    [InlineData("-select", "GET /v1/keys/^k", 200)]
    [InlineData("db=0", "PUT /v1/keys/^k", 403)]
    [InlineData("db=0", "DELETE /v1/keys/^k", 403)]
    [InlineData("db=0", "GET /v1/collections/^k", 403)]
    public async Task An_http_client_uses_only_its_databases(string rules, string request, int status)
    {
        await _server.SetAsync("u", $"+%admin {rules}");
        var prefix = string.Concat(Prefix.Select(static each => $"%{each:X2}"));
        var answer = await _server.SendAsync("u", request.Replace("^", prefix, StringComparison.Ordinal));
        Assert.Equal((status, status == 403), (answer.Status, answer.Text.Contains("may not use database", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Listings_commands_and_watches_over_http_follow_the_rule()
    {
        await _server.SetAsync("u", "+%admin db=0");
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions
            {
                Nodes = [_server.Address],
                User = "u",
                Secret = GuardedServer.Secret,
                RingInterval = null,
            }
        );
        var other = client.InDatabase(1);
        Assert.Single(Assert.IsType<ListOutcome.Page>(await client.ListAsync(null, Cancel)).Keys);
        Assert.Empty(Assert.IsType<ListOutcome.Page>(await other.ListAsync(null, Cancel)).Keys);
        Assert.IsType<CommandOutcome.Invalid>(await other.ExecuteAsync(new KeyCommand("getdel", "k", []), Cancel));

        // The key that the user may read marks the end of those that it must not see.
        await _server.ChangeAsync("u", ["(db=1 ~shown +get)"]);
        await using var events = other.WatchAsync("", null, Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await events.MoveNextAsync());
        await AskAsync(_admin, "SET hidden x; SET shown x");
        while (await events.MoveNextAsync() && events.Current is not WatchEvent.OfKey) { }

        Assert.Equal("shown", $"{((WatchEvent.OfKey)events.Current).Key}");
    }

    [Theory]
    [InlineData("POST /v1/backup")]
    [InlineData("POST /v1/backup/restore")]
    public async Task Backups_and_restores_need_all_databases(string request)
    {
        await _server.SetAsync("u", "+%admin db=0");
        var (status, text, _) = await _server.SendAsync("u", request);
        Assert.Equal(403, status);
        Assert.Contains("alldbs", text, StringComparison.Ordinal);
    }

    private async Task<RespClient> ConnectAsync(string rules)
    {
        await _server.SetAsync("u", $"~* &* +@all {rules}");
        return await _server.ConnectAsync("u");
    }

    // Returns the reply of the last request.
    private static async Task<string> AskAsync(RespClient client, string requests)
    {
        var reply = "";
        foreach (var request in requests.Replace("^", Encoding.Latin1.GetString(Prefix), StringComparison.Ordinal).Split("; "))
        {
            var words = request.Split(' ');
            await client.SendAsync($"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}");
            reply = await client.ReplyAsync();
        }

        return reply;
    }
}
