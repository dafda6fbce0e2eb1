using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Resp;

/// <summary>The order of pipelined operations and transactions that pile up behind the disk of a single node.</summary>
public sealed class SlowDiskTests : IAsyncLifetime
{
    private const int IncrementCount = 20;

    private readonly FaultyStore _store = new(new MemoryStore());
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await MemoryNodes.StartAloneAsync(_store, "started", static options =>
            options.Policies = [new PolicyOptions { Prefix = "count:", Policy = "counters" }]
        );
        _server = new RespServer(store: _node, node: _node, time: TimeProvider.System);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Atomic_operations_keep_their_order()
    {
        await using var client = _server.Connect();
        await SendWhileHeldAsync(client, $"{Increments("k")}; EXPIRE k 100; SET last 1");
        Assert.Equal($"{Counts()}; :1; +OK", await RepliesAsync(client, IncrementCount + 2));
    }

    [Theory]
    [InlineData("count:k", "0 0")]
    [InlineData("k", "1 1")]
    public async Task Updates_of_merging_counters_and_those_with_their_own_quorums_keep_their_order(string key, string quorums)
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync($"TOY.CONSISTENCY {quorums}"));
        await SendWhileHeldAsync(client, $"MULTI; SET {key} 0; EXEC; {Increments(key)}");
        Assert.Equal($"+OK; +QUEUED; [+OK]; {Counts()}", await RepliesAsync(client, 3 + IncrementCount));
    }

    [Fact]
    public async Task Transactions_and_other_requests_keep_their_order()
    {
        await using var client = _server.Connect();
        await SendWhileHeldAsync(client, "SET a 1; MULTI; INCR b; PUBLISH news b; EXEC; MULTI; GET b; EXEC; SET last 1");
        Assert.Equal("+OK; +OK; +QUEUED; +QUEUED; [:1 :0]; +OK; +QUEUED; [1]; +OK", await RepliesAsync(client, 9));
    }

    [Theory]
    [InlineData("SET k 1; MULTI; GET k; EXEC", "+OK; +OK; +QUEUED; [1]")]
    [InlineData("MULTI; SET k 1; EXEC; GET k", "+OK; +QUEUED; [+OK]; 1")]
    [InlineData("SET k 1; MULTI; EVAL \"return redis.call('get', 'k')\" 0; EXEC", "+OK; +OK; +QUEUED; [1]")]
    [InlineData("SET k 1; MULTI; DBSIZE; EXEC", "+OK; +OK; +QUEUED; [:2]")]
    public async Task A_transaction_keeps_its_place_among_the_requests_of_its_keys(string requests, string replies)
    {
        await using var client = _server.Connect();
        await SendWhileHeldAsync(client, requests);
        Assert.Equal(replies, await RepliesAsync(client, 4));
    }

    [Fact]
    public async Task A_transaction_across_slots_keeps_its_place_among_the_requests_of_each()
    {
        await using var client = _server.Connect();
        var pushes = string.Join("; ", Enumerable.Repeat("RPUSH k a", 300));
        await SendWhileHeldAsync(client, $"{pushes}; MULTI; LLEN k; RPUSH other b; EXEC; LLEN other");
        Assert.EndsWith(":300; +OK; +QUEUED; +QUEUED; [:300 :1]; :1", await RepliesAsync(client, 305), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_watched_transaction_may_be_followed_by_the_next_watch()
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("WATCH a"));
        await SendWhileHeldAsync(client, "MULTI; PUBLISH news a; INCR a; EXEC; WATCH b; GET b; SET other 1; UNWATCH");
        Assert.Equal("+OK; +QUEUED; +QUEUED; [:0 :1]; +OK; $-1; +OK; +OK", await RepliesAsync(client, 8));
    }

    // The client shows a null as an empty array.
    [Theory]
    [InlineData("SET k 1; MULTI; INCR k; EXEC", "+OK; +OK; +QUEUED; []")]
    [InlineData("SET k 1; MULTI; INCR {k}other; EXEC", "+OK; +OK; +QUEUED; []")]
    [InlineData("SADD {k} 1; WATCH {k}; MULTI; SADD {k} 2; SCARD k; EXEC", ":1; +OK; +OK; +QUEUED; +QUEUED; [:1 :0]")]
    public async Task A_watch_sees_the_writes_of_its_connection_that_are_still_under_way(string requests, string replies)
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("WATCH k"));
        await SendWhileHeldAsync(client, requests);
        Assert.Equal(replies, await RepliesAsync(client, replies.Split(';').Length));
    }

    [Fact]
    public async Task The_messages_of_a_transaction_wait_for_earlier_writes_and_keep_their_order()
    {
        await using var client = _server.Connect();
        await using var listener = _server.Connect();
        await listener.AskAsync("SUBSCRIBE news");
        _store.HoldWrites();
        await client.SendAsync(Lines("SET k 1; MULTI; PUBLISH news 1; EXEC; MULTI; PUBLISH news 2; EXEC; PUBLISH news 3"));
        var first = await listener.AskAsync("PING");
        _store.ReleaseWrites();
        Assert.StartsWith("[pong", first, StringComparison.Ordinal);
        Assert.Equal("[message news 1]; [message news 2]; [message news 3]", await RepliesAsync(listener, 3));
    }

    private static string Increments(string key) => string.Join("; ", Enumerable.Repeat($"INCR {key}", IncrementCount));

    private static string Counts() => string.Join("; ", Enumerable.Range(1, IncrementCount).Select(static count => $":{count}"));

    private static string Lines(string requests) => requests.Replace("; ", "\r\n", StringComparison.Ordinal) + "\r\n";

    private static async Task<string> RepliesAsync(RespClient client, int count)
    {
        var replies = new List<string>();
        while (replies.Count < count)
        {
            replies.Add(await client.ReplyAsync());
        }

        return string.Join("; ", replies);
    }

    // No write ends before all requests have been sent, and the disk has been asked for one.
    private async Task SendWhileHeldAsync(RespClient client, string requests)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.WhenAsked = _ => asked.TrySetResult();
        _store.HoldWrites();
        await client.SendAsync(Lines(requests));
        try
        {
            await asked.Task.WaitAsync(TimeSpan.FromSeconds(30), Cancel);
        }
        finally
        {
            _store.ReleaseWrites(); // or the client cannot be disposed of
        }
    }
}
