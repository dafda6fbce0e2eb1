namespace Toystore.EndToEnd.Redis;

/// <summary>
/// Requests by chance, sensible and not: few keys, so that they meet, and values and numbers at the edges of what Redis takes.
/// </summary>
internal sealed class RedisRequests(Random random)
{
    private static readonly string[] Keys = ["a", "b", "{a}c", "n"];
    private static readonly string[] Values =
    [
        "",
        "1",
        "-5",
        "10",
        "hello",
        "3.5",
        "007",
        "9223372036854775807",
        "-9223372036854775808",
        " 1",
        new('x', 50),
        "1e3",
        "abc\0\r\n",
        "\xff\x00\x80",
    ];
    private static readonly string[] Numbers =
    [
        "0",
        "1",
        "-1",
        "5",
        "100",
        "-100",
        "x",
        "",
        "1.5",
        "9223372036854775807",
        "-9223372036854775808",
        "99999999999999999999",
        " 3",
        "+3",
        "03",
        "-0",
    ];
    private static readonly string[] Seconds = ["100", "1000", "0", "-1", "x", "9223372036854775807", "9223372036854775"];
    private static readonly string[][] SetWords =
    [
        ["NX"],
        ["XX"],
        ["GET"],
        ["KEEPTTL"],
        ["EX", "100"],
        ["EX", "0"],
        ["EX", "x"],
        ["PX", "100000"],
        ["PX", "0"],
        ["EXAT", "33177117420"],
        ["EXAT", "0"],
        ["nx"],
        ["bogus"],
        ["EX"],
    ];

    private static readonly string[][] ExpireWords =
    [
        [],
        [],
        ["NX"],
        ["XX"],
        ["GT"],
        ["LT"],
        ["NX", "XX"],
        ["GT", "LT"],
        ["bogus"],
        ["XX", "LT"],
    ];

    private long _compared;

    /// <summary>The next one.</summary>
    public string[] Next() =>
        random.Next(45) switch
        {
            0 or 1 => ["GET", Key()],
            2 or 3 or 4 => ["SET", Key(), Value(), .. Some(3, () => Pick(SetWords)).SelectMany(words => words)],
            5 => ["SET", Key(), Value()],
            6 => ["APPEND", Key(), Value()],
            7 => ["STRLEN", Key()],
            8 => ["INCR", Key()],
            9 => ["DECR", Key()],
            10 => ["INCRBY", Key(), Number()],
            11 => ["DECRBY", Key(), Number()],
            12 => ["GETRANGE", Key(), Number(), Number()],
            13 => ["SUBSTR", Key(), Number(), Number()],
            14 => ["SETRANGE", Key(), Pick(["0", "3", "10", "-1", "x", "9223372036854775807"]), Value()],
            15 => ["GETSET", Key(), Value()],
            16 => ["GETDEL", Key()],
            17 =>
            [
                "GETEX",
                Key(),
                .. Pick<string[]>([
                    [],
                    ["PERSIST"],
                    ["EX", Pick(Seconds)],
                    ["PX", "100000"],
                    ["bogus"],
                    ["EX"],
                ]),
            ],
            18 => ["MGET", .. Some(3, Key)],
            19 => ["MSET", .. Some(2, () => (string[])[Key(), Value()]).SelectMany(words => words), .. Some(1, () => "odd")],
            20 => ["MSETNX", "{a}c", Value(), "a", Value()],
            21 => ["SETNX", Key(), Value()],
            22 => ["SETEX", Key(), Pick(Seconds), Value()],
            23 => ["PSETEX", Key(), Pick(["100000", "0", "-1", "x"]), Value()],
            24 => ["DEL", .. Some(3, Key)],
            25 => ["UNLINK", Key()],
            26 => ["EXISTS", .. Some(3, Key)],
            27 => ["TOUCH", Key(), Key()],
            28 => ["TYPE", Key()],
            29 => ["PERSIST", Key()],
            30 => ["EXPIRE", Key(), .. Lifetime(Pick(Seconds), perSecond: 1)],
            31 => ["PEXPIRE", Key(), .. Lifetime(Pick(["100000", "50000", "x"]), perSecond: 1000)],
            32 => ["EXPIREAT", Key(), Pick(["33177117420", "1", "-5"])],
            33 => ["EXPIRETIME", Key()],
            34 => ["RENAME", Key(), Key()],
            35 => ["RENAMENX", Key(), Key()],
            36 =>
            [
                "COPY",
                Key(),
                Key(),
                .. Pick<string[]>([
                    [],
                    ["REPLACE"],
                    ["DB", "0"],
                    ["DB", "1"],
                    ["x"],
                ]),
            ],
            37 => ["DBSIZE"],
            38 => ["ECHO", Value()],
            39 => ["PING", .. Some(2, Value)],
            40 => ["SELECT", Pick(["0", "x", "1"])],
            41 => [Pick(["NOSUCH", "getx", "G\r\nT", ""]), Value(), Value()],
            42 => ["OBJECT", Pick(["REFCOUNT", "FOO"]), Key()],
            43 => ["CLIENT", Pick(["GETNAME", "FOO", "SETNAME"]), .. Some(1, () => Pick(["me", "a b", ""]))],
            _ => [Pick(["INCRBYFLOAT"]), Key(), Pick(["1.5", "-0.1", "3", "x", "1e2", "", "0.000001", "nan"])],
        };

    // A lifetime that is compared with the key's is far from all others, above and below: between two equal ones the reply would depend on
    // whether a millisecond has passed.
    private string[] Lifetime(string usual, long perSecond)
    {
        var words = Pick(ExpireWords);
        var isCompared = words is [.., "GT" or "LT"] && int.TryParse(usual, out var length) && length > 0;
        return [isCompared ? $"{perSecond * 2000 * (1 + (++_compared * 7919 % 10007))}" : usual, .. words];
    }

    private string Key() => Pick(Keys);

    private string Value() => Pick(Values);

    private string Number() => Pick(Numbers);

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private List<T> Some<T>(int most, Func<T> next) => [.. Enumerable.Range(0, random.Next(most + 1)).Select(_ => next())];
}
