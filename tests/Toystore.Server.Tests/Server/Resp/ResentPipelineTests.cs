using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Refusals for go-redis, which sends a whole pipeline again if its first reply says to retry.</summary>
public sealed class ResentPipelineTests
{
    private const string GoRedis = "CLIENT SETINFO LIB-NAME go-redis(,go1.25.0)";
    private const string Refusal = "CLUSTERDOWN Its owners are away.";

    private readonly RespServer _server = new();

    public ResentPipelineTests() => _server.Store.Lost = "lost";

    [Theory]
    [InlineData(GoRedis, 1)]
    [InlineData("CLIENT SETINFO LIB-NAME redis-py", 4)]
    public async Task Only_go_redis_gets_a_refusal_that_it_does_not_retry(string introduction, int attempts)
    {
        await using var client = _server.Connect();
        await client.AskAsync(introduction);
        var sent = 0;
        string first;
        do
        {
            await client.SendAsync("GET lost\r\nAPPEND log x\r\n");
            first = await client.ReplyAsync();
            Assert.Equal($":{++sent}", await client.ReplyAsync());
        } while (sent < 4 && first == $"-{Refusal}");

        Assert.Equal(attempts, sent);
        Assert.EndsWith(Refusal, first, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_behind_which_nothing_has_arrived_keeps_its_refusal()
    {
        await using var client = _server.Connect();
        await client.SendAsync($"{GoRedis}\r\nGET lost\r\nGET lost\r\n");
        Assert.Equal(
            ["+OK", $"-ERR {Refusal}", $"-{Refusal}"],
            [await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync()]
        );
        Assert.Equal($"-{Refusal}", await client.AskAsync("GET lost"));
    }

    [Theory]
    [InlineData("*")]
    [InlineData("*3\r\n$3\r\nSET\r\n")]
    [InlineData("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$9\r\nabc")]
    public async Task A_part_of_the_next_command_shows_a_pipeline(string part)
    {
        await using var client = _server.Connect();
        await client.AskAsync(GoRedis);
        await client.SendAsync($"*2\r\n$3\r\nGET\r\n$4\r\nlost\r\n{part}");
        Assert.Equal($"-ERR {Refusal}", await client.ReplyAsync());
    }

    [Fact]
    public async Task A_write_that_arrives_while_the_first_command_runs_shows_a_pipeline()
    {
        await using var client = _server.Connect();
        await client.AskAsync(GoRedis);
        using (_server.Store.HoldNext())
        {
            await client.SendAsync("GET lost\r\n");
            await client.SendAsync("SET k v\r\n");
        }

        Assert.Equal([$"-ERR {Refusal}", "+OK"], [await client.ReplyAsync(), await client.ReplyAsync()]);
    }

    [Fact]
    public async Task Batches_jobs_and_transactions_of_a_node_get_the_same_form()
    {
        var nodes = MemoryNodes.Of(copies: 2, new MemoryStore(), new MemoryStore());
        await using ToystoreNode staying = nodes[0],
            leaving = nodes[1];
        await Task.WhenAll(nodes.Select(static node => node.StartAsync(TestContext.Current.CancellationToken)));
        await using var client = new RespServer(store: staying, node: staying, time: TimeProvider.System).Connect();
        await client.AskAsync(GoRedis);
        await RedisServer.UntilAsync("the nodes have started", async () => await client.AskAsync("SET k 1") == "+OK");

        await client.SendAsync("MULTI\r\nEVAL \"return {err='TRYAGAIN later'}\" 1 k\r\nINCR k\r\nEXEC\r\n");
        Assert.Equal(["+OK", "+QUEUED", "+QUEUED"], [await client.ReplyAsync(), await client.ReplyAsync(), await client.ReplyAsync()]);
        Assert.Equal("[-ERR TRYAGAIN later :2]", await client.ReplyAsync());

        await leaving.DisposeAsync();
        await RedisServer.UntilAsync("the node cannot write", () => Task.FromResult(staying.WriteProblem is not null));
        foreach (var request in (string[])["GET k", "MGET k k", "SET k 3", "HGET h f", "INCR k", "BLPOP l 1", "CLUSTER SLOTS"])
        {
            await client.SendAsync($"{request}\r\n{request}\r\n");
            Assert.Matches("^-ERR (CLUSTERDOWN|TRYAGAIN) ", await client.ReplyAsync());
            Assert.Matches("^-(CLUSTERDOWN|TRYAGAIN) ", await client.ReplyAsync());
        }
    }
}
