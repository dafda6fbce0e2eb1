namespace Toystore.EndToEnd.Redis;

/// <summary>Requests for the bits of strings, and for their common subsequences.</summary>
internal sealed class BitRequests(Random random, string tag) : TemplateRequests(random, tag)
{
    private string Key => Random.Next(20) == 0 ? "@list" : OneOf("@a", "@b", "@c");

    private string Text =>
        OneOf("''", "12", new string('\xff', Random.Next(1, 20)), new string('\0', Random.Next(1, 20)), Letters, Letters);

    private string Letters => new(Random.GetItems("abc\xf0".AsSpan(), Random.Next(1, 30)));

    private string Offset => Random.Next(40) == 0 ? "4294967296" : Number(0, 200);

    private string Range =>
        OneOf(
            "",
            Number(-20, 20),
            $"{Number(-25, 20)} {Number(-25, 25)} {Options("BYTE")}",
            $"{Number(-99, 99)} {Number(-99, 200)} {Mostly("bit")}"
        );

    private string Field =>
        $"{Mostly(OneOf("u1", "i1", "u4", "i5", "u8", "i8", "u31", "i33", "u63", "i64", Mostly("i64"), OneOf("u64", "i0", "I8", "u16")))} "
        + OneOf(Offset, $"#{Random.Next(4)}");

    private string Amount => OneOf(Number(-20, 20), Number(-300, 300), $"{Random.NextInt64(long.MinValue, long.MaxValue)}");

    private string Operation =>
        OneOf(
            $"GET {Field}",
            $"SET {Field} {Amount}",
            $"incrby {Field} {Amount}",
            $"OVERFLOW {Mostly(OneOf("WRAP", "SAT", "sat", "FAIL"))}"
        );

    protected override string Template() =>
        Random.Next(16) switch
        {
            0 or 1 => OneOf(
                $"SET {OneOf("@a", "@b", "@c")} {Text}",
                $"SET @a {Text}",
                $"DEL {Key}",
                "RPUSH @list 1",
                $"EXPIREAT {Key} 33177117420"
            ),
            2 => OneOf($"GET {Key}", $"EXPIRETIME {Key}"),
            3 => $"SETBIT {Key} {Offset} {Number(0, 1)}",
            4 => $"GETBIT {Key} {OneOf(Offset, Offset, "4294967295")}",
            5 or 6 => $"BITCOUNT {Key} {Range}",
            7 or 8 => $"BITPOS {Key} {Number(0, 1)} {Range}",
            9 => $"BITOP {Mostly(OneOf("AND", "or", "XOR", "NOT"))} {Key} {Several(1, 3, () => Key)}",
            10 or 11 or 12 => $"BITFIELD {Key} {Several(0, 4, () => Operation)} {Options()}",
            13 => $"BITFIELD_RO {Key} {Several(0, 2, () => OneOf($"GET {Field}", Operation))}",
            _ => $"LCS {Key} {Key} {Options("LEN", "IDX", "idx", "WITHMATCHLEN", $"MINMATCHLEN {Number(-1, 3)}")}",
        };
}
