using System.Globalization;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Client;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Transactions, pipelines and waiting clients, at a node with the only copy of all keys.</summary>
public sealed class TransactionTests : IAsyncLifetime
{
    private ToystoreNode _node = null!;
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a02",
            NodeId = "n1",
            Timeout = TimeSpan.FromSeconds(30),
            OpenStore = _ => Task.FromResult<IStore>(new MemoryStore()),
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        _node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await _node.StartAsync(Cancel);
        await RedisServer.UntilAsync("the node has started", async () =>
            await _node.PutAsync("n", new Value("0"u8.ToArray()), cancellationToken: Cancel) is WriteOutcome.Done
        );
        _server = new RespServer(store: _node, node: _node, time: TimeProvider.System);
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Fact]
    public async Task Nothing_runs_before_EXEC()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        Assert.Equal("+OK; +QUEUED; +QUEUED", await AskAsync(client, "MULTI; INCR n; PING"));
        Assert.Equal("0", await other.AskAsync("GET n"));
        Assert.Equal("[:1 +PONG]; 1", await AskAsync(client, "EXEC; GET n"));
    }

    [Fact]
    public async Task A_watched_key_is_read_where_its_version_was()
    {
        var stale = new InMemoryToystore();
        await using var client = new RespServer(store: stale, node: _node, time: TimeProvider.System).Connect();
        Assert.Equal(":0; +OK; :0", await AskAsync(client, "STRLEN n; WATCH other; STRLEN n"));
        Assert.Equal("+OK; :1; [0 $-1]; +OK; :0", await AskAsync(client, "WATCH n; STRLEN n; MGET n none; UNWATCH; STRLEN n"));
    }

    [Fact]
    public async Task A_rename_to_another_slot_loses_no_push_that_comes_meanwhile()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        for (var round = 0; round < 5; round++)
        {
            var items = 5000; // so many that pushes come while they are copied
            await AskAsync(client, $"DEL a b; RPUSH a{string.Concat(Enumerable.Repeat(" 0", items))}");
            var renaming = Task.Run(() => client.AskAsync("RENAME a b"), Cancel); // a node in memory would end it on this thread
            for (; !renaming.IsCompleted; items++)
            {
                await other.AskAsync("RPUSH a 1");
            }

            Assert.Equal("+OK", await renaming);
            var lengths = (await AskAsync(client, "LLEN a; LLEN b")).Split("; ");
            Assert.Equal(items, lengths.Sum(static length => int.Parse(length[1..], CultureInfo.InvariantCulture)));
        }
    }

    [Fact]
    public async Task SORT_reads_the_keys_of_its_patterns_in_the_order_of_its_pipeline()
    {
        await using var client = _server.Connect();
        Assert.True(_server.Commands.Find("sort"u8)!.IsAlone); // a store in memory is too quick to show the race below each time
        await client.AskAsync("RPUSH ids 1");
        for (var round = 0; round < 50; round++)
        {
            await client.SendAsync($"SET w_1 {round}\r\nSORT ids BY nosort GET w_*\r\nSET w_1 later\r\n");
            Assert.Equal($"+OK [{round}] +OK", $"{await client.ReplyAsync()} {await client.ReplyAsync()} {await client.ReplyAsync()}");
        }
    }

    [Fact]
    public async Task A_large_array_is_written_at_the_pace_of_its_client()
    {
        await using var client = _server.Connect(unreadBytesMax: 1000);
        await client.AskAsync($"SADD one {new string('x', 50_000)}");
        await client.SendAsync("SRANDMEMBER one -100000\r\n"); // 5 GB, which no buffer holds
        await client.ArrivalAsync();
        await using var other = _server.Connect();
        Assert.Equal(":1", await other.AskAsync("SCARD one"));
        client.Leave();
    }

    [Theory]
    [InlineData("NOSUCH", "-EXECABORT")]
    [InlineData("GET", "-EXECABORT")]
    [InlineData("SUBSCRIBE c", "-EXECABORT")]
    [InlineData("FLUSHALL", "-EXECABORT")]
    [InlineData("INCR elsewhere", "-CROSSSLOT")]
    public async Task A_transaction_that_cannot_run_leaves_nothing_behind(string request, string error)
    {
        await using var client = _server.Connect();
        await AskAsync(client, $"MULTI; INCR n; {request}; INCR n");
        Assert.StartsWith(error, await client.AskAsync("EXEC"), StringComparison.Ordinal);
        Assert.Equal("0; :1", await AskAsync(client, "GET n; DBSIZE"));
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
        await using var client = _server.Connect();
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
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        await AskAsync(client, $"{before}; WATCH {{n}}w; MULTI; INCR n");
        await AskAsync(other, meanwhile);
        Assert.Equal(reply, await client.AskAsync("EXEC"));
    }

    [Fact]
    public async Task The_commands_of_a_key_keep_their_order_in_a_pipeline()
    {
        await using var client = _server.Connect();
        string[] requests =
        [
            "RPUSH k a",
            "EXPIRE k 100",
            "RPUSH k b",
            "PERSIST k",
            "RPOPLPUSH k far",
            "LLEN far",
            "SET k v",
            "LLEN k",
            "DEL k",
            "SADD k a",
            "GET k",
            "TTL k",
        ];
        await client.SendAsync(string.Concat(requests.Select(request => request + "\r\n")));
        var replies = new List<string>();
        foreach (var _ in requests)
        {
            replies.Add((await client.ReplyAsync()).Split(' ')[0]);
        }

        Assert.Equal([":1", ":1", ":2", ":1", "b", ":1", "+OK", "-WRONGTYPE", ":1", ":1", "-WRONGTYPE", ":-1"], replies);
    }

    [Fact]
    public async Task A_waiting_client_gets_what_is_pushed_to_any_of_its_keys_before_its_next_request_runs()
    {
        await using var client = _server.Connect();
        await using var other = _server.Connect();
        await client.SendAsync("BLPOP one two 0\r\nLLEN two\r\n");
        await UntilBlockedAsync(other, 1);
        Assert.Equal(":2", await other.AskAsync("RPUSH two a b"));
        Assert.Equal(["[two a]", ":1"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Fact]
    public async Task Nothing_is_popped_for_a_client_that_has_left()
    {
        await using var other = _server.Connect();
        await using (var client = _server.Connect())
        {
            await client.SendAsync("BLPOP list 0\r\n");
            await UntilBlockedAsync(other, 1);
            client.Leave();
        }

        await UntilBlockedAsync(other, 0);
        Assert.Equal(":1; a", await AskAsync(other, "RPUSH list a; LPOP list"));
    }

    [Theory]
    [InlineData("BLPOP empty 0", false)]
    [InlineData("BLPOP empty 0", true)]
    [InlineData("BZPOPMIN empty 0", false)]
    [InlineData("XREAD BLOCK 0 STREAMS empty $", false)]
    public async Task Requests_behind_a_wait_never_run_if_their_client_leaves_or_is_disconnected(string wait, bool isKilled)
    {
        await using var other = _server.Connect();
        await using (var client = _server.Connect())
        {
            var id = (await client.AskAsync("CLIENT ID"))[1..];
            await client.SendAsync($"{wait}\r\nBLPOP list 0\r\nSET n old\r\n");
            await UntilBlockedAsync(other, 1);
            Assert.Equal(":1; +OK", await AskAsync(other, "RPUSH list a; SET n new"));
            if (isKilled)
            {
                Assert.Equal(":1", await other.AskAsync($"CLIENT KILL ID {id}"));
            }
            else
            {
                client.Leave();
            }

            await client.Served.WaitAsync(Cancel);
        }

        Assert.Equal("a; new", await AskAsync(other, "LPOP list; GET n"));
    }

    [Theory]
    [InlineData("PING", "+PONG")]
    [InlineData("CLIENT GETNAME", "$-1")] // it runs alone
    public async Task A_client_may_send_a_pipeline_of_any_length_before_it_reads(string between, string reply)
    {
        const int Rounds = 1500;
        await using var client = _server.Connect(unreadBytesMax: 4096, unsentBytesMax: 4096);
        var requests = string.Concat(Enumerable.Range(0, Rounds).Select(round => $"SET k {ValueOf(round)}\r\n{between}\r\nGET k\r\n"));
        foreach (var piece in requests.Chunk(1001)) // so that lines are torn
        {
            await client.SendAsync(new string(piece)).WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel);
        }

        for (var round = 0; round < Rounds; round++)
        {
            Assert.Equal(["+OK", reply, ValueOf(round)], [await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync()]);
        }

        Assert.Equal("+PONG", await client.AskAsync("PING"));

        static string ValueOf(int round) => $"{round}".PadRight(300, 'v');
    }

    [Fact]
    public async Task A_waiting_client_may_send_any_number_of_requests_which_run_when_its_wait_has_ended()
    {
        await using var other = _server.Connect();
        await using var client = _server.Connect(unsentBytesMax: 4096);
        await client.SendAsync("BLPOP list 0\r\n");
        for (var count = 0; count < 2000; count++)
        {
            await client.SendAsync("INCR n\r\n").WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, Cancel);
        }

        Assert.Equal("0; :1", await AskAsync(other, "GET n; RPUSH list a"));
        Assert.Equal("[list a]", await client.ReplyAsync());
        for (var count = 1; count <= 2000; count++)
        {
            Assert.Equal($":{count}", await client.ReplyAsync());
        }
    }

    [Theory]
    [InlineData(499, 0)]
    [InlineData(500, 1)]
    public async Task EXPIRETIME_rounds_to_the_nearest_second(int milliseconds, int seconds)
    {
        await using var client = _server.Connect();
        Assert.Equal($":1; :410244490{seconds}", await AskAsync(client, $"PEXPIREAT n 4102444900{milliseconds}; EXPIRETIME n"));
    }

    [Theory]
    [InlineData("set", "[s]")]
    [InlineData("STRING", "[n]")]
    [InlineData("list", "[]")]
    public async Task A_scan_returns_the_keys_of_one_type(string type, string keys)
    {
        await using var client = _server.Connect();
        Assert.Equal($":2; [0 {keys}]", await AskAsync(client, $"SADD s a b; SCAN 0 TYPE {type}"));
    }

    [Theory]
    [InlineData("FCALL f 0", "docs/redis.md")]
    [InlineData("CLIENT TRACKING ON", "docs/redis.md")]
    [InlineData("client unblock 1", "docs/redis.md")]
    [InlineData("MEMORY DOCTOR", "docs/redis.md")]
    [InlineData("COMMAND GETKEYSANDFLAGS GET n", "docs/redis.md")]
    [InlineData("EVAL redis.call('dbsize') 0", "docs/scripts.md")]
    [InlineData("CLIENT NONSENSE", "Try CLIENT HELP")]
    [InlineData("COMMAND COUNT 1", "Try COMMAND HELP")]
    [InlineData("CONFIG SET a b", "toystore serve --help")]
    public async Task A_command_that_redis_has_and_toystore_lacks_names_the_page(string request, string advice)
    {
        await using var client = _server.Connect();
        await client.SendAsync(string.Concat([$"*{request.Split(' ').Length}\r\n", .. request.Split(' ').Select(Bulk)]));
        Assert.Contains(advice, await client.ReplyAsync(), StringComparison.Ordinal);

        static string Bulk(string word) => $"${word.Length}\r\n{word}\r\n";
    }

    [Theory]
    [InlineData("SCAN", "[+readonly]")]
    [InlineData("DBSIZE", "[+readonly]")]
    [InlineData("HGET", "[+readonly]")]
    [InlineData("BLPOP", "[+write +blocking]")]
    [InlineData("PING", "[+fast]")]
    public async Task COMMAND_says_whether_a_command_only_reads(string command, string flags)
    {
        await using var client = _server.Connect();
        Assert.Contains(flags, await client.AskAsync($"COMMAND INFO {command}"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PATTERN ?PUSH", "[lpush rpush]")]
    [InlineData("aclcat HyperLogLog", "[pfadd pfcount pfmerge]")]
    [InlineData("MODULE search", "[]")]
    [InlineData("COLOUR red", "-ERR syntax error")]
    public async Task COMMAND_LIST_filters(string filter, string names)
    {
        await using var client = _server.Connect();
        Assert.Equal(names, await client.AskAsync($"COMMAND LIST FILTERBY {filter}"));
    }

    private static Task UntilBlockedAsync(RespClient client, int clients) =>
        RedisServer.UntilAsync($"{clients} clients wait", async () =>
            (await client.AskAsync("INFO clients")).Contains($"blocked_clients:{clients}", StringComparison.Ordinal)
        );

    private static async Task<string> AskAsync(RespClient client, string requests)
    {
        var replies = new List<string>();
        foreach (var request in requests.Split("; "))
        {
            replies.Add(await client.AskAsync(request));
        }

        return string.Join("; ", replies);
    }
}
