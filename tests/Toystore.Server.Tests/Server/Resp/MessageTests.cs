using Toystore.Server.Resp;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Messages as clients see them. All replies are those of Redis.</summary>
public sealed class MessageTests
{
    private readonly RespServer _server = new();

    [Theory]
    [InlineData("SUBSCRIBE a b", "[subscribe a :1]; [subscribe b :2]")]
    [InlineData("SUBSCRIBE a a", "[subscribe a :1]; [subscribe a :1]")]
    [InlineData("SUBSCRIBE a; PSUBSCRIBE b*", "[subscribe a :1]; [psubscribe b* :2]")]
    [InlineData("SUBSCRIBE a; SSUBSCRIBE a; SUNSUBSCRIBE a", "[subscribe a :1]; [ssubscribe a :1]; [sunsubscribe a :0]")]
    [InlineData("UNSUBSCRIBE; PUNSUBSCRIBE; SUNSUBSCRIBE x", "[unsubscribe $-1 :0]; [punsubscribe $-1 :0]; [sunsubscribe x :0]")]
    [InlineData("SUBSCRIBE a; PSUBSCRIBE b; UNSUBSCRIBE", "[subscribe a :1]; [psubscribe b :2]; [unsubscribe a :1]")]
    [InlineData("SUBSCRIBE a; PING; PING x; UNSUBSCRIBE a; PING", "[subscribe a :1]; [pong ]; [pong x]; [unsubscribe a :0]; +PONG")]
    [InlineData("SUBSCRIBE a; RESET; GET a", "[subscribe a :1]; +RESET; $-1")]
    [InlineData("SUBSCRIBE a; QUIT", "[subscribe a :1]; +OK; ")]
    [InlineData(
        "SUBSCRIBE a; GET a; SET a 1",
        "[subscribe a :1]; -ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context; -ERR Can't execute 'set': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
    )]
    [InlineData("SUBSCRIBE", "-ERR wrong number of arguments for 'subscribe' command")]
    [InlineData("PUBLISH a", "-ERR wrong number of arguments for 'publish' command")]
    [InlineData("PUBLISH a b; SPUBLISH a b; PUBSUB CHANNELS; PUBSUB NUMSUB a; PUBSUB NUMPAT", ":0; :0; []; [a :0]; :0")]
    public async Task Pub_sub_commands_get_the_expected_confirmations_and_errors(string requests, string replies)
    {
        await using var client = _server.Connect();
        await client.SendAsync(string.Concat(requests.Split("; ").Select(request => request + "\r\n")));
        foreach (var reply in replies.Split("; "))
        {
            Assert.Equal(reply, await client.ReplyAsync());
        }
    }

    [Fact]
    public async Task Messages_arrive_in_their_order_and_only_while_somebody_listens()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        Assert.Equal("[subscribe news :1]", await client.AskAsync("SUBSCRIBE news"));
        Assert.Equal("[psubscribe n?ws :2]", await client.AskAsync("PSUBSCRIBE n?ws"));
        for (var number = 0; number < 300; number++)
        {
            await other.SendAsync($"PUBLISH news {number}\r\n");
        }

        for (var number = 0; number < 300; number++)
        {
            Assert.Equal(":2", await other.ReplyAsync());
            Assert.Equal($"[message news {number}]", await client.ReplyAsync());
            Assert.Equal($"[pmessage n?ws news {number}]", await client.ReplyAsync());
        }

        Assert.Equal("[news]", await other.AskAsync("PUBSUB CHANNELS n*"));
        Assert.Equal("[]", await other.AskAsync("PUBSUB CHANNELS x*"));
        Assert.Equal("[news :1 x :0]", await other.AskAsync("PUBSUB NUMSUB news x"));
        Assert.Equal(":1", await other.AskAsync("PUBSUB NUMPAT"));
        Assert.Contains(" flags=P db=0 sub=1 psub=1 ssub=0 ", await other.AskAsync("CLIENT LIST TYPE pubsub"), StringComparison.Ordinal);
        Assert.Equal("[unsubscribe news :1]", await client.AskAsync("UNSUBSCRIBE news"));
        Assert.Equal("[punsubscribe n?ws :0]", await client.AskAsync("PUNSUBSCRIBE"));
        Assert.Equal(":0", await other.AskAsync("PUBLISH news late"));
        Assert.Equal("$-1", await client.AskAsync("GET key"));
    }

    [Fact]
    public async Task A_subscribed_RESP3_client_can_run_other_commands_and_still_gets_messages()
    {
        await using var client = _server.Connect();
        await client.AskAsync("HELLO 3");
        await client.SendAsync("SUBSCRIBE news\r\nSET key value\r\nGET key\r\nPUBLISH news hello\r\nPING\r\n");
        var replies = new List<string>();
        for (var count = 0; count < 6; count++)
        {
            replies.Add(await client.ReplyAsync());
        }

        Assert.Equal("[subscribe news :1]", replies[0]);
        Assert.True(replies.Remove("[message news hello]")); // anywhere between the replies
        Assert.Equal(["+OK", "value", ":1", "+PONG"], replies[1..]);
    }

    [Fact]
    public async Task Whoever_gets_a_message_reads_what_was_written_before_it()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        await using var third = _server.Connect();
        await client.AskAsync("SUBSCRIBE changed");
        using (_server.Store.HoldNext())
        {
            await other.SendAsync("SET key new\r\nPUBLISH changed key\r\n");
            Assert.Equal(":1", await third.AskAsync("PUBLISH changed meanwhile"));
        }

        Assert.Equal("[message changed meanwhile]", await client.ReplyAsync());
        Assert.Equal("[message changed key]", await client.ReplyAsync());
        Assert.Equal("new", _server.Store["key"]);
    }

    [Fact]
    public async Task A_message_that_was_read_does_not_count_as_unread()
    {
        var server = new RespServer(valueBytesMax: Subscriptions.BytesMax);
        await using var client = server.Connect();
        await using var other = server.Connect();
        await client.AskAsync("SUBSCRIBE news");
        var message = new string('x', (Subscriptions.BytesMax / 2) - 100);
        for (var sent = 0; sent < 2; sent++)
        {
            Assert.Equal(":1", await other.AskAsync($"*3\r\n$7\r\nPUBLISH\r\n$4\r\nnews\r\n${message.Length}\r\n{message}"));
            Assert.Equal(message.Length + "[message news ]".Length, (await client.ReplyAsync()).Length);
        }
    }

    [Fact]
    public async Task Nothing_is_published_to_a_channel_whose_name_is_too_long()
    {
        await using var client = _server.Connect();
        Assert.Contains("4096", await client.AskAsync($"PUBLISH {new string('x', 4097)} hello"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Patterns_that_would_make_each_message_slow_are_refused_together()
    {
        await using var client = _server.Connect();
        var patterns = Enumerable.Range(0, 5).Select(static at => $"{at}*{new string('a', 4000)}");
        var refusal = await client.AskAsync($"PSUBSCRIBE plain* {string.Join(' ', patterns)}");
        Assert.StartsWith("-ERR Matching this node's patterns", refusal, StringComparison.Ordinal);
        Assert.Equal("[psubscribe news.* :1]", await client.AskAsync("PSUBSCRIBE news.*"));
    }

    [Theory]
    [InlineData("PUBLISH news 1")]
    [InlineData("PUBSUB NUMPAT")]
    public async Task A_node_that_serves_no_requests_yet_says_what_it_waits_for(string request)
    {
        await using var node = MemoryNodes.Of(copies: 1, new MemoryStore(), new MemoryStore())[0];
        await node.StartAsync(TestContext.Current.CancellationToken); // it cannot found the cluster without n2
        await using var client = new RespServer(store: node, node: node, time: TimeProvider.System).Connect();
        await RedisServer.UntilAsync("the error names the missing member", async () =>
            await client.AskAsync(request) == $"-TRYAGAIN {node.Problem}" && node.Problem!.Contains("n2", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_client_that_leaves_too_much_unread_is_disconnected_and_others_are_not()
    {
        await using var client = _server.Connect(unreadBytesMax: 1000);
        await using var other = _server.Connect();
        await using var third = _server.Connect();
        await client.AskAsync("SUBSCRIBE news");
        await third.AskAsync("SUBSCRIBE news");
        var message = new string('x', 32 << 10);
        var sent = 0;
        while (await other.AskAsync($"*3\r\n$7\r\nPUBLISH\r\n$4\r\nnews\r\n${message.Length}\r\n{message}") == ":2")
        {
            Assert.InRange(++sent, 0, 2 * (Subscriptions.BytesMax >> 15));
            Assert.Equal($"[message news {message}]", await third.ReplyAsync());
        }

        while (!client.Served.IsCompleted)
        {
            _server.Time.Advance(TimeSpan.FromSeconds(2)); // a client that does not read is cut off after a second
            await Task.Yield();
        }

        Assert.InRange(sent, (Subscriptions.BytesMax >> 15) * 9 / 10, int.MaxValue);
    }
}
