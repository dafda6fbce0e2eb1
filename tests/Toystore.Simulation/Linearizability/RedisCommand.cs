namespace Toystore.Simulation.Linearizability;

/// <summary>The words of one command, with its name in upper case.</summary>
internal sealed record RedisCommand(string[] Words)
{
    private static readonly string[] PlainReads = ["GET", "MGET", "EXISTS", "TYPE"];
    private static readonly string[] OtherReads =
    [
        "WATCH",
        "XRANGE",
        "XLEN",
        "HGET",
        "HGETALL",
        "SISMEMBER",
        "SMEMBERS",
        "SCARD",
        "ZRANGE",
        "LRANGE",
        "LLEN",
    ];

    public string Name => Words[0];

    public IEnumerable<string> Keys =>
        Name switch
        {
            "DEL" or "EXISTS" or "MGET" => Words[1..],
            "MSET" or "MSETNX" => Words[1..].Chunk(2).Select(static pair => pair[0]),
            "RENAME" or "SMOVE" or "RPOPLPUSH" => Words[1..3],
            "BLPOP" => Words[1..^1],
            "XGROUP" => [Words[2]],
            "XREADGROUP" => [Words[^2]],
            _ => [Words[1]],
        };

    public bool Writes => !PlainReads.Contains(Name) && !OtherReads.Contains(Name);

    /// <summary>True for a read that needs no leader, and for a <c>SET</c> without a condition.</summary>
    public bool IsPlain => PlainReads.Contains(Name) || Words is ["SET", _, _] or ["SET", _, _, "PX", _];

    /// <summary>Sorts the items of a reply whose order Redis leaves open, and hides the IDs of stream entries.</summary>
    public Answer Normalize(Answer answer)
    {
        if (Name is "XADD" or "XRANGE" or "XREADGROUP")
        {
            return WithoutIds(answer);
        }

        if (Name is not ("SMEMBERS" or "HGETALL") || answer.Items is null)
        {
            return answer;
        }

        var elements = answer.Items.Chunk(Name == "HGETALL" ? 2 : 1);
        return Answer.Array(elements.OrderBy(static element => element[0].Text, StringComparer.Ordinal).SelectMany(static items => items));
    }

    public override string ToString() => string.Join(' ', Words);

    // The order of the entries shows whether their IDs grow. No key or value has a hyphen.
    private static Answer WithoutIds(Answer answer) =>
        answer.Items is { } items ? Answer.Array(items.Select(WithoutIds))
        : answer.Text is ['\'', .. var bulk] && bulk.Contains('-', StringComparison.Ordinal) ? Answer.EntryId
        : answer;
}
