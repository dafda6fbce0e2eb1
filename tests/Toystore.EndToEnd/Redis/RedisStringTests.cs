using System.Globalization;

namespace Toystore.EndToEnd.Redis;

/// <summary>Strings, keys and the protocol itself on a single node, next to a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed class RedisStringTests : RealProcessTests
{
    private const int Requests = 5000;

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public async Task Replies_are_those_of_redis_byte_for_byte(int version, int seed)
    {
        var cluster = await SharedClusterAsync(1);
        using var redis = await RawRedis.ConnectAsync(await StartRedisAsync(), Cancel);
        using var toystore = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        foreach (var connection in (RawRedis[])[redis, toystore])
        {
            connection.Ask("HELLO", $"{version}");
        }

        var requests = new RedisRequests(new Random(seed));
        var before = new List<string>();
        for (var i = 0; i < Requests; i++)
        {
            var request = requests.Next();
            before.Add(string.Join(' ', request));
            var wanted = redis.Ask(request);
            var found = toystore.Ask(request);
            if (wanted != found && AreNear(request[0], wanted, found))
            {
                wanted = redis.Ask("DEL", request[1]);
                found = toystore.Ask("DEL", request[1]);
            }

            Assert.True(
                wanted == found,
                $"request {i} of seed {seed}, after {string.Join("; ", before.TakeLast(6).SkipLast(1))}\n{before[^1]}\nRedis:    {wanted}\nToystore: {found}"
            );
        }
    }

    // The last words say goodbye; whoever has understood nothing of it closes the connection itself.
    [Fact]
    public async Task Inline_and_malformed_requests_get_the_same_replies_as_from_Redis()
    {
        string[] all =
        [
            "*1\r\n$4\r\nPING\r\nPING\r\n  echo \"a b\" \r\n",
            "\r\n\r\nPING 'single \\' quote' \r\n",
            "ECHO \"\\x41\\n\\\"\"\r\nPING\r\n",
            "*0\r\nPING\r\n",
            "*-1\r\nPING\r\n",
            "*2\r\n$4\r\nECHO\r\n$0\r\n\r\nPING\r\n",
            "*x\r\n",
            "*1\r\nPING\r\n",
            "*1\r\n$x\r\n",
            "*1\r\n$-2\r\n",
            "ECHO \"open\r\n",
            "ECHO \"a\"b\r\n",
            "*3000000000\r\n",
        ];
        var cluster = await SharedClusterAsync(1);
        var port = await StartRedisAsync();
        foreach (var sent in all)
        {
            var answers = new List<string>();
            foreach (var door in (int[])[port, cluster[1].RedisPort])
            {
                using var connection = await RawRedis.ConnectAsync(door, Cancel);
                connection.Send(sent + "*1\r\n$4\r\nQUIT\r\n");
                var replies = "";
                while (connection.Reply() is { Length: > 0 } reply)
                {
                    replies += reply;
                }

                answers.Add(replies);
            }

            Assert.True(answers[0] == answers[1], $"{sent}\nRedis:    {answers[0]}\nToystore: {answers[1]}");
        }
    }

    // Sums of fractions differ in the last of their digits, of which Redis has 19 and Toystore 28; and a moment in whole seconds may have
    // been taken on either side of one.
    private static bool AreNear(string command, string wanted, string found) =>
        command switch
        {
            "INCRBYFLOAT" => wanted[0] == '$'
                && (
                    found[0] == '$'
                        ? Math.Abs(NumberIn(wanted) - NumberIn(found)) <= 1e-15 * Math.Abs(NumberIn(wanted))
                        : Math.Abs(NumberIn(wanted)) > (double)decimal.MaxValue
                ),
            "EXPIRETIME" => wanted[0] == ':' && found[0] == ':' && Math.Abs(NumberIn(wanted) - NumberIn(found)) <= 1,
            _ => false,
        };

    private static double NumberIn(string reply) => double.Parse(reply.Split("\r\n")[^2].TrimStart(':'), CultureInfo.InvariantCulture);
}
