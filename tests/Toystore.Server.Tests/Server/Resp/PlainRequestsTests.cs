using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Sockets;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Server.Resp;

/// <summary>
/// Plain requests that arrive together, at a node with the only copy of all keys: it runs them as one batch. The node has
/// <c>order slot</c>, under which commands of several keys are plain too.
/// </summary>
[Integration]
public sealed class PlainRequestsTests : IAsyncLifetime
{
    private readonly FaultyStore _store = new(new MemoryStore());
    private readonly SocketLoop _loop = new(new FakeTimeProvider());
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _node = await MemoryNodes.StartAloneAsync(_store, "k", static options => options.InitialOrder = CommandOrder.Slot);
        _server = new RespServer(store: _node, node: _node);
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _loop.Dispose();
    }

    [Fact]
    public async Task Writes_that_arrive_together_reach_the_store_as_one()
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        _store.Asked.Clear();
        await client.SendAsync("SET a 1\r\nSET b 2\r\nGET k\r\nGET nothing\r\nSET c 3\r\n");
        Assert.Equal(["+OK", "+OK", "1", "$-1", "+OK"], await RepliesAsync(client, 5));
        Assert.Equal(["a", "b", "c"], WrittenKeys(Assert.Single(_store.Asked).Batch));
        Assert.Equal(["1", "2", "3"], [await client.AskAsync("GET a"), await client.AskAsync("GET b"), await client.AskAsync("GET c")]);
    }

    [Fact]
    public async Task A_write_that_waits_for_an_earlier_one_does_not_begin_once_its_client_is_disconnected()
    {
        await using var other = _server.Connect();
        await using var client = _server.Connect();
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        _store.HoldWrites();
        await client.SendAsync("SET k first\r\nSET k late\r\n");
        Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
        _store.ReleaseWrites();
        await client.Served.WaitAsync(Cancel);
        Assert.Equal("first", await other.AskAsync("GET k"));
    }

    [Fact]
    public async Task Writes_of_all_connections_in_a_round_reach_the_store_as_one_and_no_read_waits_for_them()
    {
        _store.Asked.Clear();
        _store.HoldWrites();
        var clients = await InOneRoundAsync("SET a 1", "GET k", "SET b 2", "SET c 3");
        Assert.Equal("0", await clients[1].ReplyAsync());
        _store.ReleaseWrites();
        Assert.Equal(["+OK", "+OK", "+OK"], [await clients[0].ReplyAsync(), await clients[2].ReplyAsync(), await clients[3].ReplyAsync()]);
        Assert.Equal(
            ["a", "b", "c"],
            WrittenKeys(Assert.Single(_store.Asked, asked => asked.Batch.Changes[0].Key.Area == StoreArea.Data).Batch)
        );
    }

    [Fact]
    public async Task Each_connection_of_a_round_gets_its_own_replies_also_where_they_share_keys_or_fill_several_batches()
    {
        var clients = await InOneRoundAsync([
            .. Enumerable.Range(0, 100).Select(i => $"SET k same\r\nSET k{i} old\r\nSET other{i} x\r\nSET k{i} {i}\r\nGET k{i}\r\nGET k"),
        ]);
        foreach (var (i, client) in clients.Index())
        {
            Assert.Equal(["+OK", "+OK", "+OK", "+OK", $"{i}", "same"], await RepliesAsync(client, 6));
        }
    }

    [Fact]
    public async Task Writes_with_an_expiry_join_the_batch_and_a_wrong_expiry_is_refused()
    {
        await using var client = new RespServer(store: _node, node: _node, time: TimeProvider.System).Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        _store.Asked.Clear();
        await client.SendAsync(
            "SET a 1 EX 1000\r\nSETEX b 2000 2\r\npsetex c 3000000 3\r\nSET d 4 PXAT 1\r\nSETEX e 0 5\r\nSET f 6 EX x\r\n"
        );
        Assert.Equal(
            ["+OK", "+OK", "+OK", "+OK", "-ERR invalid expire time in 'setex' command", "-ERR value is not an integer or out of range"],
            await RepliesAsync(client, 6)
        );
        Assert.Equal(["a", "b", "c", "d"], WrittenKeys(Assert.Single(_store.Asked).Batch));
        foreach (var (key, thousands) in ((string, int)[])[("a", 1), ("b", 2), ("c", 3)])
        {
            Assert.Equal($"{thousands}", await client.AskAsync($"GET {key}"));
            Assert.InRange(
                int.Parse((await client.AskAsync($"TTL {key}"))[1..], CultureInfo.InvariantCulture),
                (thousands * 1000) - 500,
                thousands * 1000
            );
        }

        Assert.Equal("$-1", await client.AskAsync("GET d"));
        Assert.Contains("cmdstat_psetex:calls=1,", await client.AskAsync("INFO commandstats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Reads_of_several_keys_join_the_batch_and_count_once()
    {
        await using var client = _server.Connect();
        _store.Asked.Clear();
        await client.SendAsync("SET a 1\r\nEXISTS k none k\r\nMGET k nothing k\r\nSET d 4\r\n");
        Assert.Equal(["+OK", ":2", "[0 $-1 0]", "+OK"], await RepliesAsync(client, 4));
        Assert.Equal(["a", "d"], Assert.Single(KeysByBatch()));
        var statistics = await client.AskAsync("INFO commandstats");
        Assert.Contains("cmdstat_exists:calls=1,", statistics, StringComparison.Ordinal);
        Assert.Contains("cmdstat_mget:calls=1,", statistics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("MGET a k", "[new 0]")]
    [InlineData("EXISTS a k", ":2")]
    public async Task A_read_of_several_keys_notices_a_change_and_later_reads_do_not_go_back(string request, string reply)
    {
        _store.HoldWrites();
        await InOneRoundAsync("SET a new");
        var clients = await InOneRoundAsync($"{request}\r\nGET a\r\nGET a\r\nSET b 1"); // the second read follows this write
        _loop.Run(() => _store.ReleaseWrites());
        Assert.Equal([reply, "new", "new", "+OK"], await RepliesAsync(clients[0], 4));
    }

    [Theory]
    [InlineData("MSET a 1 b LARGE c 3", "+OK", "a c b")]
    [InlineData("MSET a 1 b 2 a 3", "+OK", "a b")]
    [InlineData("MSET a 1 \"\" 2", "-ERR", "")]
    [InlineData("MSET a 1 b", "-ERR", "")]
    [InlineData("MSET a 1 refused LARGE", "-UNKNOWN Some keys were written", "a refused")]
    [InlineData("MSET refused LARGE failed LARGE", "-UNKNOWN", "refused failed")]
    [InlineData("MSET failed 1 b LARGE", "-UNKNOWN", "failed b")]
    public async Task An_MSET_writes_each_key_at_most_once_and_an_invalid_one_writes_nothing(string request, string reply, string written)
    {
        await using var client = _server.Connect();
        _store.Asked.Clear();
        _store.Rule = static batch =>
            WrittenKeys(batch).Contains("refused") ? StoreWrite.Full
            : WrittenKeys(batch).Contains("failed") ? StoreWrite.Failed
            : StoreWrite.Done;
        request = request.Replace("LARGE", new string('x', 20_000), StringComparison.Ordinal);
        Assert.StartsWith(reply, await client.AskAsync(request), StringComparison.Ordinal);
        Assert.Equal(written.Split(' ', StringSplitOptions.RemoveEmptyEntries).Order(), KeysByBatch().SelectMany(keys => keys).Order());
    }

    [Fact]
    public async Task Deletes_reach_the_store_only_for_keys_with_a_value()
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("MSET a 1 b 2 c 3"));
        _store.Asked.Clear();
        var clients = await InOneRoundAsync("DEL a none a b\r\nEXISTS k none2 k\r\nDEL none3", "UNLINK c");
        Assert.Equal([":2", ":2", ":0", ":1"], [.. await RepliesAsync(clients[0], 3), await clients[1].ReplyAsync()]);
        Assert.Equal(["a", "b", "c"], KeysByBatch().SelectMany(keys => keys).Order());
    }

    [Theory]
    [InlineData(StoreWrite.ReadOnly, "-READONLY")]
    [InlineData(StoreWrite.Failed, "-UNKNOWN")]
    internal async Task A_delete_that_the_disk_does_not_take_says_so(StoreWrite outcome, string error)
    {
        await using var client = _server.Connect();
        _store.Rule = _ => outcome;
        Assert.StartsWith(error, await client.AskAsync("DEL k none"), StringComparison.Ordinal);
        Assert.Matches("cmdstat_del:calls=1,.*failed_calls=1", await client.AskAsync("INFO commandstats"));
    }

    [Fact]
    public async Task Long_pipelines_of_deletes_do_not_overload_a_node_whose_disk_is_slow()
    {
        var keys = Enumerable.Range(0, 12_000).Chunk(1500).ToList();
        foreach (var client in await InOneRoundAsync([.. keys.Select(some => string.Join("\r\n", some.Select(key => $"SET k{key} 1")))]))
        {
            await RepliesAsync(client, 1500);
        }

        _store.HoldWrites();
        var clients = await InOneRoundAsync([.. keys.Select(some => string.Join("\r\n", some.Select(key => $"DEL k{key}")))]);
        _store.ReleaseWrites();
        foreach (var client in clients)
        {
            Assert.Equal([":1"], (await RepliesAsync(client, 1500)).Distinct());
        }
    }

    [Theory]
    [InlineData("SET")]
    [InlineData("MSET")]
    public async Task A_write_that_has_waited_for_a_reply_which_breaks_off_is_not_done(string verb)
    {
        Assert.IsType<WriteOutcome.Done>(await _node.PutAsync("large", new Value(new byte[1 << 20]), cancellationToken: Cancel));
        _store.MakeUnreadable("k");
        _store.Asked.Clear();
        _store.HoldReads();
        await using var client = _server.Connect();
        await client.SendAsync($"MGET {string.Join(' ', Enumerable.Repeat("large", 34))} k\r\n{verb} large gone\r\n");
        _store.ReleaseReads();
        await client.Served.WaitAsync(Cancel);
        Assert.Empty(KeysByBatch());
    }

    [Fact]
    public async Task A_batch_has_a_quarter_of_a_MiB_at_most_and_one_value_more()
    {
        _store.Asked.Clear();
        foreach (var client in await InOneRoundAsync([.. Enumerable.Range(0, 40).Select(i => $"SET k{i} {new string('x', 10_000)}")]))
        {
            Assert.Equal("+OK", await client.ReplyAsync());
        }

        Assert.Equal([27, 13], KeysByBatch().Select(static keys => keys.Count));
    }

    [Fact]
    public async Task A_key_that_was_written_just_before_is_read_as_written()
    {
        await using var client = _server.Connect();
        await client.SendAsync("SET k 1\r\nGET k\r\nSET k 2\r\nGET k\r\nDEL k\r\nGET k\r\nINCR k\r\nGET k\r\n");
        Assert.Equal(["+OK", "1", "+OK", "2", ":1", "$-1", ":1", "1"], await RepliesAsync(client, 8));
    }

    [Fact]
    public async Task Nothing_is_answered_or_read_before_the_disk_has_it()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        _store.HoldWrites();
        await client.SendAsync("SET k 2\r\nSET a 2\r\nGET k\r\n");
        Assert.Equal("1", await other.AskAsync("GET k"));
        _store.ReleaseWrites();
        Assert.Equal(["+OK", "+OK", "2"], await RepliesAsync(client, 3));
    }

    [Theory]
    [InlineData(StoreWrite.Full, "-OOM")]
    [InlineData(StoreWrite.ReadOnly, "-READONLY")]
    [InlineData(StoreWrite.Overloaded, "-TRYAGAIN")]
    [InlineData(StoreWrite.Failed, "-UNKNOWN")]
    internal async Task A_write_that_the_disk_refuses_is_answered_with_the_error_of_a_single_write(StoreWrite outcome, string error)
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        _store.Rule = _ => outcome;
        await client.SendAsync("GET k\r\nSET a 2\r\nGET k\r\n");
        var replies = await RepliesAsync(client, 3);
        Assert.Equal(("1", "1"), (replies[0], replies[2]));
        Assert.StartsWith(error, replies[1], StringComparison.Ordinal);

        _store.Rule = static _ => StoreWrite.Done;
        Assert.Equal("+OK", await client.AskAsync("SET a 3"));
        Assert.Equal("3", await client.AskAsync("GET a"));
    }

    [Fact]
    public async Task Any_pipeline_is_answered_as_its_requests_would_be_one_by_one()
    {
        var random = new Random(7);
        var expected = new Dictionary<int, string>();
        await using var client = _server.Connect();
        for (var round = 0; round < 300; round++)
        {
            var requests = "";
            var replies = new List<string>();
            for (var i = random.Next(1, 40); i > 0; i--)
            {
                var key = random.Next(30);
                var value = new string((char)('a' + random.Next(26)), random.Next(1, random.Next(10) == 0 ? 20_000 : 200));
                var keys = random.GetItems([.. Enumerable.Range(0, 30)], random.Next(1, 12));
                switch (random.Next(12))
                {
                    case 10:
                        replies.Add($":{keys.Count(expected.ContainsKey)}");
                        requests += $"EXISTS r{string.Join(" r", keys)}\r\n";
                        break;
                    case 11:
                        replies.Add($":{keys.Count(expected.Remove)}");
                        requests += $"UNLINK r{string.Join(" r", keys)}\r\n";
                        break;
                    case 8:
                        replies.Add($"[{string.Join(' ', keys.Select(one => expected.GetValueOrDefault(one, "$-1")))}]");
                        requests += $"MGET r{string.Join(" r", keys)}\r\n";
                        break;
                    case 9:
                        replies.Add("+OK");
                        var pairs = keys.Select((one, at) => $"r{one} " + (expected[one] = at == key % 4 ? value : $"{round}.{at}"));
                        requests += $"MSET {string.Join(' ', pairs)}\r\n";
                        break;
                    case 0:
                        replies.Add(expected.Remove(key) ? ":1" : ":0");
                        requests += $"DEL r{key}\r\n";
                        break;
                    case 1:
                        expected[key] = expected.GetValueOrDefault(key, "") + value;
                        replies.Add($":{expected[key].Length.ToString(CultureInfo.InvariantCulture)}");
                        requests += $"APPEND r{key} {value}\r\n";
                        break;
                    case 2 or 3 or 4:
                        expected[key] = random.Next(20) == 0 ? "" : value;
                        replies.Add("+OK");
                        requests += $"set r{key} \"{expected[key]}\"\r\n";
                        break;
                    default:
                        replies.Add(expected.GetValueOrDefault(key, "$-1"));
                        requests += $"GET r{key}\r\n";
                        break;
                }
            }

            await client.SendAsync(requests);
            Assert.Equal(replies, await RepliesAsync(client, replies.Count));
        }
    }

    [Fact]
    public async Task Statistics_count_each_request()
    {
        await using var client = _server.Connect();
        await client.SendAsync("SET a 1\r\nSET b 2\r\nGET a\r\n");
        await RepliesAsync(client, 3);
        var statistics = await client.AskAsync("INFO commandstats");
        Assert.Contains("cmdstat_set:calls=2,", statistics, StringComparison.Ordinal);
        Assert.Contains("cmdstat_get:calls=1,", statistics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, 4)]
    [InlineData(10, 2)]
    public async Task Writes_of_later_rounds_wait_for_each_other_only_while_many_are_under_way(int underway, int batches)
    {
        _store.Asked.Clear();
        _store.HoldWrites();
        var clients = new List<RespClient>(await InOneRoundAsync([.. Enumerable.Range(0, underway).Select(i => $"SET k{i} 1")]));
        foreach (var key in (string[])["a", "b", "c"])
        {
            clients.AddRange(await InOneRoundAsync($"SET {key} 2"));
        }

        _store.ReleaseWrites();
        foreach (var client in clients)
        {
            Assert.Equal("+OK", await client.ReplyAsync());
        }

        Assert.Equal(batches, _store.Asked.Count(asked => asked.Batch.Changes[0].Key.Area == StoreArea.Data));
    }

    [Fact]
    public async Task Writes_wait_for_others_no_longer_than_a_moment_although_the_disk_hangs()
    {
        _store.HoldWrites();
        await InOneRoundAsync([.. Enumerable.Range(0, 10).Select(i => $"SET k{i} 1")]);
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.WhenAsked = written => _ = written.Changes[0].Key.Key == "later" && asked.TrySetResult();
        await InOneRoundAsync("SET later 2");
        Assert.False(asked.Task.IsCompleted);
        _server.Time.Advance(TimeSpan.FromMilliseconds(1));
        await asked.Task.WaitAsync(Cancel);
        _loop.Run(() => _store.ReleaseWrites());
    }

    // Sends each text on a connection of its own, and returns when the round is over.
    private async Task<RespClient[]> InOneRoundAsync(params string[] requests)
    {
        var sent = new TaskCompletionSource<RespClient[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        _loop.Run(() =>
        {
            var clients = Array.ConvertAll(requests, _ => _server.Connect());
            foreach (var (client, request) in clients.Zip(requests))
            {
                _ = client.SendAsync(request + "\r\n");
            }

            Assert.True(SocketLoop.TryRunAfterIteration(() => sent.SetResult(clients)));
        });
        return await sent.Task;
    }

    private static async Task<List<string>> RepliesAsync(RespClient client, int count)
    {
        var replies = new List<string>();
        while (replies.Count < count)
        {
            replies.Add(await client.ReplyAsync());
        }

        return replies;
    }

    private IEnumerable<List<string>> KeysByBatch() =>
        _store
            .Asked.ToArray()
            .Where(static asked => asked.Batch.Changes[0].Key.Area == StoreArea.Data)
            .Select(static asked => WrittenKeys(asked.Batch).ToList());

    private static IEnumerable<string> WrittenKeys(StoreBatch batch) =>
        batch.Changes.ToArray().Select(static change => change.Key.Key.ToString());
}
