using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Server.Resp;

namespace Toystore.Tests.Server.Resp;

/// <summary>
/// Client-side caching. Writes through the node itself stand for those at other nodes: they reach the cache through the feed.
/// </summary>
public sealed class TrackingTests : SingleNodeTests
{
    [Theory]
    [InlineData("ON", "GET a; HGET b f", "a b")]
    [InlineData("ON", "MULTI; GET b; EXEC", "b")]
    [InlineData("ON OPTIN", "GET a; CLIENT CACHING YES; GET b; GET c", "b")]
    [InlineData("ON OPTOUT", "GET a; CLIENT CACHING NO; GET b; GET c", "a c")]
    [InlineData("ON OPTOUT", "CLIENT CACHING NO; NOSUCHCOMMAND; GET b", "b")]
    [InlineData("ON OPTIN", "MULTI; GET a; CLIENT CACHING YES; GET b; EXEC; GET c", "b")]
    [InlineData("ON", "TOY.CONSISTENCY 1 1 GET b", "b")]
    [InlineData("ON", "EVAL_RO \"return redis.call('mget', 'b', 'c')\" 1 a", "b c")]
    [InlineData("ON", "MULTI; GET a; EVAL \"redis.call('get', 'c') redis.call('del', 'b')\" 1 b; EXEC", "a c")]
    [InlineData("ON", "RPUSH list a c; SORT_RO list ALPHA GET *", "a c")]
    [InlineData("ON BCAST PREFIX b PREFIX c", "PING", "b c")]
    public async Task The_keys_that_a_client_may_have_cached_are_invalidated(string options, string reads, string names)
    {
        await using var client = Server.Connect();
        await AskAsync(client, $"HELLO 3; CLIENT TRACKING {options}; {reads}");
        foreach (var key in (string[])["a", "b", "c"])
        {
            await Node.PutAsync(key, new Value(default), null, Cancel);
        }

        foreach (var name in names.Split(' '))
        {
            Assert.Equal($"[invalidate [{name}]]", await client.ReplyAsync());
        }

        Assert.Equal("+PONG", await client.AskAsync("PING"));
    }

    [Theory]
    [InlineData("ON", "SET n 1", "n")]
    [InlineData("ON", "DEL n other", "n")]
    [InlineData("ON", "INCR n", "n")]
    [InlineData("ON", "MULTI; INCR n; EXEC", "n")]
    [InlineData("ON", "TOY.CONSISTENCY 1 1 SET n 1", "n")]
    [InlineData("ON", "EVAL \"redis.call('set', 'n', 1)\" 0", "n")]
    [InlineData("ON BCAST", "SET m 1", "m")]
    public async Task A_write_at_the_same_node_invalidates_once_and_before_it_is_answered(string options, string write, string name)
    {
        await using var client = await ConnectAsync(options, "GET n");
        await using var writer = Server.Connect();
        await AskAsync(writer, write);
        Assert.Equal($"[invalidate [{name}]]", await PushesAsync(client));
        await client.AskAsync("GET n");
        Assert.Equal("", await AllPushesAsync(client));
    }

    [Fact]
    public async Task A_write_does_not_invalidate_a_later_read_of_its_value()
    {
        await using var client = await ConnectAsync("ON");
        for (var round = 0; round < 50; round++)
        {
            Assert.Equal("+OK; 1; :1; 2", await PipeAsync(client, $"SET k{round} 1; GET k{round}; HSET h{round} f 2; HGET h{round} f", 4));
        }

        Assert.Equal("", await AllPushesAsync(client));
    }

    [Theory]
    [InlineData("SET n 1; ECHO x", "+OK; [invalidate [n]]; x")]
    [InlineData("INCR n; GET n; INCR n", ":1; [invalidate [n]]; 1; :2; [invalidate [n]]")]
    [InlineData("MULTI; INCR n; GET m; EXEC", "+OK; +QUEUED; +QUEUED; [:1 _]; [invalidate [n]]")]
    [InlineData("EVAL \"redis.call('get', 'm') return redis.call('incr', 'm')\" 0", ":1; [invalidate [m]]")]
    [InlineData("FLUSHALL", "+OK; [invalidate _]")]
    [InlineData("SETNX n 1", ":0")]
    public async Task A_client_is_told_of_its_own_change_right_after_the_reply(string requests, string expected)
    {
        await using var client = await ConnectAsync("ON", "GET n");
        Assert.Equal(expected, await PipeAsync(client, requests, expected.Split("; ").Length));
        Assert.Equal("", await AllPushesAsync(client));
    }

    [Theory]
    [InlineData("ON")]
    [InlineData("ON BCAST PREFIX n")]
    public async Task A_value_that_changes_while_its_reply_waits_is_invalidated_after_the_reply(string options)
    {
        await using var client = Server.Connect(unreadBytesMax: 1000);
        await AskAsync(client, $"SETRANGE large 200000 x; HELLO 3; CLIENT TRACKING {options}");
        await client.SendAsync("GET large\r\nGET n\r\n");
        await client.ArrivalAsync();
        await PutAsync("n");
        await Node.Feed!.CatchUpAsync();
        await client.ReplyAsync();
        var value = await client.ReplyAsync();
        if (value == "[invalidate [n]]")
        {
            value = await client.ReplyAsync();
        }

        Assert.True(value == "7" || await PushesAsync(client) == "[invalidate [n]]", $"{value} stays in the cache");
    }

    [Fact]
    public async Task A_broadcast_of_the_clients_own_write_has_one_push_for_each_prefix()
    {
        await using var client = await ConnectAsync(
            "ON BCAST PREFIX a PREFIX b",
            "MULTI; INCR a1{t}; INCR a2{t}; INCR b{t}; INCR c{t}; EXEC"
        );
        Assert.Equal("[invalidate [a1{t} a2{t}]] [invalidate [b{t}]]", await AllPushesAsync(client));
    }

    [Fact]
    public async Task A_large_script_is_tracked_and_so_are_the_reads_after_it()
    {
        await using var client = await ConnectAsync("ON");
        string[] words = ["EVAL", "return redis.call('get', 'n')", "0", new('x', 100_000)];
        await client.SendAsync("*4\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n")));
        Assert.Equal("0", await client.ReplyAsync());
        await client.AskAsync("GET a");
        await PutAsync("n");
        await PutAsync("a");
        Assert.Equal("[invalidate [n]] [invalidate [a]]", await AllPushesAsync(client));
    }

    [Theory]
    [InlineData("SET n 1")]
    [InlineData("INCR n; INCR n")]
    [InlineData("MSET n 1 h 2; DEL n h")]
    [InlineData("HSET h f 1; HSET h g 1; HDEL h f; EXPIRE h 1000")]
    [InlineData("RPUSH h x; BLPOP h 0")]
    [InlineData("MULTI; GET n; INCR n; EXEC")]
    [InlineData("EVAL \"redis.call('set', KEYS[1], redis.call('get', KEYS[1]) + 1)\" 1 n")]
    public async Task Noloop_leaves_out_the_clients_own_writes_and_goes_on_tracking(string writes)
    {
        foreach (var options in (string[])["ON NOLOOP", "ON BCAST NOLOOP"])
        {
            await using var client = await ConnectAsync(options, "MGET n h");
            Assert.DoesNotMatch("invalidate|-", await PipeAsync(client, writes, writes.Split("; ").Length));
            Assert.Equal("", await AllPushesAsync(client));
            await PutAsync("n");
            Assert.Equal("[invalidate [n]]", await AllPushesAsync(client));
        }
    }

    [Fact]
    public async Task Noloop_leaves_out_writes_that_wait_behind_an_unread_reply()
    {
        await using var client = Server.Connect(unreadBytesMax: 1000);
        await AskAsync(client, "SETRANGE large 200000 x; HELLO 3; CLIENT TRACKING ON NOLOOP; GET n");
        await client.SendAsync("GET large\r\n");
        await client.ArrivalAsync();
        await client.SendAsync("SET n 1\r\nSET n 2\r\nSET n 3\r\nLPUSH taken all\r\n");
        await client.ReplyAsync();
        Assert.Equal("+OK; +OK; +OK; :1; +PONG", await PipeAsync(client, "PING", 5));
        Assert.Equal("", await AllPushesAsync(client));
    }

    [Fact]
    public async Task Noloop_tells_of_the_expiry_of_the_clients_own_write()
    {
        await using var client = await ConnectAsync("ON BCAST NOLOOP", "SET a 1 PX 50");
        Assert.Equal("[invalidate [a]]", await client.ReplyAsync());
    }

    [Theory]
    [InlineData("XREAD BLOCK 0 STREAMS s 0")]
    [InlineData("BLPOP s 0")]
    [InlineData("BLMOVE s a LEFT LEFT 0")]
    public async Task A_blocked_client_is_told_while_it_waits(string request)
    {
        await using var client = await ConnectAsync("ON", "GET a");
        await client.SendAsync(request + "\r\n");
        await PutAsync("a");
        Assert.Equal("[invalidate [a]]", await client.ReplyAsync());
        client.Leave();
    }

    [Fact]
    public async Task A_blocked_clients_invalidations_reach_a_connection_that_has_never_subscribed()
    {
        await using var target = Server.Connect();
        await target.AskAsync("HELLO 3");
        await using var client = await ConnectAsync($"ON REDIRECT {(await target.AskAsync("CLIENT ID"))[1..]}", "GET n");
        await client.SendAsync("XREAD BLOCK 0 STREAMS s 0\r\n");
        await PutAsync("n");
        Assert.Equal("[invalidate [n]]", await target.ReplyAsync());
        client.Leave();
    }

    [Fact]
    public async Task A_transaction_that_turns_tracking_on_has_its_reads_invalidated_at_once()
    {
        await using var client = await ConnectAsync("OFF", "MULTI; CLIENT TRACKING ON; GET n; EXEC");
        Assert.Equal("[invalidate [n]]", await PushesAsync(client));
    }

    [Theory]
    [InlineData("PREFIX ab PREFIX a", "'ab' overlaps with another provided prefix 'a'")]
    [InlineData("PREFIX xyz", "'xyz' overlaps with an existing prefix 'xy'")]
    public async Task Overlapping_prefixes_are_refused_by_name(string prefixes, string problem)
    {
        await using var client = await ConnectAsync("ON BCAST PREFIX xy");
        Assert.StartsWith(
            $"-ERR Prefix {problem}.",
            await client.AskAsync($"CLIENT TRACKING ON BCAST {prefixes}"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Names_beyond_the_limit_of_the_table_are_invalidated()
    {
        await using var client = await ConnectAsync("ON", "CONFIG SET tracking-table-max-keys 2; MGET a b c");
        Assert.Matches(@"^\[invalidate \[[abc]\]\]$", await PushesAsync(client));
        Assert.Contains("tracking_total_keys:2\r\n", await client.AskAsync("INFO stats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_field_that_expires_invalidates_its_hash()
    {
        await using var client = await ConnectAsync("ON NOLOOP", "HSET h brief 1 lasting 2; HGETALL h; HPEXPIRE h 200 FIELDS 1 brief");
        Assert.Equal("[invalidate [h]]", await client.ReplyAsync());
        Assert.Equal("[lasting 2]", await client.AskAsync("HGETALL h"));
    }

    [Fact]
    public async Task A_client_that_reads_no_invalidations_is_disconnected_at_the_limit_of_all_clients()
    {
        var backlogs = new Backlogs(1 << 20, NullLogger.Instance);
        var server = new RespServer(store: Node, node: Node, time: TimeProvider.System, backlogs: backlogs);
        await using var client = server.Connect(unreadBytesMax: 1000);
        await AskAsync(client, "HELLO 3; CLIENT TRACKING ON BCAST");
        for (var key = 0; key < 400; key++)
        {
            await PutAsync($"{key}".PadRight(4000, 'x'));
        }

        await client.Served.WaitAsync(TimeSpan.FromMinutes(1), Cancel);
        Assert.Equal(0, backlogs.Bytes);
    }

    [Fact]
    public async Task An_invalidation_waits_for_the_reply_of_an_earlier_read()
    {
        await using var client = Server.Connect();
        await using var writer = Server.Connect();
        await AskAsync(client, "HELLO 3; CLIENT TRACKING ON");
        await client.SendAsync("XREAD BLOCK 0 STREAMS s 0\r\n");
        await Storage.Redis.RedisServer.UntilAsync("the client waits", async () =>
            (await writer.AskAsync("INFO clients")).Contains("blocked_clients:1", StringComparison.Ordinal)
        );
        await writer.AskAsync("XADD s 1-1 f v");
        Assert.Equal(["[s [[1-1 [f v]]]]", "[invalidate [s]]"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Fact]
    public async Task Invalidations_are_redirected_to_a_subscriber()
    {
        await using var subscriber = Server.Connect();
        await using var client = Server.Connect();
        var id = (await subscriber.AskAsync("CLIENT ID"))[1..];
        await subscriber.AskAsync("SUBSCRIBE __redis__:invalidate");
        Assert.Equal($"+OK; :{id}; 0", await AskAsync(client, $"CLIENT TRACKING ON REDIRECT {id}; CLIENT GETREDIR; GET n"));
        await Node.DeleteAsync("n", null, Cancel);
        Assert.Equal("[message __redis__:invalidate [n]]", await subscriber.ReplyAsync());
    }

    /// <summary>Returns the pushes that come before the reply of a <c>PING</c>.</summary>
    internal static async Task<string> PushesAsync(RespClient client)
    {
        var pushes = new List<string>();
        for (var next = await client.AskAsync("PING"); next != "+PONG"; next = await client.ReplyAsync())
        {
            Assert.StartsWith("[invalidate", next, StringComparison.Ordinal);
            pushes.Add(next);
        }

        return string.Join(' ', pushes);
    }

    // Sends requests together, and returns this many replies and pushes.
    private static async Task<string> PipeAsync(RespClient client, string requests, int count)
    {
        await client.SendAsync(requests.Replace("; ", "\r\n", StringComparison.Ordinal) + "\r\n");
        var replies = new List<string>();
        while (replies.Count < count)
        {
            replies.Add(await client.ReplyAsync());
        }

        return string.Join("; ", replies);
    }

    // Returns the pushes for all writes so far.
    private async Task<string> AllPushesAsync(RespClient client)
    {
        await Node.Feed!.CatchUpAsync();
        return await PushesAsync(client);
    }

    private async Task<RespClient> ConnectAsync(string options, string requests = "PING")
    {
        var client = Server.Connect();
        await AskAsync(client, $"HELLO 3; CLIENT TRACKING {options}; {requests}");
        return client;
    }

    private async Task PutAsync(string key) =>
        Assert.IsType<WriteOutcome.Done>(await Node.PutAsync(key, new Value("7"u8.ToArray()), null, Cancel));
}
