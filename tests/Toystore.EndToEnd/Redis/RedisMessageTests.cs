using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>Messages over Redis' protocol: beside a real Redis, and with the programs that people have.</summary>
[Collection(nameof(SharedClusters))]
public sealed class RedisMessageTests : RealProcessTests
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public async Task Listeners_are_told_what_redis_tells_them_byte_for_byte(int version, int seed)
    {
        var cluster = await SharedClusterAsync(1);
        List<RawRedis[]> doors = [];
        foreach (var port in (int[])[await StartRedisAsync(), cluster[1].RedisPort])
        {
            doors.Add([
                await RawRedis.ConnectAsync(port, Cancel),
                await RawRedis.ConnectAsync(port, Cancel),
                await RawRedis.ConnectAsync(port, Cancel),
            ]);
            Array.ForEach(doors[^1], connection => connection.Ask("HELLO", $"{version}"));
        }

        var random = new Random(seed);
        for (var step = 0; step < 1000; step++)
        {
            var who = random.Next(3);
            var request = Next(random);
            var told = doors.ConvertAll(connections => Tell(connections, who, request, $"step{step}"));
            Assert.True(
                told[0] == told[1],
                $"step {step} of seed {seed}, connection {who}: {string.Join(' ', request)}\nRedis:    {told[0]}\nToystore: {told[1]}"
            );
        }

        doors.SelectMany(connections => connections).ToList().ForEach(connection => connection.Dispose());
    }

    private static string[] Next(Random random)
    {
        var channel = ((string[])["a", "b", "news"])[random.Next(3)];
        var pattern = ((string[])["*", "a", "n?ws", "[a-b]"])[random.Next(4)];
        return random.Next(16) switch
        {
            0 or 1 => ["SUBSCRIBE", channel],
            2 => ["SUBSCRIBE", channel, "b"],
            3 or 4 => ["PSUBSCRIBE", pattern],
            5 => ["UNSUBSCRIBE", channel],
            6 => ["PUNSUBSCRIBE", pattern],
            7 => ["PUBSUB", "NUMSUB", "a", "b", "news", "none"],
            8 => ["PUBSUB", "NUMPAT"],
            9 => ["GET", "key"],
            10 => ["RESET"],
            _ => ["PUBLISH", channel, $"message {random.Next(1000)}"],
        };
    }

    // Returns what each connection gets because of a request. A PING whose answer contains the mark shows where that ends. Redis gives a
    // message to patterns in the order of a hash table, so the order does not count.
    private static string Tell(RawRedis[] connections, int who, string[] request, string mark)
    {
        var told = connections.Select(_ => new List<string>()).ToList();
        told[who].Add(connections[who].Ask(request));
        foreach (var index in Enumerable.Range(0, connections.Length).OrderBy(index => index != who)) // the others have it once it is answered
        {
            for (var reply = connections[index].Ask("PING", mark); ; reply = connections[index].Reply())
            {
                told[index].Add(reply);
                if (reply.Contains(mark, StringComparison.Ordinal))
                {
                    break;
                }
            }
        }

        return string.Join("\n", told.SelectMany(replies => replies.Order(StringComparer.Ordinal).Append("--")));
    }

    private static string RedisOf(RealCluster cluster, int first) =>
        string.Join(
            ',',
            cluster.Nodes.OrderBy(node => node != cluster[first]).Select(node => $"127.0.0.1:{node.RedisPort}").Append("$CLUSTER=")
        );
}
