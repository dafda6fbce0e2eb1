using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Server.Resp;

/// <summary>Pipelines at a node that has enough work.</summary>
public sealed class BusyNodeTests
{
    [Theory]
    [InlineData("INCR #", ":1", 20, 3)]
    [InlineData("SET # value", "+OK", 10_000, 15)]
    public async Task A_busy_node_pauses_pipelines_and_still_answers_other_clients(string request, string reply, int requestsMax, int count)
    {
        const int Requests = 300;
        var store = new FaultyStore(new MemoryStore());
        await using var node = await MemoryNodes.StartAloneAsync(store, "n", options => options.RequestsMax = requestsMax);
        var server = new RespServer(store: node, node: node, time: TimeProvider.System);
        var pipelines = node.CommandsFor(writes: false, out _)!.Pipelines;
        await using var other = server.Connect();
        var clients = Enumerable.Range(0, count).Select(_ => server.Connect()).ToList();
        store.HoldWrites();
        foreach (var (index, client) in clients.Index())
        {
            var keys = Enumerable.Range(index * Requests, Requests);
            await client.SendAsync(string.Concat(keys.Select(key => request.Replace("#", $"{key}", StringComparison.Ordinal) + "\r\n")));
        }

        try
        {
            await RedisServer.UntilAsync("a pipeline is paused", () => Task.FromResult(pipelines.Pauses > 0));
            Assert.Equal("+PONG", await other.AskAsync("PING"));
        }
        finally
        {
            store.ReleaseWrites(); // or the node cannot be disposed of
        }

        foreach (var client in clients)
        {
            for (var replies = 0; replies < Requests; replies++)
            {
                Assert.Equal(reply, await client.ReplyAsync());
            }

            await client.DisposeAsync();
        }
    }
}
