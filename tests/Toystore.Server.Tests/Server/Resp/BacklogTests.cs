using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Node;
using Toystore.Server;
using Toystore.Server.Resp;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>The memory that clients hold, at a node that gives all of them 1 MiB, and lets one large operation run at a time.</summary>
public sealed class BacklogTests : IAsyncLifetime
{
    private const int Unread = 1000; // bytes that the network of a slow client takes

    private static readonly string Item = new('x', 10_000);

    private readonly Backlogs _backlogs = new(1 << 20, NullLogger.Instance);
    private readonly ManualTime _turns = new();
    private ValueMemory _operations = null!;
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await MemoryNodes.StartAloneAsync(new MemoryStore(), "started");
        _operations = new ValueMemory(1, _turns);
        _server = new RespServer(store: _node, node: _node, time: TimeProvider.System, backlogs: _backlogs, operations: _operations);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task The_listener_with_most_unread_messages_is_disconnected_although_another_one_passes_the_limit()
    {
        await using var most = _server.Connect(unreadBytesMax: Unread);
        await using var other = _server.Connect(unreadBytesMax: Unread);
        await using var publisher = _server.Connect();
        await most.AskAsync("SUBSCRIBE a");
        await other.AskAsync("SUBSCRIBE b");
        await RepeatAsync(publisher, 80, $"PUBLISH a {Item}", ":1");
        await RepeatAsync(publisher, 50, $"PUBLISH b {Item}", ":1");

        await EndsAsync(most);
        for (var message = 0; message < 50; message++)
        {
            Assert.Equal($"[message b {Item}]", await other.ReplyAsync());
        }

        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task Subscriptions_count_until_they_end()
    {
        await using var listener = _server.Connect();
        var names = Enumerable.Range(0, 50).Select(index => $"{index}".PadRight(4000, 'x')).ToList();
        foreach (var name in names)
        {
            Assert.Equal($"[subscribe {name} :1]", await listener.AskAsync($"SUBSCRIBE {name}"));
            Assert.Equal($"[unsubscribe {name} :0]", await listener.AskAsync($"UNSUBSCRIBE {name}"));
        }

        await listener.SendAsync(string.Concat(names.Select(name => $"PSUBSCRIBE {name}\r\n")));
        await EndsAsync(listener);
        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_message_counts_once_for_all_its_listeners()
    {
        var listeners = Enumerable.Range(0, 10).Select(_ => _server.Connect(unreadBytesMax: Unread)).ToList();
        await using var publisher = _server.Connect();
        await Task.WhenAll(listeners.Select(listener => listener.AskAsync("SUBSCRIBE a")));
        await RepeatAsync(publisher, 50, $"PUBLISH a {Item}", ":10");

        Assert.InRange(_backlogs.Bytes, 400_000, 700_000);
        listeners.ForEach(listener => listener.Leave());
        await Task.WhenAll(listeners.Select(listener => listener.DisposeAsync().AsTask()));
        await UntilNothingIsHeldAsync();
    }

    [Theory]
    [InlineData("EXEC")]
    [InlineData("DISCARD")]
    [InlineData("RESET")]
    public async Task An_open_transaction_counts_until_it_ends_and_none_of_it_is_done_if_its_client_is_disconnected(string end)
    {
        await using var most = _server.Connect();
        await using var other = _server.Connect();
        foreach (var (client, key, count) in new[] { (most, "a", 80), (other, "b", 50) })
        {
            await client.AskAsync("MULTI");
            await RepeatAsync(client, count, $"RPUSH {key} {Item}", "+QUEUED");
        }

        await EndsAsync(most);
        await other.AskAsync(end);
        Assert.Equal((":0", end == "EXEC" ? ":50" : ":0"), (await other.AskAsync("LLEN a"), await other.AskAsync("LLEN b")));
        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_request_of_many_small_arguments_counts_while_it_is_read()
    {
        await using var client = _server.Connect();
        await client.SendAsync(Push("a", 20)[..^2]);
        await RedisServer.UntilAsync("it counts", () => Task.FromResult(_backlogs.Bytes >= 200_000));
        await client.SendAsync("\r\n");
        Assert.Equal(":20", await client.ReplyAsync());
        await UntilNothingIsHeldAsync();

        await client.SendAsync(Push("a", 200)[..^2]);
        await EndsAsync(client);
    }

    [Fact]
    public async Task One_reply_may_be_larger_than_the_limit_but_many_that_are_not_read_end_the_connection()
    {
        await using var client = _server.Connect(unreadBytesMax: Unread);
        await RepeatAsync(client, 200, $"RPUSH a {Item}", reply: null);
        Assert.Equal(200, (await client.AskAsync("LRANGE a 0 -1")).Split(' ').Length);
        await UntilNothingIsHeldAsync();

        await client.SendAsync(string.Concat(Enumerable.Repeat("LRANGE a 0 19\r\n", 10)));
        await EndsAsync(client);
        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task Requests_behind_a_wait_are_read_up_to_half_of_the_limit_and_their_client_is_held_up_beyond_it()
    {
        await using var client = _server.Connect(unsentBytesMax: 4096);
        await using var other = _server.Connect();
        await client.SendAsync("BLPOP list 0\r\n");
        var sending = SendAsync();
        await RedisServer.UntilAsync("half of the limit is read", () => Task.FromResult(_backlogs.Bytes >= 1 << 19));

        Assert.Equal(":1", await other.AskAsync("RPUSH list a"));
        await sending;
        Assert.Equal("[list a]", await client.ReplyAsync());
        for (var count = 0; count < 300; count++)
        {
            Assert.Equal(":0", await client.ReplyAsync());
        }

        // Three times the limit: a client of which all is read is disconnected.
        async Task SendAsync()
        {
            for (var count = 0; count < 300; count++)
            {
                await client.SendAsync($"SISMEMBER set {Item}\r\n");
            }
        }
    }

    [Fact]
    public async Task A_large_write_waits_for_its_turn_and_later_ones_of_its_connection_wait_behind_it()
    {
        await using var client = _server.Connect();
        using (await _operations.TakeAsync(1 << 20, cancellationToken: Cancel))
        {
            await client.SendAsync(Push("a", 10) + "RPUSH a last\r\n");
            await using var other = _server.Connect();
            Assert.Equal(":1", await other.AskAsync("RPUSH a first"));
        }

        Assert.Equal((":11", ":12"), (await client.ReplyAsync(), await client.ReplyAsync()));
        await client.SendAsync(Push("a", 10));
        Assert.Equal(":22", await client.ReplyAsync());
    }

    [Theory]
    [InlineData("SETBIT a 800000 1")]
    [InlineData("BITFIELD a SET u8 800000 1")]
    [InlineData("SETRANGE a 100000 x")]
    public async Task A_short_request_that_creates_a_large_string_waits_for_its_turn_once(string request)
    {
        await using var client = _server.Connect();
        using (await _operations.TakeAsync(1 << 20, cancellationToken: Cancel))
        {
            await client.SendAsync($"{request}\r\n");
            await RedisServer.UntilAsync("it waits", () => Task.FromResult(_turns.IsArmedFor(_operations.WaitTimeout)));
        }

        await client.ReplyAsync();
        using (await _operations.TakeAsync(1 << 20, cancellationToken: Cancel))
        {
            await client.AskAsync(request);
            Assert.Equal(":100001", await client.AskAsync("STRLEN a"));
        }
    }

    [Fact]
    public async Task A_large_transaction_whose_turn_does_not_come_is_refused_and_discarded()
    {
        await using var client = _server.Connect();
        using var taken = await _operations.TakeAsync(1 << 20, cancellationToken: Cancel);
        await client.AskAsync("MULTI");
        await RepeatAsync(client, 10, $"RPUSH a {Item}", "+QUEUED");

        var refusal = client.AskAsync("EXEC");
        await RedisServer.UntilAsync("it is refused", () =>
        {
            _turns.Advance(_operations.WaitTimeout);
            return Task.FromResult(refusal.IsCompleted);
        });

        Assert.StartsWith("-TRYAGAIN", await refusal, StringComparison.Ordinal);
        Assert.Equal(":0", await client.AskAsync("LLEN a"));
    }

    [Fact]
    public async Task A_large_request_that_waits_for_elements_holds_up_no_large_write()
    {
        await using var waiter = _server.Connect();
        await using var client = _server.Connect();
        var keys = Enumerable.Range(0, 200).Select(static key => $"{{a}}{key:D500}").ToList();
        await waiter.SendAsync(Request(["BLPOP", .. keys, "0"]));
        await RedisServer.UntilAsync("it waits", async () =>
            (await client.AskAsync("CLIENT LIST")).Contains("cmd=blpop", StringComparison.Ordinal)
        );

        await client.SendAsync(Push(keys[0], 10));

        try
        {
            Assert.Equal($"[{keys[0]} {Item}]", await waiter.ReplyAsync());
        }
        finally
        {
            waiter.Leave();
        }

        Assert.Equal(":10", await client.ReplyAsync());
    }

    [Fact]
    public async Task A_transaction_that_has_run_does_not_count_while_its_client_waits_for_elements()
    {
        await using var client = _server.Connect();
        await client.AskAsync("MULTI");
        await RepeatAsync(client, 50, $"RPUSH a {Item}", "+QUEUED");

        await client.SendAsync("EXEC\r\nBLPOP b 0\r\n");

        try
        {
            Assert.EndsWith(":50]", await client.ReplyAsync(), StringComparison.Ordinal);
            await UntilNothingIsHeldAsync();
        }
        finally
        {
            client.Leave();
        }
    }

    [Fact]
    public async Task Large_requests_count_while_they_wait_behind_a_reply_that_is_not_read()
    {
        await using var client = _server.Connect(unreadBytesMax: Unread);
        await RepeatAsync(client, 10, $"RPUSH a {Item}", reply: null);
        await client.SendAsync("LRANGE a 0 -1\r\n");

        await client.SendAsync(string.Concat(Enumerable.Repeat(Request(["SMISMEMBER", "b", .. Enumerable.Repeat(Item, 10)]), 12)));

        await EndsAsync(client);
        await UntilNothingIsHeldAsync();
    }

    [Fact]
    public async Task A_large_write_is_not_done_if_its_client_is_disconnected_before_its_turn()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        using (await _operations.TakeAsync(1 << 20, cancellationToken: Cancel))
        {
            await client.SendAsync(Push("a", 10));
            await RedisServer.UntilAsync("it waits", () => Task.FromResult(_turns.IsArmedFor(_operations.WaitTimeout)));
            Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
        }

        await EndsAsync(client);
        Assert.Equal(":0", await other.AskAsync("LLEN a"));
    }

    private static string Request(string[] words) =>
        $"*{words.Length}\r\n" + string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));

    private static string Push(string key, int items) => Request(["RPUSH", key, .. Enumerable.Repeat(Item, items)]);

    private static async Task RepeatAsync(RespClient client, int times, string request, string? reply)
    {
        for (var time = 1; time <= times; time++)
        {
            Assert.Equal(reply ?? $":{time}", await client.AskAsync(request));
        }
    }

    // A client that does not read could not be disposed of after a failure.
    private static async Task EndsAsync(RespClient client)
    {
        try
        {
            await client.Served.WaitAsync(TimeSpan.FromSeconds(30), Cancel);
        }
        catch (TimeoutException)
        {
            client.Leave();
            Assert.Fail("The client was not disconnected.");
        }
    }

    private Task UntilNothingIsHeldAsync() => RedisServer.UntilAsync("nothing is held", () => Task.FromResult(_backlogs.Bytes == 0));
}
