namespace Toystore.Tests.Server.Resp;

/// <summary>Transactions, and the keys that they watch.</summary>
public sealed class TransactionTests : SingleNodeTests
{
    [Fact]
    public async Task Nothing_runs_before_EXEC()
    {
        await using var client = Server.Connect();
        await using var other = Server.Connect();
        Assert.Equal("+OK; +QUEUED; +QUEUED", await AskAsync(client, "MULTI; INCR n; PING"));
        Assert.Equal("0", await other.AskAsync("GET n"));
        Assert.Equal("[:1 +PONG]; 1", await AskAsync(client, "EXEC; GET n"));
    }

    [Theory]
    [InlineData("SET new 1; DEL new", "[+OK :1]")]
    [InlineData("RPUSH new 1; LPOP new", "[:1 1]")]
    public async Task A_watch_notices_a_key_that_one_round_creates_and_removes(string commands, string replies)
    {
        await using var client = Server.Connect();
        await using var other = Server.Connect();
        Assert.Equal("+OK", await client.AskAsync("WATCH new"));
        Assert.Equal($"+OK; +QUEUED; +QUEUED; {replies}", await AskAsync(other, $"MULTI; {commands}; EXEC"));
        await AskAsync(client, "MULTI; INCR n; EXEC");
        Assert.Equal("0", await client.AskAsync("GET n"));
    }

    [Fact]
    public async Task A_watched_key_is_not_read_from_a_stale_copy()
    {
        var stale = new InMemoryToystore();
        await using var client = new RespServer(store: stale, node: Node, time: TimeProvider.System).Connect();
        Assert.Equal("+OK", await client.AskAsync("TOY.CONSISTENCY 1 0"));
        Assert.Equal(":0; +OK; :0", await AskAsync(client, "STRLEN n; WATCH other; STRLEN n"));
        Assert.Equal("+OK; :1; [0 $-1]; +OK; :0", await AskAsync(client, "WATCH n; STRLEN n; MGET n none; UNWATCH; STRLEN n"));
    }

    [Theory]
    [InlineData("NOSUCH", "-EXECABORT")]
    [InlineData("GET", "-EXECABORT")]
    [InlineData("TOY.DEL n", "-EXECABORT")]
    public async Task A_transaction_that_cannot_run_leaves_nothing_behind(string request, string error)
    {
        await using var client = Server.Connect();
        await AskAsync(client, $"MULTI; INCR n; {request}; INCR n");
        Assert.StartsWith(error, await client.AskAsync("EXEC"), StringComparison.Ordinal);
        Assert.Equal("0; :1", await AskAsync(client, "GET n; DBSIZE"));
    }

    [Fact]
    public async Task A_subscription_is_confirmed_in_the_reply_of_EXEC_before_its_messages()
    {
        await using var client = Server.Connect();
        await AskAsync(client, "MULTI; INCR n; UNSUBSCRIBE; SUBSCRIBE a b; PUBLISH a hello");
        Assert.Equal("[:1 [unsubscribe $-1 :0] [subscribe a :1] :1]", await client.AskAsync("EXEC"));
        Assert.Equal("[subscribe b :2]", await client.ReplyAsync());
        Assert.Equal("[message a hello]", await client.ReplyAsync());
    }

    [Theory]
    [InlineData("EXEC; DISCARD; UNWATCH", "-ERR EXEC without MULTI; -ERR DISCARD without MULTI; +OK")]
    [InlineData("MULTI; MULTI; EXEC; EXEC", "+OK; -ERR MULTI calls can not be nested; []; -ERR EXEC without MULTI")]
    [InlineData("MULTI; WATCH a; EXEC", "+OK; -ERR WATCH inside MULTI is not allowed; []")]
    [InlineData("MULTI; GET; DISCARD; EXEC", "+OK; -ERR wrong number of arguments for 'get' command; +OK; -ERR EXEC without MULTI")]
    [InlineData("MULTI; RESET; EXEC", "+OK; +RESET; -ERR EXEC without MULTI")]
    [InlineData("MULTI; QUIT; PING", "+OK; +OK; ")]
    public async Task A_connection_knows_whether_it_is_in_a_transaction(string requests, string replies)
    {
        await using var client = Server.Connect();
        Assert.Equal(replies, await AskAsync(client, requests));
    }

    [Theory]
    [InlineData("SET {n}w 1", "SET {n}w 1", "[]")]
    [InlineData("PING", "SADD {n}w a; DEL {n}w", "[]")]
    [InlineData("HSET {n}w f 1", "HSET {n}w g 1", "[]")]
    [InlineData("HSET {n}w f 1", "EXPIRE {n}w 100", "[]")]
    [InlineData("HSET {n}w f 1", "HGETALL {n}w; HDEL {n}w g; SET {n}x 1", "[:1]")]
    public async Task EXEC_runs_only_if_nobody_has_written_a_watched_key(string before, string meanwhile, string reply)
    {
        await using var client = Server.Connect();
        await using var other = Server.Connect();
        await AskAsync(client, $"{before}; WATCH {{n}}w; MULTI; INCR n");
        await AskAsync(other, meanwhile);
        Assert.Equal(reply, await client.AskAsync("EXEC"));
    }
}
