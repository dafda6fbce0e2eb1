using System.Text.RegularExpressions;

namespace Toystore.EndToEnd.Redis;

/// <summary>Streams on three nodes, next to a real Redis.</summary>
[Collection(nameof(SharedClusters))]
public sealed partial class RedisStreamTests : RealProcessTests
{
    private const int Requests = 1500;
    private const string Highest = "18446744073709551615";

    // k key, g group, c consumer, v value, n number, m idle time, a new ID, i recent ID, b bound, r ID to read from, ? any word.
    private static readonly string[] Patterns = """
        XADD k a v v; XADD k a v v; XADD k a v v; XADD k a v v; XADD k a v v v v; XADD k i v v; XADD k NOMKSTREAM a v v
        XADD k MAXLEN 9 a v v; XADD k MINID = i a v v; XADD k MAXLEN ~ 1000 LIMIT n a v v; XADD k ? n ? n a v v
        XLEN k; XRANGE k b b; XRANGE k - + COUNT n; XREVRANGE k b b; XREVRANGE k + b COUNT n; XRANGE k b + ? n; XDEL k i; XDEL k i i
        XTRIM k ? n; XTRIM k MINID i LIMIT n; XTRIM k MAXLEN ~ 0 ? 0; XSETID k i; XSETID k i ENTRIESADDED n MAXDELETEDID i
        XREAD STREAMS k r; XREAD COUNT n STREAMS k k r r; XREAD BLOCK -1 STREAMS k r; XREAD ? x STREAMS k r
        XGROUP CREATE k g r; XGROUP CREATE k g 0 MKSTREAM; XGROUP CREATE k g r ENTRIESREAD n; XGROUP SETID k g r; XGROUP SETID k g b ? n
        XGROUP DESTROY k g; XGROUP CREATECONSUMER k g c; XGROUP DELCONSUMER k g c; XGROUP ? k g
        XREADGROUP GROUP g c STREAMS k >; XREADGROUP GROUP g c COUNT n STREAMS k >; XREADGROUP GROUP g c COUNT 2 STREAMS k k > r
        XREADGROUP GROUP g c NOACK COUNT 1 STREAMS k >; XREADGROUP GROUP g c COUNT n STREAMS k r; XREADGROUP GROUP g c STREAMS k 0
        XACK k g i; XACK k g i i; XPENDING k g; XPENDING k g b b n; XPENDING k g - + n c; XPENDING k g IDLE m b + 9; XPENDING k g b b 9 c
        XCLAIM k g c m i i; XCLAIM k g c m i i FORCE; XCLAIM k g c 0 i JUSTID IDLE 2000000; XCLAIM k g c 0 i RETRYCOUNT n LASTID i
        XCLAIM k g c 0 i ? 5; XAUTOCLAIM k g c m b; XAUTOCLAIM k g c m 0 COUNT n JUSTID
        XINFO STREAM k; XINFO STREAM k FULL; XINFO STREAM k FULL ? n; XINFO GROUPS k; XINFO GROUPS k; XINFO CONSUMERS k g; XINFO ? k
        TYPE k; EXISTS k
        """.Split([';', '\n'], StringSplitOptions.TrimEntries);

    private static readonly string[] Rare = ["DEL k", "SET k v", "COPY k k REPLACE", "RENAME k k"];

    [Fact]
    public async Task Replies_are_those_of_redis_for_keys_in_one_slot_and_in_several()
    {
        var cluster = await SharedClusterAsync(3);
        var redis = await StartRedisAsync();
        await RedisComparison.RunAsync((redis, cluster[1].RedisPort), 2, Draw(new Random(1), "{one}"), Normalize, Cancel);
        await RedisComparison.RunAsync((redis, cluster[2].RedisPort), 3, Draw(new Random(2), ""), Normalize, Cancel);
        await RedisComparison.RunAsync((redis, cluster[3].RedisPort), 2, Draw(new Random(3), "other"), Normalize, Cancel);
    }

    [Fact]
    public async Task Readers_that_wait_get_what_is_added_through_another_node()
    {
        var cluster = await SharedClusterAsync(3);
        using var writer = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        using var anna = await RawRedis.ConnectAsync(cluster[2].RedisPort, Cancel);
        using var bert = await RawRedis.ConnectAsync(cluster[3].RedisPort, Cancel);

        // Nothing shows when the reader has taken the last ID, so entries are added until it has one.
        writer.Ask("XADD", "news", "*", "is", "old");
        var news = AskAsync(anna, "XREAD BLOCK 0 STREAMS quiet news $ $");
        while (!news.IsCompleted)
        {
            Assert.StartsWith("$", writer.Ask("XADD", "news", "*", "is", "fresh"));
        }

        Assert.Matches(@"^\*1 \*2 \$4 news \*\d+ (\*2 \$\d+ \d+-\d+ \*2 \$2 is \$5 fresh )+$", await news);
        Assert.Equal("*-1 ", await AskAsync(anna, "XREAD BLOCK 1 STREAMS news $"));

        // One entry ends the wait of one consumer, and the other waits on for the next.
        writer.Ask("XGROUP", "CREATE", "jobs", "g", "$", "MKSTREAM");
        List<Task<string>> waiting =
        [
            AskAsync(anna, "XREADGROUP GROUP g anna BLOCK 0 STREAMS jobs >"),
            AskAsync(bert, "XREADGROUP GROUP g bert BLOCK 0 STREAMS jobs >"),
        ];
        foreach (var id in (string[])["1-0", "2-0"])
        {
            writer.Ask("XADD", "jobs", id, "f", "v");
            var served = await Task.WhenAny(waiting).WaitAsync(Cancel);
            Assert.Equal($"*1 *2 $4 jobs *1 *2 $3 {id} *2 $1 f $1 v ", await served);
            waiting.Remove(served);
        }

        Assert.Equal("*4 :2 $3 1-0 $3 2-0 *2 *2 $4 anna $1 1 *2 $4 bert $1 1 ", await AskAsync(writer, "XPENDING jobs g"));
    }

    private static Task<string> AskAsync(RawRedis connection, string request)
    {
        connection.Send(RawRedis.Request(request.Split(' ')));
        return Task.Factory.StartNew(
            () => connection.Reply().ReplaceLineEndings(" "),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    private static IEnumerable<string[]> Draw(Random random, string tag)
    {
        string[] odd = ["0", "0-1", "-", "+", "x", "1-", "1-2-3", "(", "(-", "(0-0", "$", ">", "01-+1", $"{Highest}0", $"1-{Highest}"];
        var kinds = new Dictionary<string, string[]>
        {
            ["k"] = [$"{tag}a", $"{tag}a", $"{tag}b"],
            ["g"] = ["g", "g", "g", "", new string('g', 600)],
            ["c"] = ["c", "cc", "", "\0\u00ff"],
            ["v"] = ["1", "text", "", "\0\u00ff"],
            ["n"] = ["0", "1", "2", "3", "5", "8", "30", "100", "-1", "-2", "x"],
            ["m"] = ["0", "0", "0", "-5", "900000", "900000", "x"],
            ["?"] = ["COUNT", "count", "MAXLEN", "MINID", "LIMIT", "BLOCK", "ENTRIESREAD", "TIME", "NOACK", "GROUPS", "other"],
        };
        for (var count = 0; count < Requests; count++)
        {
            var now = 1 + (count / 12);
            string[] recent = [.. Enumerable.Range(0, 12).Select(age => $"{Math.Max(0, now - (age / 2))}{(age % 3 == 0 ? "-1" : "")}")];
            kinds["a"] = [$"{now}-*", $"{now}-*", $"{now}"];
            kinds["i"] = [.. recent, odd[random.Next(odd.Length)]];
            kinds["b"] = [.. kinds["i"], .. recent.Select(static id => $"({id}"), "-", "+", $"({Highest}-{Highest}"];
            kinds["r"] = [.. kinds["i"], "0", "0", "$", "$", ">", ">"];
            var patterns = random.Next(100) == 0 ? Rare : Patterns;
            yield return RedisComparison.Draw(random, patterns[random.Next(patterns.Length)], kinds);
        }
    }

    // Idle times of XPENDING become a digit for each order of magnitude above 100 s.
    private static string Normalize(string[] request, string reply) =>
        request[0] switch
        {
            "XINFO" => Later().Replace(OwnFigure().Replace(reply, "0"), ""),
            "XPENDING" => IdleTime().Replace(reply, static idle => new string('9', Math.Max(0, idle.Length - 5))),
            _ => reply,
        };

    [GeneratedRegex(@"(?<=(radix-tree-keys|radix-tree-nodes|idle|inactive|active-time)\r\n:)-?\d+|(?<=lag\r\n:)-\d+|(?<=\n:)\d{13}(?=\r)")]
    private static partial Regex OwnFigure();

    // The figures that Redis has got since 8.4, and the lengths of the maps and arrays that have them.
    [GeneratedRegex(@"\$\d+\r\n(idmp-|[pi]ids-|nacked-)[a-z]+\r\n:\d+\r\n|(?<=[*%])\d+(?=\r\n\$\d\r\n(length|name)\r)")]
    private static partial Regex Later();

    [GeneratedRegex(@"(?<=\n:)\d+(?=\r\n:)")]
    private static partial Regex IdleTime();
}
