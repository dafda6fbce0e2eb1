using System.Globalization;

namespace Toystore.EndToEnd.Redis;

/// <summary>Fills a server with keys of every type and encoding, and describes what a server holds, so that two can be compared.</summary>
internal static class RedisContents
{
    // Figures of a stream that Redis 7.0 or Toystore does not have.
    private static readonly string[] OfSomeVersions =
        "active-time idmp-duration idmp-maxsize pids-tracked iids-tracked iids-added iids-duplicates nacked-count".Split(' ');

    private const string Numbers = "0 12 13 127 128 -1 -4096 4095 4096 -32768 32768 -8388608 8388608 -2147483649 9223372036854775807 007";

    /// <summary>The encodings of Redis 7.0. <see cref="Fill"/> makes them all.</summary>
    public static readonly string[] Encodings =
    [
        "embstr",
        "hashtable",
        "int",
        "intset",
        "listpack",
        "quicklist",
        "raw",
        "skiplist",
        "stream",
    ];

    /// <summary>Writes the keys. The server has to allow <c>DEBUG</c>.</summary>
    public static void Fill(RawRedis redis)
    {
        var random = new Random(1);
        string[] requests =
        [
            "SET empty ",
            "SET \u00ff\0/.. \0\u00fe\r\n PXAT 4102444800123",
            .. Numbers.Split(' ').Select(number => $"SET {number} {number}"),
            $"SET compressed {string.Concat(Enumerable.Repeat("abc", 5000))}",
            $"SET large {Noise(300_000)}",
            "PFADD sparse a b c",
            $"PFADD dense {Many(5000, number => $"{number}")}",
            $"HSET hash:small {Numbers} \u00ff \0",
            $"HSET hash:large {Many(1200, number => $"f{number} {number}")} long {Noise(20_000)}",
            "PEXPIREAT hash:large 4102444800456",
            "SADD set:16 1 -2",
            "SADD set:32 1 -70000",
            "SADD set:64 1 -5000000000",
            $"SADD set:large \u00ff {Many(1200, number => $"m{number}")}",
            "ZADD zset:small -inf a 0.1 b 1e300 c inf d 3 7",
            $"ZADD zset:large -inf low {Many(1200, number => $"{number}.1 m{number}")}",
            $"RPUSH list:small {Numbers} {Noise(63)} {Noise(64)} {Noise(4096)}",
            "DEBUG QUICKLIST-PACKED-THRESHOLD 30000",
            $"RPUSH list:large {Many(2100, number => $"{number % 700}")} {Noise(16_378)} {Noise(40_000)} last",
            .. Enumerable
                .Range(1, 1200)
                .Select(number => $"XADD stream {number}-{number % 7} {(number % 5 == 0 ? "b \u00ff b" : "a")} {number}"),
            $"XADD stream 18446744073709551615-1 a {Noise(16_378)}",
            "XGROUP CREATE stream packers 0",
            "XREADGROUP GROUP packers ann COUNT 3 STREAMS stream >",
            "XREADGROUP GROUP packers bob COUNT 2 STREAMS stream >",
            "XGROUP CREATECONSUMER stream packers idle",
            "XGROUP CREATE stream late $",
            "XACK stream packers 1-1",
            "XDEL stream 1-1 300-6",
            "PEXPIREAT stream 4102444800789",
            "XGROUP CREATE stream:new group $ MKSTREAM",
            "XADD stream:emptied MAXLEN 0 5-5 a b",
        ];
        foreach (var request in requests)
        {
            Assert.DoesNotMatch("^-", redis.Ask(request.Split(' ')));
        }

        string Noise(int length) => new(random.GetItems<char>([.. Enumerable.Range(33, 223).Select(code => (char)code)], length));

        static string Many(int count, Func<int, string> each) => string.Join(' ', Enumerable.Range(0, count).Select(each));
    }

    /// <summary>Returns the keys that <c>SCAN</c> gives, in order.</summary>
    public static List<string> Keys(RawRedis redis, string prefix = "")
    {
        var keys = new List<string>();
        var cursor = "0";
        do
        {
            var page = Strings(redis.Ask("SCAN", cursor, "MATCH", prefix + "*", "COUNT", "1000"));
            cursor = page[0];
            keys.AddRange(page.Skip(1));
        } while (cursor != "0");

        return [.. keys.Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns a line for each key with the prefix: name, type, expiry and content, without these figures of streams.</summary>
    public static List<string> Of(RawRedis redis, string prefix = "", params string[] without) =>
        [
            .. from key in Keys(redis, prefix)
            let type = redis.Ask("TYPE", key).Trim()
            select $"{key[prefix.Length..]} {type} {redis.Ask("PEXPIRETIME", key)} {string.Join(' ', Content(redis, key, type, without))}",
        ];

    private static IEnumerable<string> Content(RawRedis redis, string key, string type, string[] without)
    {
        switch (type)
        {
            case "+string":
                return Ask("GET", key);
            case "+hash":
                return Ask("HGETALL", key).Chunk(2).Select(pair => $"{pair[0]}={pair[1]}").Order(StringComparer.Ordinal);
            case "+set":
                return Ask("SMEMBERS", key).Order(StringComparer.Ordinal);
            case "+list":
                return Ask("LRANGE", key, "0", "-1");
            case "+zset":
                return Ask("ZRANGE", key, "0", "-1", "WITHSCORES")
                    .Chunk(2)
                    .Select(pair => $"{pair[0]}={(pair[1].EndsWith('f') ? pair[1] : double.Parse(pair[1], CultureInfo.InvariantCulture))}");
            default:
                var all = Ask("XINFO", "STREAM", key, "FULL", "COUNT", "0");
                string[] passed = ["radix-tree-keys", "radix-tree-nodes", .. OfSomeVersions, .. without];
                return all.Where((word, index) => !passed.Contains(word) && (index == 0 || !passed.Contains(all[index - 1])));
        }

        List<string> Ask(params string[] words) => Strings(redis.Ask(words));
    }

    // The strings and numbers of a reply, however they are nested.
    private static List<string> Strings(string reply)
    {
        Assert.DoesNotMatch("^-", reply);
        var strings = new List<string>();
        for (var at = 0; at < reply.Length; )
        {
            var line = reply[at..reply.IndexOf('\r', at)];
            at += line.Length + 2;
            if (line[0] == '$' && int.Parse(line[1..], CultureInfo.InvariantCulture) is >= 0 and var length)
            {
                strings.Add(reply.Substring(at, length));
                at += length + 2;
            }
            else if (line[0] != '*')
            {
                strings.Add(line);
            }
        }

        return strings;
    }
}
