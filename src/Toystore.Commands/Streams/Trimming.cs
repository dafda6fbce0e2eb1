namespace Toystore.Commands.Streams;

/// <summary>The options of <c>XTRIM</c>, and those of <c>XADD</c>, which trims too.</summary>
internal sealed class Trimming
{
    // With ~ entries go in whole blocks, which have the default bounds of a node in Redis. The figures are then written once a block.
    private const int BlockEntriesMax = 100;
    private const int BlockBytesMax = 4096;
    private const int LimitDefault = 100 * BlockEntriesMax;

    private long? _lengthMax;
    private StreamId? _idMin;
    private long? _limit;
    private bool _isApproximate;
    private ReferenceRule? _rule;

    private Trimming() { }

    /// <summary>True if <c>NOMKSTREAM</c> was given.</summary>
    public bool NeedsStream { get; private set; }

    /// <summary>The index of the first word that is no option: the ID of <c>XADD</c>.</summary>
    public int End { get; private set; } = 2;

    /// <summary>True with <c>DELREF</c> or <c>ACKED</c>.</summary>
    public bool LooksAtGroups => _rule is ReferenceRule.Delete or ReferenceRule.Respect;

    private bool Trims => _lengthMax is not null || _idMin is not null;

    /// <summary>Reads options from the third word of a request on, as far as there are any.</summary>
    /// <exception cref="CommandException">An option has a wrong value.</exception>
    public static Trimming Read(Words request, bool isAdding)
    {
        var options = new Trimming();
        while (options.End < request.Count && options.ReadOne(request, options.End, isAdding) is > 0 and var words)
        {
            options.End += words;
        }

        return options;
    }

    /// <summary>Checks that the options fit together.</summary>
    /// <exception cref="CommandException">They do not.</exception>
    public void Check(bool isAdding)
    {
        var problem =
            !Trims && _limit > 0 ? "LIMIT cannot be used without specifying a trimming strategy"
            : !Trims && !isAdding ? "XTRIM must be called with a trimming strategy"
            : _limit is not null && !_isApproximate ? "LIMIT cannot be used without the special ~ option"
            : null;
        if (problem is not null)
        {
            throw new CommandException($"ERR syntax error, {problem}");
        }
    }

    /// <summary>Removes the oldest entries of a stream as the options ask, and returns their number.</summary>
    public int Apply(StoredStream stream)
    {
        if (!Trims)
        {
            return 0;
        }

        var entries = stream.Entries;
        var excess = _idMin is { } least
            ? stream.Between(least, StreamId.Max).First - entries.First
            : (int)Math.Max(0, entries.Count - _lengthMax!.Value);
        var removed = LooksAtGroups ? Released(stream, excess) : entries.Take(_isApproximate ? InWholeBlocks(entries, excess) : excess);
        stream.Remove(removed, isTrimmed: removed.Count == 0 || removed[^1] == stream.Entries[removed.Count - 1]);
        return removed.Count;
    }

    // With MAXLEN, later entries go in the place of those that have to stay.
    private List<Element> Released(StoredStream stream, int excess)
    {
        var groups = ConsumerGroup.AllOf(stream).ToList();
        var released = new List<Element>();
        var most = !_isApproximate || _limit == 0 ? excess : Math.Min(excess, _limit ?? LimitDefault);
        var last =
            _rule == ReferenceRule.Respect && groups.Count > 0
                ? groups.MinBy(static group => group.LastDeliveredId.Number)!.LastDeliveredId
                : StreamId.Max;
        for (var index = 0; released.Count < most && index < (_idMin is null ? stream.Entries.Count : excess); index++)
        {
            var entry = stream.Entries[index]; // by a new range, since releasing removes elements
            if (StoredStream.IdOf(entry) > last)
            {
                break;
            }

            if (References.Release(groups, StoredStream.IdOf(entry), _rule!.Value))
            {
                released.Add(entry);
            }
        }

        return released;
    }

    // Returns the number of entries in the blocks that lie within both the excess and the limit.
    private int InWholeBlocks(ElementRange entries, int excess)
    {
        var most = _limit == 0 ? excess : (int)Math.Min(excess, _limit ?? LimitDefault);
        var whole = 0;
        var bytes = 0L;
        for (var walked = 1; walked <= most; walked++)
        {
            bytes += entries[walked - 1].Value.Length;
            if (walked - whole == BlockEntriesMax || bytes >= BlockBytesMax || walked == entries.Count)
            {
                whole = walked;
                bytes = 0;
            }
        }

        return whole;
    }

    // Returns the number of words of the option at an index; 0 if there is none.
    private int ReadOne(Words request, int at, bool isAdding)
    {
        if (isAdding && request.Is(at, "NOMKSTREAM"u8))
        {
            NeedsStream = true;
            return 1;
        }

        if (_rule is null && References.RuleAt(request, at) is { } rule)
        {
            _rule = rule;
            return 1;
        }

        if (at + 1 < request.Count && request.Is(at, "LIMIT"u8))
        {
            _limit = NotNegative(request, at + 1, "LIMIT");
            return 2;
        }

        var isLength = request.Is(at, "MAXLEN"u8);
        if (at + 1 == request.Count || !(isLength || request.Is(at, "MINID"u8)))
        {
            return 0;
        }

        if (Trims)
        {
            throw new CommandException("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
        }

        var words = at + 2 < request.Count && request.Word(at + 1) is [(byte)'~' or (byte)'='] ? 3 : 2;
        _isApproximate = words == 3 && request.Is(at + 1, "~"u8);
        _lengthMax = isLength ? NotNegative(request, at + words - 1, "MAXLEN") : null;
        _idMin = isLength ? null : StreamId.Parse(request.Word(at + words - 1));
        return words;
    }

    private static long NotNegative(Words request, int index, string option) =>
        request.Integer(index) is >= 0 and var number ? number : throw new CommandException($"ERR The {option} argument must be >= 0.");
}
