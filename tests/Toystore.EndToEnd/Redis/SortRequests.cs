namespace Toystore.EndToEnd.Redis;

/// <summary>Requests around <c>SORT</c>. Its items are digits and small letters, which every locale puts in one order.</summary>
internal sealed class SortRequests(Random random, string tag) : TemplateRequests(random, tag)
{
    private string Item => Random.Next(30) == 0 ? OneOf("a", "b") : OneOf("1", "2", "3", "5", "10", "20", "07", "7");

    private string Get =>
        $"GET {OneOf("#", "@weight_*", "@user_*->age", "@user_*->name", "@user_*", "@weight_*->age", "@user_*->", "@weight_1")}";

    private string Others => Options(Get, Get, OneOf("ASC", "desc"), "DESC", $"LIMIT {Number(-1, 4)} {Number(-1, 5)}", "STORE @sorted");

    protected override string Template() =>
        Random.Next(14) switch
        {
            0 or 1 => OneOf($"RPUSH @list {Item} {Item}", $"SADD @set {Item} {Item}", $"ZADD @zset {Random.Next(5)} {Item}"),
            2 => OneOf(
                $"SET @weight_{Item} {Mostly(OneOf("1", "-2.5", "30", "4", "''", "inf"))}",
                $"HSET @user_{Item} age {Random.Next(9)}"
            ),
            3 => Random.Next(4) == 0 ? $"DEL {OneOf("@list", "@set", "@zset", $"@weight_{Item}")}" : "LRANGE @sorted 0 -1",
            4 => $"SORT {OneOf("@list", "@zset")} BY nosort {Others} {Maybe("ALPHA")}",
            5 => $"SORT @set BY nosort {Others} STORE @sorted",
            6 => $"{OneOf("SORT", "SORT_RO")} {OneOf("@none", "@weight_1", "@user_1")} {Others} {Maybe(OneOf("BY", "GET", "LIMIT 1"))}",

            // Redis defines no order for items whose texts are equal, so the reply shows only these texts.
            7 => $"SORT {OneOf("@list", "@set")} BY @user_*->age ALPHA GET @user_*->age {Options("DESC", "LIMIT 1 3")}",
            8 or 9 => $"{OneOf("SORT", "SORT_RO")} {OneOf("@list", "@set", "@zset")} {Others} {Maybe("ALPHA")}",
            _ => $"SORT {OneOf("@list", "@set", "@zset")} BY {OneOf("@weight_*", "@user_*->age", "@nothing_*")} {Others}",
        };
}
