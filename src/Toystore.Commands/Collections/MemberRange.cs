namespace Toystore.Commands;

/// <summary>A range of a sorted set as a request gives it: by rank, by score or by name. Every kind comes down to ranks.</summary>
internal abstract record MemberRange
{
    private MemberRange() { }

    /// <summary>Reads a range of a kind from the words at two indexes.</summary>
    /// <exception cref="CommandException">One of the words is no bound of that kind.</exception>
    public static MemberRange Read(RangeKind kind, Words request, int low, int high) =>
        kind switch
        {
            RangeKind.Ranks => new OfRanks(request.Integer(low), request.Integer(high)),
            RangeKind.Scores => new OfScores(ScoreBound(request.Word(low)), ScoreBound(request.Word(high))),
            RangeKind.Names => new OfNames(NameBound(request[low]), NameBound(request[high])),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    /// <summary>Returns the number of members whose score is less than this one. Takes logarithmic time.</summary>
    public static int CountBelow(ElementOrder order, double score) => order.RankOf(Element.Of([], Element.ValueOf(score)));

    /// <summary>Returns the rank of the first member in the range, and the rank after its last. Takes logarithmic time.</summary>
    public (int First, int End) RanksIn(ElementOrder order)
    {
        var (first, end) = this switch
        {
            OfRanks(var start, var stop) => order.Between(start, stop),
            OfScores(var low, var high) => (
                RankOf(order, low.Score, isAfter: low.IsOpen),
                RankOf(order, high.Score, isAfter: !high.IsOpen)
            ),
            OfNames(var low, var high) => (RankOf(order, low.Span, isHigh: false), RankOf(order, high.Span, isHigh: true)),
            _ => throw new InvalidOperationException($"{GetType()} is no known range."),
        };
        return (first, Math.Max(first, end));
    }

    // Redis takes a bound without digits for 0.
    private static (double Score, bool IsOpen) ScoreBound(ReadOnlySpan<byte> word)
    {
        var isOpen = word is [(byte)'(', ..];
        return Doubles.TryParse(word[(isOpen ? 1 : 0)..], out var score) ? (score, isOpen)
            : word is [] or [(byte)'('] ? (0, isOpen)
            : throw new CommandException("ERR min or max is not a float");
    }

    private static ReadOnlyMemory<byte> NameBound(ReadOnlyMemory<byte> word) =>
        word.Span is [(byte)'-' or (byte)'+'] or [(byte)'(' or (byte)'[', ..]
            ? word
            : throw new CommandException("ERR min or max not valid string range item");

    private static int RankOf(ElementOrder order, double score, bool isAfter) =>
        isAfter && double.IsPositiveInfinity(score) ? order.Count : CountBelow(order, isAfter ? Math.BitIncrement(score) : score);

    private static int RankOf(ElementOrder order, ReadOnlySpan<byte> bound, bool isHigh)
    {
        if (bound[0] is (byte)'-' or (byte)'+')
        {
            return bound[0] == '-' ? 0 : order.Count;
        }

        // The next name after any is that name with a zero byte at its end.
        var isAfter = (bound[0] == '[') == isHigh;
        var probe = Element.Of(isAfter ? [.. bound[1..], 0] : bound[1..], order[0].Value.Span);

        // Ranges of names are defined for equal scores. With other scores a search by halves is still right if the names are in order.
        return order[order.Count - 1].Score == probe.Score
            ? order.RankOf(probe)
            : order.CountWhile(member => Element.ByName.Compare(member, probe) < 0);
    }

    private sealed record OfRanks(long Start, long Stop) : MemberRange;

    private sealed record OfScores((double Score, bool IsOpen) Low, (double Score, bool IsOpen) High) : MemberRange;

    private sealed record OfNames(ReadOnlyMemory<byte> Low, ReadOnlyMemory<byte> High) : MemberRange;
}

/// <summary>The meaning of the bounds of a <see cref="MemberRange"/>.</summary>
internal enum RangeKind
{
    /// <summary>Indexes, of which negative ones count from the end.</summary>
    Ranks,

    /// <summary>Scores, which are left out if they follow a <c>(</c>.</summary>
    Scores,

    /// <summary>Names after a <c>[</c>, or after a <c>(</c> that leaves them out; <c>-</c> and <c>+</c> for the ends.</summary>
    Names,
}
