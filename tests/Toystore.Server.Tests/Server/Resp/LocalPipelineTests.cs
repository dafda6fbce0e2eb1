using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Redis connections with local keys, at the only node of west. The only voter is in east.</summary>
public sealed class LocalPipelineTests : IAsyncLifetime
{
    private static readonly string Refusal = $"-ERR {LocalKeyRefusal.For("local/")}";

    private readonly FaultyStore _eastStore = new(new MemoryStore());
    private ToystoreNode[] _nodes = [];
    private RespServer _server = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        List<MemberOptions> members =
        [
            new()
            {
                Id = "n1",
                Peer = BrokenNode.Nobody().Authority,
                Region = "east",
            },
            new()
            {
                Id = "n2",
                Peer = BrokenNode.Nobody().Authority,
                Region = "west",
            },
        ];
        _nodes =
        [
            .. members.Zip((IStore[])[_eastStore, new MemoryStore()], (self, store) =>
                MemoryNodes.NodeOf(self, members, 3, store, Configure)
            ),
        ];
        await Task.WhenAll(_nodes.Select(node => node.StartAsync(Cancel)));
        _server = new RespServer(store: _nodes[1], node: _nodes[1], time: TimeProvider.System, bodiesBytesMax: 100_000);
        await using var client = _server.Connect();
        await RedisServer.UntilAsync("the nodes have started", async () => await client.AskAsync("MSET g 0 local/k 0") == "+OK");

        static void Configure(ToystoreOptions options)
        {
            options.VotingRegions.Add("east");
            options.R = 2;
            options.W = 2;
            options.RequestsMax = 20;
            options.InitialOrder = CommandOrder.All;
            options.LocalPrefixes.Add("local/");
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(static node => node.DisposeAsync().AsTask()));

    [Fact]
    public async Task A_local_request_waits_for_earlier_jobs_of_its_connection_and_for_nothing_else()
    {
        var commands = _nodes[1].CommandsFor(writes: false, out _)!;
        await using var mixed = _server.Connect();
        await using var large = _server.Connect();
        await using var busy = _server.Connect();
        await using var local = _server.Connect();
        _eastStore.HoldWrites();
        try
        {
            await mixed.SendAsync("INCR g\r\nSET local/k 1\r\nBITCOUNT local/k\r\nDEL local/k\r\nGET local/k\r\n");
            await large.SendAsync(LargeSet("large"));
            await busy.SendAsync(string.Concat(Enumerable.Repeat("INCR busy\r\n", 50)));
            await RedisServer.UntilAsync("a connection is paused", () => Task.FromResult(commands.Pipelines.Pauses > 0));
            var pauses = commands.Pipelines.Pauses;
            await local.SendAsync(string.Concat(Enumerable.Repeat("GET local/k\r\n", 50)) + LargeSet("local/large"));
            await ExpectAsync(local, [.. Enumerable.Repeat("0", 50), "+OK"]);
            Assert.Equal((true, pauses, 0), (pauses > 0, commands.Pipelines.Pauses, commands.LocalPipelines.Pauses));
        }
        finally
        {
            _eastStore.ReleaseWrites();
        }

        await ExpectAsync(mixed, ":1", "+OK", ":3", ":1", "$-1");

        static string LargeSet(string key) => $"*3\r\n$3\r\nSET\r\n${key.Length}\r\n{key}\r\n$90000\r\n{new string('v', 90_000)}\r\n";
    }

    [Fact]
    public async Task A_pipeline_may_mix_local_and_global_keys()
    {
        await using var client = _server.Connect();
        await client.SendAsync(
            "SET g 1\r\nSET local/k 2\r\nMGET local/k g local/x\r\nINCR g\r\nMGET g local/k\r\nDEL g local/k\r\nEXISTS local/k g\r\n"
        );
        await ExpectAsync(client, "+OK", "+OK", "[2 1 $-1]", ":2", "[2 2]", ":2", ":0");
        await client.SendAsync("MSET g 1 local/k 1\r\nFLUSHALL\r\nMGET g local/k\r\n");
        await ExpectAsync(client, "+OK", "+OK", "[$-1 $-1]");
    }

    [Fact]
    public async Task Transactions_watches_waits_and_other_quorums_do_not_get_around_the_refusal()
    {
        await using var client = _server.Connect();
        await client.SendAsync("MULTI\r\nSET local/k 1\r\nEXEC\r\nWATCH local/k\r\nMULTI\r\nSET g 1\r\nEXEC\r\n");
        await ExpectAsync(client, "+OK", "+QUEUED", Refusal, Refusal, "+OK", "+QUEUED", Refusal);
        await client.SendAsync("BLPOP local/q 10\r\nXREAD BLOCK 10000 STREAMS local/s $\r\nTOY.CONSISTENCY 1 1 RENAME g local/k\r\n");
        await ExpectAsync(client, Refusal, Refusal, Refusal);
        await client.SendAsync("TOY.CONSISTENCY 1 1\r\nCOPY g local/k REPLACE\r\nMGET g local/k\r\n");
        await ExpectAsync(client, "+OK", Refusal, "[0 0]");
    }

    private static async Task ExpectAsync(RespClient client, params string[] replies)
    {
        foreach (var reply in replies)
        {
            Assert.Equal(reply, await client.ReplyAsync());
        }
    }
}
