using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The options of <c>ZADD</c>: which members get a score, which score that is, and what the reply says.</summary>
/// <param name="OnlyAdds"><c>NX</c>: a member that is there keeps its score.</param>
/// <param name="OnlyUpdates"><c>XX</c>: no member is added.</param>
/// <param name="OnlyRaises"><c>GT</c>: no score falls.</param>
/// <param name="OnlyLowers"><c>LT</c>: no score rises.</param>
/// <param name="CountsChanges"><c>CH</c>: the reply counts changed scores as well as new members.</param>
/// <param name="Increments"><c>INCR</c>: the score is added to the old one, and the reply is their sum.</param>
internal readonly record struct ScoreRules(
    bool OnlyAdds,
    bool OnlyUpdates,
    bool OnlyRaises,
    bool OnlyLowers,
    bool CountsChanges,
    bool Increments
)
{
    /// <summary>True if the new score depends on the old one, which makes the write an atomic operation.</summary>
    public bool DependsOnOldScore => OnlyAdds || OnlyUpdates || OnlyRaises || OnlyLowers || Increments;

    /// <summary>Reads the options that follow the key of a request, and returns them with the index of the first other word.</summary>
    public static (ScoreRules Rules, int Next) Read(Words request)
    {
        var rules = default(ScoreRules);
        var index = 2;
        while (index < request.Count && rules.With(request, index) is { } more)
        {
            rules = more;
            index++;
        }

        return (rules, index);
    }

    /// <summary>Writes a member with a score. A negative zero becomes 0, as in the small sorted sets of Redis.</summary>
    public static void Put(Collection set, ReadOnlySpan<byte> name, double score) => set.Put(name, Element.ValueOf(score == 0 ? 0 : score));

    /// <summary>Returns the error if the options contradict each other, or this number of members; otherwise null.</summary>
    public string? ProblemWith(int members) =>
        OnlyAdds && OnlyUpdates ? "ERR XX and NX options at the same time are not compatible"
        : (OnlyRaises && OnlyLowers) || (OnlyAdds && (OnlyRaises || OnlyLowers))
            ? "ERR GT, LT, and/or NX options at the same time are not compatible"
        : Increments && members > 1 ? "ERR INCR option supports a single increment-element pair"
        : null;

    /// <summary>Writes the members that the options allow, and returns the reply of <c>ZADD</c>.</summary>
    /// <exception cref="CommandException">The key has another type, or infinities of both signs are added.</exception>
    public Reply Apply(Keyspace keys, Key key, ReadOnlySpan<(ReadOnlyMemory<byte> Name, double Score)> members)
    {
        var set = OnlyUpdates ? keys.Find(key, KeyType.SortedSet) : keys.FindOrCreate(key, KeyType.SortedSet);
        var skipsWrites = keys.IsWatched(key) && Rewritten(set, members) is [_, ..] rewritten && keys.MaySkipWrite(key, rewritten);
        var counted = 0;
        double? written = null;
        foreach (var (name, given) in members)
        {
            var old = set?.Find(name.Span)?.Score;
            if (NewScore(old, given) is { } score)
            {
                if (!skipsWrites)
                {
                    Put(set!, name.Span, score);
                }

                counted += old is null || (CountsChanges && old != score) ? 1 : 0;
                written = score;
            }
        }

        return !Increments ? Reply.Of(counted)
            : written is { } sum ? new Reply.Double(sum)
            : Reply.Null.Instance;
    }

    // Returns the element of each member that would be written; null for one that is new, or gets another score.
    private List<Element?> Rewritten(Collection? set, ReadOnlySpan<(ReadOnlyMemory<byte> Name, double Score)> members)
    {
        var rewritten = new List<Element?>();
        foreach (var (name, given) in members)
        {
            var old = set?.Find(name.Span);
            if (NewScore(old?.Score, given) is { } score)
            {
                rewritten.Add(score == old?.Score ? old : null);
            }
        }

        return rewritten;
    }

    private ScoreRules? With(Words request, int index) =>
        request.Is(index, "NX"u8) ? this with { OnlyAdds = true }
        : request.Is(index, "XX"u8) ? this with { OnlyUpdates = true }
        : request.Is(index, "GT"u8) ? this with { OnlyRaises = true }
        : request.Is(index, "LT"u8) ? this with { OnlyLowers = true }
        : request.Is(index, "CH"u8) ? this with { CountsChanges = true }
        : request.Is(index, "INCR"u8) ? this with { Increments = true }
        : null;

    // Returns null if the member is left as it is.
    private double? NewScore(double? old, double given)
    {
        if (old is null ? OnlyUpdates : OnlyAdds)
        {
            return null;
        }

        var score = Increments && old is { } addend ? addend + given : given;
        return double.IsNaN(score) ? throw new CommandException("ERR resulting score is not a number (NaN)")
            : (OnlyRaises && score <= old) || (OnlyLowers && score >= old) ? null
            : score;
    }
}
