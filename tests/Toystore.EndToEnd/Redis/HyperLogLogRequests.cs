namespace Toystore.EndToEnd.Redis;

/// <summary>Requests for HyperLogLogs that grow from sparse to dense. Their strings are read without the count that Redis caches.</summary>
internal sealed class HyperLogLogRequests(Random random, string tag) : TemplateRequests(random, tag)
{
    private const string Header = "HYLL\x01\0\0\0\0\0\0\0\0\0\0\x80";
    private const string CachedFive = "HYLL\x01\0\0\0\x05\0\0\0\0\0\0\0\x7f\xff";

    private string Key => Random.Next(15) == 0 ? "@odd" : OneOf("@a", "@b", "@c");

    private string Item => new string('i', Random.Next(20)) + Random.Next(Random.Next(2) == 0 ? 3 : 1_000_000);

    protected override string Template() =>
        Random.Next(14) switch
        {
            0 or 1 or 2 => $"PFADD {OneOf("@a", "@b", "@c")} {Several(0, 3, () => Item)}",
            3 or 4 => $"PFADD {OneOf("@a", "@b")} {Several(0, 600, () => Item)}",
            5 or 6 or 7 => $"PFCOUNT {Several(1, 2, () => Key)}",
            8 => $"PFMERGE {Several(1, 3, () => Key)}",
            9 or 10 => $"GETRANGE {Key} {OneOf("0 7", "16 -1")}",
            11 => OneOf($"DEL {Key}", $"EXPIREAT {Key} 33177117420", $"EXPIRETIME {Key}"),
            12 => OneOf($"SET @odd {CachedFive}", "DEL @odd", "RPUSH @odd 1", "PFADD @text 1", "SET @text HYLL"),
            _ =>
                $"SET @odd {OneOf("''", "text", $"{Header}\x7f\xff", $"{Header}\x7f\xfe", $"{Header}\x7f\xff\x80", $"{Header}\xfd\x7f\xfd")}",
        };
}
