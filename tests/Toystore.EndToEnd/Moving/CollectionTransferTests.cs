using System.Text;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Moving;

/// <summary>Collections that a Redis client has written, through the command line and back.</summary>
public sealed class CollectionTransferTests : RealProcessTests
{
    private static readonly string[] Writes =
    [
        "HSET hash a 1 \u00ff\0 \n\u00fe",
        "PEXPIREAT hash 4102444800123",
        "SET hash/value text",
        "SADD \u00ff//.. a b \0",
        "ZADD zset -inf a 0.1 b 1e300 c inf d",
        "LPUSH list first",
        "LINSERT list BEFORE 7 between",
        "PEXPIREAT list 4102444800456",
        "XADD stream 1-1 a 1 a \u00ff",
        "XADD stream 2-1 b 2",
        "XADD stream 3-1 c 3",
        "XADD stream 4-1 d 4",
        "XDEL stream 4-1",
        "XGROUP CREATE stream group 0",
        "XREADGROUP GROUP group ann COUNT 2 STREAMS stream >",
        "XGROUP CREATE empty group $ MKSTREAM",
    ];

    private static readonly string[] Reads =
    [
        "DBSIZE",
        "HMGET hash a \u00ff\0",
        "PEXPIRETIME hash",
        "GET hash/value",
        "SORT \u00ff//.. ALPHA",
        "ZRANGE zset 0 -1 WITHSCORES",
        "PEXPIRETIME zset",
        "LRANGE list 0 -1",
        "PEXPIRETIME list",
        "XINFO STREAM stream FULL",
        "XINFO STREAM empty FULL",
    ];

    [Fact]
    public async Task An_export_gives_the_same_collections_of_every_type_with_their_expiry()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        using var redis = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        redis.Ask(["RPUSH", "list", .. Enumerable.Range(0, 2500).Select(number => $"{number}")]);
        AskAll(redis, Writes);
        var before = AskAll(redis, Reads);

        var folder = Path.Combine(Root, "exported");
        (await cluster[2].RunAsync("export", folder)).Expect(0);
        Assert.Equal(1 + 3, File.ReadLines(Path.Combine(folder, "list.toystore.jsonl")).Count());
        AskAll(redis, ["FLUSHALL"]);
        Assert.Equal(":0\r\n", redis.Ask("DBSIZE"));
        (await cluster[3].RunAsync("import", folder)).Expect(0);
        Assert.Equal(before, AskAll(redis, Reads));

        AskAll(redis, ["RPUSH list more", "ZADD zset 1 more", "EXPIRE zset 1000"]);
        (await cluster[3].RunAsync("import", folder)).Expect(0);
        Assert.Equal(before, AskAll(redis, Reads));

        var hash = Path.Combine(folder, "hash.toystore.jsonl");
        var text = await File.ReadAllTextAsync(hash, Cancel);
        Assert.Contains("2100-", text, StringComparison.Ordinal);
        await File.WriteAllTextAsync(hash, text.Replace("2100-", "2020-", StringComparison.Ordinal), Cancel);
        (await cluster[3].RunAsync("import", folder)).Expect(0);
        Assert.Equal(before, AskAll(redis, Reads)); // an expired collection deletes nothing
    }

    [Fact]
    public async Task A_stream_can_be_read_and_its_key_says_what_it_holds()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { Durability = "os" });
        using var redis = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        AskAll(redis, Writes.Where(write => write[0] == 'X'));
        using var client = cluster[1].Connect();

        var first = Assert.IsType<ElementReadOutcome.Page>(await client.GetElementsAsync("stream", new() { Limit = 2 }, Cancel));
        var last = Assert.IsType<ElementReadOutcome.Page>(
            await client.GetElementsAsync("stream", new() { Limit = 1, After = first.Next }, Cancel)
        );
        Assert.Equal(
            (3, 2, "3-1", null),
            (first.Count, first.Elements.Count, Encoding.ASCII.GetString(Assert.Single(last.Elements).Name.Span), last.Next)
        );
        Assert.IsType<ElementWriteOutcome.Invalid>(await client.RemoveElementsAsync("stream", [last.Elements[0].Name], Cancel));

        Assert.Contains("--elements", (await cluster[1].RunAsync("get", "stream")).Expect(2).Error, StringComparison.Ordinal);
        Assert.StartsWith(
            """{"name":"1-1","fields":[{"name":"a","value":"1"},{"name":"a","value":{"base64":"/w=="}}]}""" + "\n",
            (await cluster[1].RunAsync("get", "stream", "--elements")).Expect(0).Output,
            StringComparison.Ordinal
        );
        var head = Assert.Single(Assert.Single((await client.CopiesAsync("stream", Cancel)).Copies).Versions);
        Assert.Equal(("stream", 0), (head.Collection, head.Bytes));
    }

    private static List<string> AskAll(RawRedis redis, IEnumerable<string> requests)
    {
        var replies = requests.Select(request => redis.Ask(request.Split(' '))).ToList();
        Assert.DoesNotContain(replies, reply => reply[0] == '-');
        return replies;
    }
}
