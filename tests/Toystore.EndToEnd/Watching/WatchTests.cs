using System.Text;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Watching;

/// <summary>Watches, keyspace notifications and client-side caching on real nodes.</summary>
[ManyProcessors]
public sealed class WatchTests : RealProcessTests
{
    // The commands of a line follow each other, and a key is in one line only.
    private const string Commands = """
        SET a 1; SET a 2 EX 1000; APPEND a 1; INCR a; DECRBY a 2; INCRBYFLOAT a 1.5; SETRANGE a 0 7; PERSIST a; EXPIRE a 1000; GETEX a PERSIST
        SET a 1 NX; GETSET a 1; SETBIT a 1 1; RENAME a b; SET c 1; MOVE c 3; GETDEL b; DEL b; SETEX d 1000 v; SET d w KEEPTTL; UNLINK d
        MSETNX e 1; BITOP NOT f e; EXPIRE f -1; PFADD g x; PFADD g x; DELEX e IFEQ 1; SET brief 1 PX 500; MSETEX 1 e 1 EX 1000
        HSET h f 1 g 2; HSETNX h f 2; HINCRBY h f 1; HINCRBYFLOAT h f 1; HEXPIRE h 1000 FIELDS 1 f; HPERSIST h FIELDS 1 f; HDEL h f; HDEL h f
        HSETEX h EX 1000 FIELDS 1 f 1; HGETDEL h FIELDS 2 f g
        RPUSH l 1 2 3 4 5 6; LPUSH l 0; LSET l 0 x; LINSERT l BEFORE x y; LREM l 0 y; LTRIM l 0 4; LPOP l; BRPOP l 0; SORT l STORE sorted
        LMOVE l m LEFT RIGHT; RPOPLPUSH l l; LMPOP 1 l RIGHT COUNT 9; DEL m
        SADD s a b c; SADD s a; SREM s a; SMOVE s t b; SUNIONSTORE u s t; SINTERSTORE u s t; COPY s v; SPOP s
        ZADD z 1 a 2 b 3 c 4 d; ZADD z INCR 1 a; ZINCRBY z 1 b; ZREM z c; ZUNIONSTORE y 1 z; ZRANGESTORE y z 0 0; ZPOPMIN z; ZMPOP 1 z MAX
        ZREMRANGEBYSCORE z -inf inf; GEOADD geo 1 1 p
        XADD x 1-1 f v; XADD x MAXLEN 1 2-1 f v; XGROUP CREATE x g 0; XGROUP CREATECONSUMER x g c; XGROUP SETID x g 0; XDEL x 2-1; XSETID x 9-9
        XGROUP DELCONSUMER x g c; XGROUP DESTROY x g
        MULTI; SET p 1; INCR p; LPUSH q 1; EXEC; EVAL redis.call('set',KEYS[1],1)redis.call('del',KEYS[1]) 1 r; SELECT 5; SET a 1
        """;

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public async Task Each_keyspace_notification_of_redis_comes_once_at_any_node(int nodes)
    {
        var cluster = await StartClusterAsync(
            new ClusterShape(nodes)
            {
                N = Math.Min(nodes, 3),
                Durability = "os",
                IsStandalone = true,
            }
        );
        var redis = await StartRedisAsync();
        var expected = await NotificationsAsync(redis, redis);
        var found = await NotificationsAsync(cluster[1].RedisPort, cluster[nodes].RedisPort);
        Assert.Equal(string.Join('\n', expected), string.Join('\n', found));
    }

    [Fact]
    public async Task A_copy_equals_the_store_although_the_node_of_its_watcher_and_an_owner_are_killed()
    {
        var cluster = await StartClusterAsync(new ClusterShape(5) { Durability = "os", Policy = "lww" });
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions { Nodes = [cluster[1].Http, cluster[2].Http], RingInterval = null }
        );
        using var writer = cluster[5].Connect();
        var copy = new Dictionary<string, string>();
        var written = new Dictionary<string, string>();
        await using var events = client
            .WatchAsync("cart:", new() { IncludesPresentKeys = true, IncludesValues = true }, Cancel)
            .GetAsyncEnumerator(Cancel);

        // The watcher is at one of the first two nodes, and both are owners.
        foreach (var (round, victim) in ((RealNode?[])[null, cluster[1], cluster[2]]).Index())
        {
            await (victim?.KillAsync() ?? Task.CompletedTask);
            for (var number = 0; number < 60; number++)
            {
                var key = $"cart:{number}";
                var deletes = (number + round) % 3 == 0;
                await Polling.UntilAsync(
                    "the write is done",
                    async () =>
                        await (
                            deletes
                                ? writer.DeleteAsync(key, null, Cancel)
                                : writer.PutAsync(key, new Value(Encoding.UTF8.GetBytes($"{round}")), null, Cancel)
                        ) is WriteOutcome.Done,
                    Cancel
                );
                if (deletes)
                {
                    written.Remove(key);
                }
                else
                {
                    written[key] = $"{round}";
                }
            }

            while (copy.Count != written.Count || copy.Except(written).Any())
            {
                Assert.True(await events.MoveNextAsync().AsTask().WaitAsync(Polling.Limit, Cancel));
                Apply(copy, events.Current);
            }

            await (victim?.StartAsync(Cancel) ?? Task.CompletedTask);
        }
    }

    [Fact]
    public async Task The_command_line_and_a_cache_hear_of_a_write_at_another_node()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        var watch = Keep(RunningProcess.Toystore("watch", "a", "--values", "--node", cluster[1].HttpAddress));
        await Polling.UntilAsync("the watch has begun", () => watch.Text.Contains("Watching", StringComparison.Ordinal), Cancel);
        using var cache = await RawRedis.ConnectAsync(cluster[2].RedisPort, Cancel);
        using var writer = await RawRedis.ConnectAsync(cluster[3].RedisPort, Cancel);
        cache.Ask("HELLO", "3");
        cache.Ask("CLIENT", "TRACKING", "ON");
        cache.Ask("GET", "a");
        writer.Ask("SET", "a", "1");
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n", cache.Reply());
        await Polling.UntilAsync("the write is printed", () => watch.Text.Contains("written a 1\n", StringComparison.Ordinal), Cancel);

        await cluster[3].KillAsync();
        Assert.Equal(">2\r\n$10\r\ninvalidate\r\n_\r\n", cache.Reply());
        Assert.Contains(
            "The cursor is damaged",
            (await cluster[1].RunAsync("watch", "--cursor", "x")).Expect(2).Error,
            StringComparison.Ordinal
        );
        await cluster[1].StopAsync(Cancel); // a watch does not hold a node up
    }

    [Fact]
    public async Task The_client_side_cache_of_redis_py_serves_reads_and_drops_what_another_node_has_changed()
    {
        var python = Path.Combine(Machine.Cache, "redis-py", "bin", "python");
        Machine.Require(
            File.Exists(python),
            "This test needs redis-py 5.1 or later. ./check rest installs it where micromamba is on the PATH."
        );
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os", IsStandalone = true });
        var script = Path.Combine(AppContext.BaseDirectory, "Programs", "single", "client_cache.py");
        (await Keep(RunningProcess.Start(python, [script, $"{cluster[1].RedisPort}", $"{cluster[2].RedisPort}"])).EndAsync(Cancel)).Expect(
            0
        );
    }

    private static void Apply(Dictionary<string, string> copy, WatchEvent change)
    {
        if (change is WatchEvent.Reset)
        {
            copy.Clear();
        }
        else if (change is WatchEvent.Written written)
        {
            copy[$"{written.Key}"] = Encoding.UTF8.GetString(Assert.Single(written.Values).Bytes.Span);
        }
        else if (change is WatchEvent.OfKey { Key: var key })
        {
            copy.Remove($"{key}");
        }
    }

    // Returns the events of each key. Those that come from different nodes may overtake each other, so they are sorted.
    private static async Task<List<string>> NotificationsAsync(int listenAt, int writeAt)
    {
        using var listener = await RawRedis.ConnectAsync(listenAt, Cancel);
        using var writer = await RawRedis.ConnectAsync(writeAt, Cancel);
        listener.Ask("CONFIG", "SET", "notify-keyspace-events", "KA");
        listener.Ask("PSUBSCRIBE", "__key*__:*");
        foreach (var request in Commands.Split([';', '\n'], StringSplitOptions.TrimEntries))
        {
            Assert.DoesNotMatch("^-", writer.Ask(request.Split(' ')));
        }

        // The expiry of this key comes after all other events.
        writer.Ask("SET", "last", "1", "PX", "1500");
        var events = new List<string>();
        while (events is not [.., "__keyspace@5__:last expired"])
        {
            var words = listener.Reply().Split("\r\n");
            events.Add($"{words[^4]} {words[^2]}");
        }

        return [.. events.Order(StringComparer.Ordinal)];
    }
}
