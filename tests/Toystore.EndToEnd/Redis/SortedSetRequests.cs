namespace Toystore.EndToEnd.Redis;

/// <summary>Requests for sorted sets whose replies Redis defines. Ranges of names go to a key whose scores are all equal.</summary>
internal sealed class SortedSetRequests(Random random, string tag) : TemplateRequests(random, tag)
{
    private string Key => Random.Next(12) == 0 ? OneOf("@set", "@text", "@none") : Written;

    private string Written => Random.Next(40) == 0 ? "@text" : OneOf("@y", "@z", "@zz");

    private string Member => OneOf("a", "b", "c", "d", "e", "ab", "a\0", "B", "10", "9", "''", "\xff");

    private string Score => Mostly(OneOf("0", "1", "1", "2", "-3", "0.1", "0.2", "2.5", "1e20", "-1.5e-7", "inf", "-inf", "+inf"));

    private string ScoreBound => Maybe("(") + OneOf(Score, Score, Score, "-inf", "+inf");

    private string NameBound =>
        Mostly(OneOf("-", "+", $"[{Member}", $"({Member}", $"[{Member}").Replace("''", "", StringComparison.Ordinal));

    private string Limit => $"LIMIT {Number(-1, 3)} {Number(-2, 4)}";

    private string Ranks => $"{Number(-8, 5)} {OneOf(Number(-8, 12), "-1", "9223372036854775807")}";

    private string Scores => $"{ScoreBound} {ScoreBound}";

    private string Names => $"{NameBound} {NameBound}";

    private string Range =>
        OneOf(
            $"{Key} {Ranks} {Options("REV", Maybe(Limit), Maybe("REV"))}",
            $"{Key} {Scores} BYSCORE {Options("rev", Limit, Maybe("BYLEX"))}",
            $"@names {Names} {Options("REV", Limit)} bylex"
        );

    protected override string Template() =>
        Random.Next(25) switch
        {
            0 or 1 or 2 or 3 => $"ZADD {Written} {Maybe("CH")} {Several(1, 6, () => $"{Score} {Member}")}",
            4 or 5 => $"zadd {Written} {Options("NX", "xx", "GT", "LT", "CH", "INCR")} {Several(1, 2, () => $"{Score} {Member}")}",
            6 => OneOf($"ZADD @names {Several(1, 5, () => $"7 {Member}")}", $"SADD @set {Member}", "SET @text 1", $"DEL {Written} @set"),
            7 => OneOf($"ZINCRBY {Written} {OneOf(Score, Score, "NX")} {Member}", $"ZREM {Key} {Several(0, 2, () => Member)}"),
            8 => $"{OneOf("ZSCORE", "ZRANK", "ZREVRANK")} {Key} {Member}",
            9 => OneOf($"ZMSCORE {Key} {Several(0, 3, () => Member)}", $"ZCARD {Key}", $"TYPE {Key}", $"ZRANGE {Key} 0 -1 WITHSCORES"),
            10 or 11 => $"ZRANGE {Range} {Maybe("WITHSCORES")}",
            12 => OneOf(
                $"ZRANGESTORE {OneOf("@y", "@text")} {Range} {Maybe(Maybe("WITHSCORES"))}",
                $"ZREVRANGE {Key} {Ranks} {Options("WITHSCORES", Maybe("REV"))}"
            ),
            13 => $"{OneOf("ZRANGEBYSCORE", "ZREVRANGEBYSCORE")} {Key} {Scores} {Options("WITHSCORES", Limit)}",
            14 => $"{OneOf("ZRANGEBYLEX", "ZREVRANGEBYLEX")} @names {Names} {Options(Limit, Maybe("WITHSCORES"))}",
            15 => OneOf($"ZCOUNT {Key} {Scores}", $"ZLEXCOUNT @names {Names}"),
            16 => OneOf($"ZREMRANGEBYRANK {Key} {Ranks}", $"ZREMRANGEBYSCORE {Key} {Scores}", $"ZREMRANGEBYLEX @names {Names}"),
            17 => OneOf(
                $"{OneOf("ZPOPMIN", "ZPOPMAX")} {Key} {Several(0, 2, () => Number(-1, 3))}",
                $"{OneOf("BZPOPMIN", "BZPOPMAX")} {Several(1, 3, () => Key)} {OneOf("0.001", "0.001", "0.001", "-1", "x")}"
            ),
            18 => $"{OneOf("ZMPOP", "BZMPOP 0.001")} {Counted(out _)} {Mostly(OneOf("MIN", "max"))} {Options($"COUNT {Number(0, 3)}")}",
            19 => OneOf(
                $"ZSCAN {Key} 0 {Options("MATCH a*", $"COUNT {Number(0, 3)}")}",
                $"ZRANDMEMBER {Key} {OneOf("0", "x", "0 WITHSCORES", "1 x")}"
            ),
            20 => $"ZINTERCARD {Counted(out _)} {Options($"LIMIT {Number(-1, 3)}", Maybe("WITHSCORES"))}",
            21 => OneOf($"ZADD @single {Score} m", $"ZRANDMEMBER @single {OneOf("", Number(-3, 3), $"{Number(-3, 3)} WITHSCORES")}"),
            _ => Combination(),
        };

    private string Combination()
    {
        var name = OneOf("ZUNION", "ZINTER", "ZDIFF");
        var inputs = Counted(out var count);
        var weights = $"WEIGHTS {Several(count, count, () => Mostly(OneOf("1", "2", "0.3", "-7", "inf")))}";
        var options = Options(name == "ZDIFF" ? [Maybe(weights)] : [weights, $"AGGREGATE {Mostly(OneOf("SUM", "min", "MAX"))}"]);
        return Random.Next(3) == 0
            ? $"{name}STORE {Written} {inputs} {options} {Maybe(Maybe("WITHSCORES"))}"
            : $"{name} {inputs} {options} {OneOf("WITHSCORES", "")}";
    }

    private string Counted(out int count)
    {
        count = Random.Next(1, 4);
        return $"{Mostly($"{count}")} {Several(count, count, () => Key)}";
    }
}
