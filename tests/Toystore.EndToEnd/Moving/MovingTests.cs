using System.IO.Compression;
using System.Text.Json;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Moving;

/// <summary>Keys of a real redis-server, into a cluster and out again.</summary>
public sealed class MovingTests : RealProcessTests
{
    [Fact]
    public async Task Every_type_moves_in_from_Redis_and_its_file_and_out_again()
    {
        var starting = StartClusterAsync(new ClusterShape(1) { Durability = "os", Token = "0123456789abcdef0123456789abcdef" });
        var (port, redis) = await RedisAsync("--enable-debug-command", "yes");
        using var source = redis;
        RedisContents.Fill(source);
        var encodings = RedisContents.Keys(source).Select(key => source.Ask("OBJECT", "ENCODING", key).Split("\r\n")[1]);
        Assert.Equal(RedisContents.Encodings, encodings.Distinct().Order());
        source.Ask("SAVE");
        var expected = RedisContents.Of(source);
        var node = (await starting)[1];
        using var store = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        store.Ask("AUTH", node.Token!);

        var stranger = (await ToystoreAsync("import", Path.Combine(Root, "dump.rdb"), "--node", node.HttpAddress)).Expect(2);
        Assert.StartsWith("STOPPED after 0 keys", stranger.Output, StringComparison.Ordinal);

        (await node.RunAsync("import", Path.Combine(Root, "dump.rdb"), "--prefix", "file:")).Expect(0);
        Assert.Equal(expected, RedisContents.Of(store, "file:"));

        // Over what is there, with more in it.
        store.Ask("RPUSH", "file:list:large", "more");
        store.Ask("SET", "file:set:16", "another type");
        (await node.RunAsync("import", $"redis://127.0.0.1:{port}", "--prefix", "file:")).Expect(0);
        Assert.Equal(expected, RedisContents.Of(store, "file:"));

        var lines = Path.Combine(Root, "keys.jsonl");
        (await node.RunAsync("export", "--to", lines, "--prefix", "file:")).Expect(0);
        Assert.Equal(expected.Count, File.ReadLines(lines).Count());
        (await node.RunAsync("import", lines, "--prefix", "lines:")).Expect(0);

        (await node.RunAsync("export", "--to", Path.Combine(Root, "out.rdb"), "--prefix", "lines:")).Expect(0);
        var (otherPort, other) = await RedisAsync("--dbfilename", "out.rdb", "--sanitize-dump-payload", "yes");
        using var target = other;
        Assert.Equal(expected, RedisContents.Of(target));

        target.Ask("DEL", "stream:new", "hash:large", "large");
        (await node.RunAsync("export", "--to", $"redis://127.0.0.1:{otherPort}", "--prefix", "file:")).Expect(0);
        Assert.Equal(RedisContents.Of(source, "", "seen-time"), RedisContents.Of(target, "", "seen-time"));

        Assert.Equal(source.Ask("PFCOUNT", "dense", "sparse"), store.Ask("PFCOUNT", "file:dense", "file:sparse"));
    }

    [Fact]
    public async Task Databases_and_the_expiries_of_fields_move_in_and_out_and_through_a_backup()
    {
        var starting = StartClusterAsync(new ClusterShape(1) { Durability = "os", IsStandalone = true });
        var port = await StartRedisAsync();
        using var redis = await RawRedis.ConnectAsync(port, Cancel);
        redis.Ask("SET", "h", "in 0");
        redis.Ask("SELECT", "9");
        redis.Ask("HSET", "h", "b", "2");
        redis.Ask("HSETEX", "h", "PXAT", "4102444800123", "FIELDS", "1", "a", "1");
        redis.Ask("SAVE");
        var expected = ContentsOf(redis);
        var node = (await starting)[1];
        using var store = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        var file = Path.Combine(Root, "out.rdb");
        var backups = Path.Combine(Root, "backups");

        await FillsAsync(store, "import", Path.Combine(Root, "dump.rdb"));
        await FillsAsync(store, "import", $"redis://127.0.0.1:{port}");
        await FillsAsync(redis, "export", "--to", $"redis://127.0.0.1:{port}");
        (await node.RunAsync("export", "--to", file)).Expect(0);
        await FillsAsync(store, "import", file);
        (await ToystoreAsync("backup", backups, "--node", node.HttpAddress)).Expect(0);
        await FillsAsync(store, "restore", backups);

        async Task FillsAsync(RawRedis target, params string[] words)
        {
            target.Ask("FLUSHALL");
            (await ToystoreAsync([.. words, "--node", node.HttpAddress])).Expect(0);
            Assert.Equal(expected, ContentsOf(target));
        }

        static string ContentsOf(RawRedis server) =>
            string.Concat(
                ((string[])["SELECT 0", "GET h", "SELECT 9", "HMGET h a b", "HPEXPIRETIME h FIELDS 2 a b"]).Select(request =>
                    server.Ask(request.Split(' '))
                )
            );
    }

    [Fact]
    public async Task A_gzip_file_that_lacks_its_end_is_refused()
    {
        var node = (await StartClusterAsync(new ClusterShape(1) { Durability = "os" }))[1];
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress))
        {
            gzip.Write("""{"key":"k","type":"string","values":[{"value":"v"}]}"""u8);
        }

        var file = Path.Combine(Root, "keys.jsonl.gz");
        await File.WriteAllBytesAsync(file, packed.ToArray()[..^4], Cancel);
        Assert.Contains("The file is cut short", (await node.RunAsync("import", file)).Expect(1).Error, StringComparison.Ordinal);
        await File.WriteAllBytesAsync(file, packed.ToArray(), Cancel);
        (await node.RunAsync("import", file)).Expect(0);
    }

    [Fact]
    public async Task Unsupported_and_refused_keys_are_counted_and_named()
    {
        var starting = StartClusterAsync(new ClusterShape(1) { Durability = "os", ValueLimit = 4096 });
        var (port, redis) = await RedisAsync("--databases", "17", "--requirepass", "p@ss");
        using var source = redis;
        source.Ask("AUTH", "p@ss");
        source.Ask("MSET", "fine", "1", "", "no name", "large", new string('x', 5000));
        source.Ask("FUNCTION", "LOAD", "#!lua name=carts\nredis.register_function('one', function() return 1 end)");
        source.Ask("SELECT", "16");
        source.Ask("MSET", "elsewhere", "1", "too", "2");
        source.Ask("SAVE");
        var node = (await starting)[1];

        foreach (var from in (string[])[$"redis://:p%40ss@127.0.0.1:{port}", Path.Combine(Root, "dump.rdb")])
        {
            using var report = JsonDocument.Parse((await node.RunAsync("import", from, "--json")).Expect(1).Output);
            var leftOut = report.RootElement.GetProperty("leftOut").EnumerateArray().ToList();
            var names = leftOut.SelectMany(lost => lost.GetProperty("names").EnumerateArray()).Select(name => name.GetString());
            Assert.Equal(1, report.RootElement.GetProperty("keys").GetInt32());
            Assert.Equal([1, 1, 1, 2], leftOut.Select(lost => lost.GetProperty("count").GetInt32()).Order());
            Assert.Equal(["\"\"", "carts", "large"], names.Except(["elsewhere", "too"]).Order(StringComparer.Ordinal));
        }

        source.Ask("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@all", "-select");
        var refused = (await node.RunAsync("import", $"redis://reader:secret@127.0.0.1:{port}/1")).Expect(2);
        Assert.Contains("SELECT", refused.Error, StringComparison.Ordinal); // and not the keys of database 0 in its place
    }

    [Fact]
    public async Task A_move_fails_if_the_state_of_Redis_loses_keys()
    {
        var starting = StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        var (port, redis) = await RedisAsync("--maxmemory", "3mb", "--maxmemory-policy", "allkeys-lru", "--replica-read-only", "no");
        using var other = redis;
        var node = (await starting)[1];
        var address = $"redis://127.0.0.1:{port}";
        using var store = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        for (var number = 0; number < 200; number++)
        {
            store.Ask("SET", $"{number}", new string('x', 20_000));
        }

        Assert.Contains("evicted", (await node.RunAsync("export", "--to", address)).Expect(1).Error, StringComparison.Ordinal);

        other.Ask("REPLICAOF", "127.0.0.1", $"{FreePorts.Take(1)[0]}");
        Assert.Contains("without a link to its master", (await node.RunAsync("import", address)).Expect(4).Error, StringComparison.Ordinal);
        Assert.Contains("is a replica", (await node.RunAsync("export", "--to", address)).Expect(1).Error, StringComparison.Ordinal);
    }

    private async Task<(int Port, RawRedis Redis)> RedisAsync(params string[] settings)
    {
        var port = FreePorts.Take(1)[0];
        Keep(await RealRedis.StartAsync(port, Root, Cancel, settings));
        return (port, await RawRedis.ConnectAsync(port, Cancel));
    }
}
