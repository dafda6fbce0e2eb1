using System.Text;

namespace Toystore.Tests.Server.Resp;

/// <summary>Requests that a client sends before it has the replies to those before them.</summary>
public sealed class PipelineTests
{
    private const int Long = 40;
    private static readonly string Padding = new('x', 1 << 20);

    private readonly RespServer _server = new();

    [Theory]
    [InlineData("GET k", "GET k")]
    [InlineData("GET k", "SET k 2")]
    [InlineData("GET k", "MSETNX a 1 k 2")]
    [InlineData("STRLEN k", "RENAME a k")]
    [InlineData("SET k 1", "GET k")]
    [InlineData("SET k 1", "SET k 2")]
    [InlineData("INCR k", "INCR k")]
    public async Task A_quorum_request_waits_for_an_earlier_one_on_the_same_key(string first, string second)
    {
        await using var client = _server.Connect();
        using (_server.Store.HoldNext())
        {
            await client.SendAsync($"{first}\r\n{second}\r\n");
            Assert.Single(_server.Store.TakeBegun());
        }

        await client.ReplyAsync();
        await client.ReplyAsync();
        Assert.NotEmpty(_server.Store.TakeBegun());
    }

    [Fact]
    public async Task Requests_that_have_arrived_do_not_begin_once_their_client_is_disconnected()
    {
        await using var other = _server.Connect();
        await using var client = _server.Connect();
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        using (_server.Store.HoldNext())
        {
            await client.SendAsync("GET k\r\nSET k old\r\nSET later old\r\n");
            Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
        }

        await client.Served.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(["get k"], _server.Store.TakeBegun());
    }

    [Fact]
    public async Task A_write_that_waits_for_its_client_to_read_does_not_begin_once_that_is_disconnected()
    {
        await using var other = _server.Connect();
        await using var client = _server.Connect(unreadBytesMax: 64 * 1024);
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        await SetAsync(1);
        await client.SendAsync("GET key0\r\n");
        await client.ArrivalAsync();
        await client.SendAsync("SET key0 old\r\n");
        Assert.Equal((":1", "+OK"), (await other.AskAsync($"CLIENT KILL ID {id}"), await other.AskAsync("SET key0 new")));
        Assert.Equal("key0" + Padding, await client.ReplyAsync());
        Assert.StartsWith("-TRYAGAIN", await client.ReplyAsync(), StringComparison.Ordinal);
        Assert.Equal("new", await other.AskAsync("GET key0"));
    }

    [Fact]
    public async Task Reads_of_different_keys_are_under_way_together()
    {
        await using var client = _server.Connect();
        using var hold = _server.Store.HoldNext();
        await client.SendAsync("GET k\r\nGET l\r\n");
        Assert.Equal(["get k", "get l"], _server.Store.TakeBegun());
    }

    [Fact]
    public async Task A_large_value_waits_until_there_is_room_and_is_refused_if_there_is_none_in_time()
    {
        const int Bytes = 100_000;
        var server = new RespServer(bodiesBytesMax: Bytes);
        var value = $"${Bytes}\r\n{new string('x', Bytes)}\r\n";
        await using var first = server.Connect();
        await using var second = server.Connect();
        await using var third = server.Connect();
        await first.SendAsync($"*3\r\n$3\r\nSET\r\n$1\r\na\r\n{value[..^9]}");
        await second.SendAsync($"*3\r\n$3\r\nSET\r\n$1\r\nb\r\n{value}GET b\r\n");
        server.Time.Advance(TimeSpan.FromSeconds(11));
        Assert.StartsWith("-TRYAGAIN", await second.ReplyAsync(), StringComparison.Ordinal);
        Assert.Equal("$-1", await second.ReplyAsync());
        await third.SendAsync($"*3\r\n$3\r\nSET\r\n$1\r\nc\r\n{value}");
        await first.SendAsync(value[^9..]);
        Assert.Equal(("+OK", "+OK"), (await first.ReplyAsync(), await third.ReplyAsync()));
    }

    [Theory]
    [InlineData("GET key0", true)]
    [InlineData("GET key0", false)]
    [InlineData("MGET key0 key0", false)]
    public async Task A_client_may_send_all_its_requests_before_it_reads_a_long_reply(string first, bool isCold)
    {
        await using var client = _server.Connect(unreadBytesMax: 64 * 1024);
        await SetAsync(1);
        using (isCold ? _server.Store.HoldNext() : null)
        {
            await client.SendAsync($"{first}\r\n");
        }

        await client.ArrivalAsync();
        _server.Store.TakeBegun();
        await client.SendAsync(Set("b") + Set("c"));
        Assert.Equal(["put b", "put c"], _server.Store.TakeBegun());
        Assert.Contains(Padding, await client.ReplyAsync(), StringComparison.Ordinal);
        Assert.Equal(("+OK", "+OK"), (await client.ReplyAsync(), await client.ReplyAsync()));
    }

    [Fact]
    public async Task Requests_for_the_key_of_a_long_reply_are_done_in_order_and_do_not_hold_up_those_for_others()
    {
        await using var client = _server.Connect(unreadBytesMax: 64 * 1024);
        await SetAsync(1);
        await client.SendAsync("GET key0\r\n");
        await client.ArrivalAsync();
        _server.Store.TakeBegun();
        await client.SendAsync("SET key0 1\r\nGET key0\r\nSET key0 2\r\n" + Set("b"));
        Assert.Equal(["put b"], _server.Store.TakeBegun());
        Assert.Equal("key0" + Padding, await client.ReplyAsync());
        Assert.Equal(
            ("+OK", "1", "+OK", "+OK"),
            (await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync())
        );
        Assert.Equal("2", _server.Store["key0"]);
    }

    [Fact]
    public async Task A_finished_write_releases_its_memory_while_earlier_replies_are_still_pending()
    {
        var server = new RespServer(bodiesBytesMax: Padding.Length);
        await using var client = server.Connect();
        using (server.Store.HoldNext())
        {
            await client.SendAsync("GET a\r\n" + Set("b") + Set("c") + Set("d"));
            Assert.Equal(["get a", "put b", "put c", "put d"], server.Store.TakeBegun());
        }

        Assert.Equal(
            ("$-1", "+OK", "+OK", "+OK"),
            (await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync())
        );
    }

    [Fact]
    public async Task A_client_that_stops_reading_a_long_reply_holds_up_no_writes_and_is_closed_after_30_s()
    {
        var server = new RespServer(bodiesBytesMax: Padding.Length);
        await server.Store.PutAsync("a", new Value(new byte[Padding.Length]), null, TestContext.Current.CancellationToken);
        var paused = server.Connect(unreadBytesMax: 64 * 1024);
        await paused.SendAsync("GET a\r\n");
        await paused.ArrivalAsync();
        await using var other = server.Connect();
        await other.SendAsync(Set("b"));
        Assert.Equal("+OK", await other.ReplyAsync());
        await other.SendAsync("GET a\r\n");
        Assert.True(SpinWait.SpinUntil(() => server.Time.Armed == 2, TimeSpan.FromSeconds(30))); // the one waits to send, the other for room
        server.Time.Advance(TimeSpan.FromSeconds(29));
        Assert.StartsWith("-TRYAGAIN", await other.ReplyAsync(), StringComparison.Ordinal);
        Assert.False(paused.Served.IsCompleted);
        server.Time.Advance(TimeSpan.FromSeconds(2));
        await paused.Served.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(Padding.Length, (await other.AskAsync("GET a")).Length);
    }

    [Fact]
    public async Task A_client_that_asks_for_many_long_values_at_once_gets_one_after_the_other()
    {
        await using var client = _server.Connect();
        var keys = await SetAsync(2);
        await _server.Store.PutAsync(keys[0], new Value(new byte[(1 << 20) + 1]), null, TestContext.Current.CancellationToken);
        Assert.Equal((1 << 20) + 1, (await client.AskAsync($"GET {keys[0]}")).Length);
        _server.Store.TakeBegun();
        using (_server.Store.HoldNext())
        {
            await client.SendAsync($"GET {keys[0]}\r\nGET {keys[1]}\r\n");

            // The client may have read the last reply before the server has noted it as sent. The first read then begins a moment later.
            IReadOnlyList<string> begun = [];
            Assert.True(SpinWait.SpinUntil(() => (begun = _server.Store.TakeBegun()).Count > 0, TimeSpan.FromSeconds(30)));
            Assert.Equal([$"get {keys[0]}"], begun);
        }

        Assert.Equal((1 << 20) + 1, (await client.ReplyAsync()).Length);
        Assert.Equal(keys[1] + Padding, await client.ReplyAsync());
    }

    [Fact]
    public async Task A_value_over_the_limit_is_read_to_its_end_and_refused_and_what_is_around_it_is_done()
    {
        var server = new RespServer(valueBytesMax: 1000);
        await using var client = server.Connect();
        await client.SendAsync($"SET a 1\r\n*5\r\n$4\r\nMSET\r\n$1\r\na\r\n$1001\r\n{new string('x', 600)}");
        await client.SendAsync($"{new string('x', 401)}\r\n$1\r\nb\r\n$1\r\n2\r\nSET c 3\r\n");
        Assert.Equal("+OK", await client.ReplyAsync());
        Assert.Equal("-ERR string of 1001 bytes exceeds the largest value of this node, 1000 bytes", await client.ReplyAsync());
        Assert.Equal("+OK", await client.ReplyAsync());
        Assert.Equal(("1", null, "3"), (server.Store["a"], server.Store["b"], server.Store["c"]));
    }

    // More than a node holds of one reply.
    [Theory]
    [InlineData("MGET")]
    [InlineData("TOY.CONSISTENCY 1 1 MGET")]
    public async Task An_array_of_any_length_arrives_whole_and_in_order(string command)
    {
        await using var client = _server.Connect();
        var keys = await SetAsync(Long);
        await client.SendAsync($"{command} {string.Join(' ', keys)} nothing\r\nPING\r\n");
        Assert.Equal($"[{string.Join(' ', keys.Select(key => key + Padding))} $-1]", await client.ReplyAsync());
        Assert.Equal("+PONG", await client.ReplyAsync());
    }

    [Theory]
    [InlineData(Long, "PING", "")]
    [InlineData(Long, "SELECT 0", "")]
    [InlineData(3, "PING", "-CLUSTERDOWN Its owners are away.")]
    public async Task An_error_takes_the_place_of_an_array_or_ends_the_connection_if_that_has_begun(int count, string next, string reply)
    {
        await using var client = _server.Connect();
        var keys = await SetAsync(count);
        _server.Store.Lost = keys[^1];
        using (_server.Store.HoldNext())
        {
            await client.SendAsync($"MGET {string.Join(' ', keys)}\r\n{next}\r\n");
        }

        var found = await client.ReplyAsync();
        Assert.Equal(
            (reply, reply.Length > 0 ? "+PONG" : ""),
            (count == Long ? found[found.LastIndexOf('x')..].Trim('x', ' ', ']') : found, await client.ReplyAsync())
        );
    }

    private static string Set(string key) => $"*3\r\n$3\r\nSET\r\n$1\r\n{key}\r\n${Padding.Length}\r\n{Padding}\r\n";

    private async Task<string[]> SetAsync(int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"key{i}")];
        foreach (var key in keys)
        {
            await _server.Store.PutAsync(key, new Value(Encoding.Latin1.GetBytes(key + Padding)));
        }

        return keys;
    }
}
