namespace Toystore.EndToEnd.Redis;

/// <summary>Databases, and the commands that Redis has got since 7.0, next to a real Redis 8.</summary>
[Collection(nameof(SharedClusters))]
public sealed class Redis8Tests : RealProcessTests
{
    private static readonly string[] Patterns = """
        SELECT d; MOVE k d; COPY k k DB d; COPY k k DB d REPLACE; DBSIZE; KEYS *; DEL k; TYPE k; PEXPIRETIME k; RENAME k k; GET k
        SET k v; SET k v IFEQ v; SET k v IFNE v; SET k v IFEQ v GET; SET k v IFDEQ g; SET k v IFDNE g PXAT t; DIGEST k
        DELEX k; DELEX k IFEQ v; DELEX k IFNE v; DELEX k IFDEQ g; MSETEX 2 k v k v; MSETEX 2 k v k v NX PXAT t; MSETEX 1 k v XX KEEPTTL
        HSET h f v f v; HDEL h f; HINCRBY h f 1; HGETALL h; HLEN h; EXISTS h; MOVE h d; COPY h h DB d REPLACE; HGET k f
        HPEXPIREAT h t FIELDS 2 f f; HPEXPIREAT h t c FIELDS 1 f; HPERSIST h FIELDS 2 f f; HPEXPIRETIME h FIELDS 3 f f f
        HEXPIRETIME h FIELDS 1 f; HGETDEL h FIELDS 2 f f; HGETEX h FIELDS 1 f; HGETEX h PXAT t FIELDS 2 f f; HGETEX h PERSIST FIELDS 1 f
        HSETEX h PXAT t FIELDS 2 f v f v; HSETEX h FNX PXAT t FIELDS 1 f v; HSETEX h FXX KEEPTTL FIELDS 1 f v; HSETEX h FIELDS 1 f v
        XADD s i f v; XADD s i f v; XGROUP CREATE s grp 0 MKSTREAM; XREADGROUP GROUP grp ann COUNT 2 STREAMS s >; XRANGE s - +; DEL s
        XDELEX s r IDS 2 i i; XACKDEL s grp r IDS 2 i i; XTRIM s MAXLEN 1 r; XPENDING s grp; XREAD STREAMS s +
        ZADD z 0.1 f 1e21 f; ZRANK z f WITHSCORE; ZREVRANK z f WITHSCORE; BITOP b k k k; WAIT 0 0
        """.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Kinds = new()
    {
        ["k"] = ["a", "b", "c"],
        ["h"] = ["h1", "h2"],
        ["f"] = ["x", "y", "z"],
        ["v"] = ["1", "2", ""],
        ["d"] = ["0", "0", "1", "15", "16"],
        ["t"] = ["1", "4102444800000", "4102444900000", "4102445000001"],
        ["c"] = ["NX", "XX", "GT", "LT"],
        ["g"] = ["65cd25028f98f158", "2d06800538d394c2"], // the digests of 1 and of the empty string
        ["i"] = ["1-1", "2-1", "3-1", "4-1", "5-1"],
        ["r"] = ["KEEPREF", "DELREF", "ACKED"],
        ["b"] = ["DIFF", "DIFF1", "ANDOR", "ONE"],
    };

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 2)]
    public async Task Replies_are_those_of_redis(int version, int seed)
    {
        var cluster = await SharedClusterAsync(3);
        var random = new Random(seed);
        var requests = Enumerable.Range(0, 4000).Select(_ => RedisComparison.Draw(random, Patterns[random.Next(Patterns.Length)], Kinds));
        await RedisComparison.RunAsync(
            (await StartRedisAsync(), cluster[version].RedisPort),
            version,
            requests,
            static (request, reply) =>
                request[0] switch
                {
                    "HGETALL" => RedisComparison.Sorted(reply, together: 2),
                    "KEYS" => RedisComparison.Sorted(reply),
                    "WAIT" => reply[..1], // Toystore has replicas
                    _ => reply,
                },
            Cancel
        );
    }

    [Fact]
    public async Task Every_type_is_dumped_and_restored_both_ways()
    {
        using var store = await RawRedis.ConnectAsync((await SharedClusterAsync(3))[1].RedisPort, Cancel);
        using var redis = await RawRedis.ConnectAsync(await StartRedisAsync(), Cancel);
        RedisContents.Fill(redis);
        redis.Ask("HPEXPIREAT", "hash:large", "4102444800123", "FIELDS", "1", FirstOf(redis.Ask("HRANDFIELD", "hash:large")));
        var keys = RedisContents.Keys(redis).ToList();
        var expected = RedisContents.Of(redis);
        keys.ForEach(key => Copy(key, redis, store));
        Assert.Equal(expected, RedisContents.Of(store));
        Array.ForEach([store, redis], static each => each.Ask("XDEL", "stream", $"{ulong.MaxValue}-1")); // its length: docs/redis/moving.md
        expected = RedisContents.Of(redis);
        redis.Ask("FLUSHALL");
        keys.ForEach(key => Copy(key, store, redis));
        Assert.Equal(expected, RedisContents.Of(redis));
        Assert.Contains("subexpiry=1", redis.Ask("INFO", "keyspace"), StringComparison.Ordinal);

        static void Copy(string key, RawRedis from, RawRedis to)
        {
            var moment = from.Ask("PEXPIRETIME", key)[1..^2];
            Assert.Equal("+OK\r\n", to.Ask("RESTORE", key, moment == "-1" ? "0" : moment, FirstOf(from.Ask("DUMP", key)), "ABSTTL"));
        }
    }

    [Fact]
    public async Task A_script_that_one_node_has_loaded_runs_on_all()
    {
        var cluster = await SharedClusterAsync(3);
        using var one = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        using var other = await RawRedis.ConnectAsync(cluster[3].RedisPort, Cancel);
        var digest = FirstOf(one.Ask("SCRIPT", "LOAD", "return 60"));
        Assert.Equal(":60\r\n", other.Ask("EVALSHA", digest, "0"));
        one.Ask("SCRIPT", "FLUSH");
        Assert.StartsWith("-NOSCRIPT", other.Ask("EVALSHA", digest, "0"), StringComparison.Ordinal);
    }

    private static string FirstOf(string bulk) => bulk[(bulk.IndexOf('\n', StringComparison.Ordinal) + 1)..^2];
}
