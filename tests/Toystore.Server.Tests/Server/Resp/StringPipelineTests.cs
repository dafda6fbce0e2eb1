using System.Globalization;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Quorum;
using Toystore.Node.Sockets;
using Toystore.Server.Resp;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Reads and writes of strings that arrive together, at a node with the only copy of all keys.</summary>
[Integration]
public sealed class StringPipelineTests : IAsyncLifetime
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
    public async Task A_write_that_waits_for_an_earlier_one_does_not_begin_once_its_client_is_disconnected()
    {
        await using var other = _server.Connect();
        await using var client = _server.Connect();
        var id = (await client.AskAsync("CLIENT ID"))[1..];
        Assert.Equal("+OK", await client.AskAsync("TOY.CONSISTENCY 1 1"));
        _store.HoldWrites();
        await client.SendAsync("SET k first\r\nSET k late\r\n");
        Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
        _store.ReleaseWrites();
        await client.Served.WaitAsync(Cancel);
        Assert.Equal("first", await other.AskAsync("GET k"));
    }

    [Fact]
    public async Task Each_connection_of_a_round_gets_its_own_replies_also_where_they_share_keys_or_are_many()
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
    public async Task Writes_with_an_expiry_are_done_and_a_wrong_expiry_is_refused()
    {
        await using var client = new RespServer(store: _node, node: _node, time: TimeProvider.System).Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        await client.SendAsync(
            "SET a 1 EX 1000\r\nSETEX b 2000 2\r\npsetex c 3000000 3\r\nSET d 4 PXAT 1\r\nSETEX e 0 5\r\nSET f 6 EX x\r\n"
        );
        Assert.Equal(
            ["+OK", "+OK", "+OK", "+OK", "-ERR invalid expire time in 'setex' command", "-ERR value is not an integer or out of range"],
            await RepliesAsync(client, 6)
        );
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
    public async Task Reads_of_several_keys_count_once()
    {
        await using var client = _server.Connect();
        await client.SendAsync("SET a 1\r\nEXISTS k none k\r\nMGET k nothing k\r\nSET d 4\r\n");
        Assert.Equal(["+OK", ":2", "[0 $-1 0]", "+OK"], await RepliesAsync(client, 4));
        var statistics = await client.AskAsync("INFO commandstats");
        Assert.Contains("cmdstat_exists:calls=1,", statistics, StringComparison.Ordinal);
        Assert.Contains("cmdstat_mget:calls=1,", statistics, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StoreWrite.ReadOnly, "-READONLY")]
    internal async Task A_delete_that_the_disk_does_not_take_says_so(StoreWrite outcome, string error)
    {
        await using var client = _server.Connect();
        _store.Writable = outcome;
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

    [Fact]
    public async Task A_key_that_was_written_just_before_is_read_as_written()
    {
        await using var client = _server.Connect();
        await client.SendAsync("SET k 1\r\nGET k\r\nSET k 2\r\nGET k\r\nDEL k\r\nGET k\r\nINCR k\r\nGET k\r\n");
        Assert.Equal(["+OK", "1", "+OK", "2", ":1", "$-1", ":1", "1"], await RepliesAsync(client, 8));
    }

    [Fact]
    public async Task Nothing_is_answered_before_the_disk_has_it()
    {
        await using var client = _server.Connect();
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.WhenAsked = _ => asked.TrySetResult();
        _store.HoldWrites();
        await client.SendAsync("SET k 2\r\nSET a 2\r\nGET k\r\n");
        var replies = RepliesAsync(client, 3);
        await asked.Task;
        Assert.False(replies.IsCompleted);
        _store.ReleaseWrites();
        Assert.Equal(["+OK", "+OK", "2"], await replies);
    }

    [Fact]
    public async Task An_invalid_MSET_writes_nothing()
    {
        await using var client = _server.Connect();
        await client.SendAsync("MSET a 1 \"\" 2\r\nMSET a 1 b\r\nEXISTS a b\r\n");
        Assert.Equal(["-ERR", "-ERR", ":0"], (await RepliesAsync(client, 3)).Select(static reply => reply.Split(' ')[0]));
    }

    [Fact]
    public async Task Gets_that_the_leader_leaves_unread_are_answered_in_their_places()
    {
        await using var client = _server.Connect();
        var medium = new string('m', GatheredGets.ValueBytesMax);
        var large = new string('l', GatheredGets.ValueBytesMax + 1);
        await _node.PutAsync("medium", TestCluster.Value(medium), cancellationToken: Cancel);
        await _node.PutAsync("large", TestCluster.Value(large), cancellationToken: Cancel);
        Assert.Equal(":1", await client.AskAsync("SADD set member"));
        (string Key, string Reply)[] gets =
        [
            ("k", "0"),
            ("large", large),
            ("none", "$-1"),
            ("set", "-WRONGTYPE"),
            .. Enumerable.Repeat(("medium", medium), 2 * GatheredGets.ReplyBytesMax / medium.Length),
            .. Enumerable.Repeat(("k", "0"), 3 * PipelinedGets.CountMax),
        ];
        await client.SendAsync(string.Concat(gets.Select(static get => $"GET {get.Key}\r\n")));
        var replies = await RepliesAsync(client, gets.Length);
        Assert.Equal(gets.Select(static get => get.Reply), replies.Select(static reply => reply.Split(' ')[0]));
        var info = await client.AskAsync("INFO all");
        Assert.Contains($"cmdstat_get:calls={gets.Length},", info, StringComparison.Ordinal);
        Assert.Contains("keyspace_misses:1\r", info, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(StoreWrite.Full, "-OOM")]
    [InlineData(StoreWrite.ReadOnly, "-READONLY")]
    internal async Task A_write_that_the_disk_refuses_is_answered_with_the_error_of_a_single_write(StoreWrite outcome, string error)
    {
        await using var client = _server.Connect();
        Assert.Equal("+OK", await client.AskAsync("SET k 1"));
        _store.Writable = outcome;
        _store.Rule = _ => outcome;
        await client.SendAsync("GET k\r\nSET a 2\r\nGET k\r\n");
        var replies = await RepliesAsync(client, 3);
        Assert.Equal(("1", "1"), (replies[0], replies[2]));
        Assert.StartsWith(error, replies[1], StringComparison.Ordinal);

        _store.Writable = StoreWrite.Done;
        _store.Rule = static _ => StoreWrite.Done;
        await RedisServer.UntilAsync("writes resume", async () => await client.AskAsync("SET a 3") == "+OK");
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

            SocketLoop.EndOfIteration.OnCompleted(() => sent.SetResult(clients));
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
}
