using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Collections that fit into the memory of a node one by one, and not together.</summary>
public sealed class LargeCollectionTests : RealProcessTests
{
    private const int HeapBytes = 192 << 20;
    private const int Lists = 20;
    private const int ListBytes = 16_000_000;
    private const int Pushes = 20;

    [Fact]
    public async Task Large_lists_that_are_requested_together_all_load_within_the_heap_limit()
    {
        var cluster = NewCluster(new ClusterShape(1) { N = 1, Durability = "os" });
        cluster[1].Variables = [$"DOTNET_GCHeapHardLimit={HeapBytes:X}"];
        await cluster.StartAsync(Cancel);
        var clients = await Task.WhenAll(Enumerable.Range(0, Lists).Select(_ => RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel)));
        try
        {
            for (var list = 0; list < Lists; list++)
            {
                var items = Enumerable.Repeat(new string('x', ListBytes / LengthOf(list)), LengthOf(list) / Pushes).ToList();
                for (var push = 1; push <= Pushes; push++)
                {
                    Assert.Equal($":{push * items.Count}\r\n", clients[list].Ask(["RPUSH", $"list{list}", .. items]));
                }
            }

            foreach (var (list, client) in clients.Index())
            {
                client.Send(RawRedis.Request(["LLEN", $"list{list}"]));
            }

            Assert.All(clients, (client, list) => Assert.Equal($":{LengthOf(list)}\r\n", client.Reply()));
        }
        finally
        {
            Array.ForEach(clients, static client => client.Dispose());
        }
    }

    // Items of 200 KB are read one by one, and those of 2 KB by the page.
    private static int LengthOf(int list) => list % 4 == 0 ? 80 : 8000;
}
