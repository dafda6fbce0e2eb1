using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Redis clients that ask for more than they read, at nodes with the heap that a container of 1 GiB gives them.</summary>
[FullCheck]
public sealed class SlowClientTests : RealProcessTests
{
    private const int Clients = 24;

    private static readonly string Item = new('x', 50_000);

    [Fact]
    public async Task No_node_runs_out_of_memory_for_replies_and_messages_that_are_not_read()
    {
        var cluster = NewCluster(new ClusterShape(2) { Durability = "os" });
        foreach (var node in cluster.Nodes)
        {
            node.Variables = [$"DOTNET_GCHeapHardLimit={614 << 20:X}"];
        }

        await cluster.StartAsync(Cancel);
        using var client = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        for (var length = 1; length <= 100; length++)
        {
            Assert.Equal($":{length}\r\n", client.Ask("RPUSH", "list", Item));
        }

        var slow = new List<RawRedis>();
        try
        {
            // 31 MB for each, which is less than one listener may leave unread.
            for (var index = 0; index < Clients; index++)
            {
                slow.Add(await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel));
                slow[^1].Ask("SUBSCRIBE", $"{index}");
                client.Send(string.Concat(Enumerable.Repeat(RawRedis.Request(["PUBLISH", $"{index}", Item]), 620)));
                Assert.All(Enumerable.Range(0, 620), _ => Assert.StartsWith(":", client.Reply(), StringComparison.Ordinal));
            }

            // One of the nodes gets copies of 5 MB from the other.
            foreach (var node in cluster.Nodes)
            {
                var reader = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
                slow.Add(reader);
                reader.Send(string.Concat(Enumerable.Repeat(RawRedis.Request(["LRANGE", "list", "0", "-1"]), 128)));
                await Polling.UntilAsync(
                    $"{node.Id} disconnects the reader",
                    () => node.Text.Contains($"Disconnecting the Redis client {reader.Address},", StringComparison.Ordinal),
                    Cancel
                );
            }

            await Polling.UntilAsync("the list is served again", () => client.Ask("LLEN", "list") == ":100\r\n", Cancel);
            Assert.All(cluster.Nodes, node => Assert.DoesNotContain("OutOfMemory", node.Text, StringComparison.Ordinal));
        }
        finally
        {
            slow.ForEach(each => each.Dispose());
        }
    }
}
