namespace Toystore.EndToEnd.Redis;

/// <summary>Hashes, sets, lists and transactions on three nodes, next to a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed class RedisCollectionTests : RealProcessTests
{
    private const int Requests = 3000;

    // Commands that choose by chance are given counts that leave them no choice.
    private static readonly string[] Ordered = Patterns(
        """
        HSET k f v; HSET k f v f v; HMSET k f v f v; HSETNX k f v; HDEL k f; HDEL k f f; HGET k f; HMGET k f f; HEXISTS k f; HSTRLEN k f
        HLEN k; HINCRBY k f n; HINCRBYFLOAT k f x; HRANDFIELD k 0
        SADD k f; SADD k f f f; SREM k f; SREM k f f; SISMEMBER k f; SMISMEMBER k f f; SCARD k; SMOVE k k f; SPOP k 0; SRANDMEMBER k 0
        SUNIONSTORE k k k; SINTERSTORE k k k; SDIFFSTORE k k k; SINTERCARD 2 k k; SINTERCARD 1 k LIMIT n
        LPUSH k f; RPUSH k f; RPUSH k f f f; LPUSH k f f; LPUSHX k f; RPUSHX k f; LPOP k; RPOP k; LPOP k n; RPOP k n; LLEN k; LINDEX k n
        LRANGE k n n; LRANGE k 0 -1; LSET k n f; LINSERT k BEFORE f f; LINSERT k AFTER f f; LREM k n f; LTRIM k n n; LPOS k f
        LPOS k f RANK n COUNT n; LPOS k f MAXLEN n; RPOPLPUSH k k; LMOVE k k e e; LMPOP 2 k k e; LMPOP 1 k e COUNT n
        SET k v; SET k v NX; SET k v XX; SET k v KEEPTTL; SET k v GET; GET k; MGET k k; SETNX k v; INCR k; APPEND k v; STRLEN k; GETDEL k
        DEL k; DEL k k; UNLINK k; EXISTS k k; TYPE k; EXPIRE k 100000 NX; PEXPIREAT k t; PEXPIREAT k t GT; PERSIST k; RENAME k k
        RENAMENX k k; COPY k k; COPY k k REPLACE
        """
    );

    private static readonly string[] Unordered = Patterns(
        """
        HGETALL k; HKEYS k; HVALS k; HRANDFIELD k 1000; SMEMBERS k; SUNION k k; SINTER k k; SDIFF k k; SRANDMEMBER k 1000; SPOP k 1000
        BLPOP k k w; BRPOP k w; BRPOPLPUSH k k w; BLMOVE k k e e w; BLMPOP w 2 k k e; KEYS *; DBSIZE
        """
    );

    private static readonly string[] Waiting = ["BLPOP", "BRPOP", "BRPOPLPUSH", "BLMOVE", "BLMPOP"];

    [Fact]
    public async Task Replies_are_those_of_redis_for_keys_in_one_slot_and_in_several()
    {
        var cluster = await SharedClusterAsync(3);
        var redis = await StartRedisAsync();
        await RedisComparison.RunAsync((redis, cluster[1].RedisPort), 2, Draw(new Random(1), "{one}"), Normalize, Cancel);
        await RedisComparison.RunAsync((redis, cluster[2].RedisPort), 3, Draw(new Random(2), "{two}"), Normalize, Cancel);
        await RedisComparison.RunAsync((redis, cluster[3].RedisPort), 3, Draw(new Random(3), ""), Normalize, Cancel);
    }

    private static string[] Patterns(string text) => text.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private static IEnumerable<string[]> Draw(Random random, string tag)
    {
        var kinds = new Dictionary<string, string[]>
        {
            ["k"] = [.. "abcdef".Select(letter => $"{tag}{letter}")],
            ["f"] = ["1", "2", "-3", "x", "y", "", "\0\u00ff", new string('l', 600)],
            ["v"] = ["0", "7", "-2", "1.5", "text", "", "9223372036854775807"],
            ["n"] = ["0", "1", "1", "2", "3", "-1", "-1", "-2", "100", "-100", "x"],
            ["x"] = ["0.25", "-2", "1e2", "x"],
            ["e"] = ["LEFT", "RIGHT", "left", "RIGHT", "UP"],
            ["t"] = ["1", "4102444800000", "4102444900000", "4102445000000"],
            ["w"] = ["0.001", "0.001", "0.001", "-1", "x"],
        };
        for (var count = 0; count < Requests; count++)
        {
            if (tag.Length > 0 && random.Next(15) == 0)
            {
                foreach (var request in Transaction(random, kinds))
                {
                    yield return request;
                }
            }
            else
            {
                var request = RedisComparison.Draw(random, Pick(random, random.Next(8) == 0 ? Unordered : Ordered), kinds);
                if (MayAsk(request, random))
                {
                    yield return request;
                }
            }
        }
    }

    // Redis looks at the timeouts of blocked clients ten times a second, so most of those requests are left out.
    private static bool MayAsk(string[] request, Random random) =>
        request is not ["SPOP" or "SRANDMEMBER" or "HRANDFIELD", _]
        && (!Waiting.Contains(request[0]) || (request[^1] != "1" && random.Next(8) == 0));

    // A word that was added may be a key of another slot.
    private static IEnumerable<string[]> Transaction(Random random, Dictionary<string, string[]> kinds) =>
        (
            (string[])
                [
                    .. random.Next(2) == 0
                        ? (string[])["WATCH k k", Pick(random, ["GET k", "LPOP k", "RPUSH k f", "SET k v", "UNWATCH"])]
                        : [],
                    "MULTI",
                    .. Enumerable.Range(0, random.Next(6)).Select(_ => Pick(random, [.. Ordered, "PING", "BLPOP k 0", "PUBLISH c v"])),
                    random.Next(10) == 0 ? "DISCARD" : "EXEC",
                ]
        )
            .Select(pattern => pattern.Contains(' ', StringComparison.Ordinal) ? RedisComparison.Draw(random, pattern, kinds) : [pattern])
            .Where(static request => request is not ["SPOP" or "SRANDMEMBER" or "HRANDFIELD", _] && request[^1] != "1");

    private static string Pick(Random random, string[] patterns) => patterns[random.Next(patterns.Length)];

    private static string Normalize(string[] request, string reply) =>
        request[0] switch
        {
            "HGETALL" => RedisComparison.Sorted(reply, together: 2),
            "HKEYS" or "HVALS" or "HRANDFIELD" or "SMEMBERS" or "SUNION" or "SINTER" or "SDIFF" or "SRANDMEMBER" or "SPOP" or "KEYS" =>
                RedisComparison.Sorted(reply),
            _ => reply,
        };
}
