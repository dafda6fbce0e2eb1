namespace Toystore.Commands;

/// <summary>Chooses some elements of a hash, a set or a sorted set: the next ones of a scan, or random ones.</summary>
internal static class ElementChoice
{
    private const int CountUsual = 10;
    private const int WholeMax = 128; // elements that a scan returns at once, whatever its count
    private const int DrawsMax = 1 << 24;

    /// <summary>
    /// Runs <c>HSCAN</c>, <c>SSCAN</c> or <c>ZSCAN</c>. The cursor is a hash of the next name, so it is good at any node and any time, and
    /// what is there throughout a scan is returned once. <paramref name="show"/>: the replies that stand for some elements.
    /// </summary>
    public static Reply Scan(Keyspace keys, Words request, KeyType type, Func<IEnumerable<Element>, IEnumerable<Reply>> show)
    {
        var cursor = ScanCursor.Parse(request.Word(2));
        if (keys.Find(request.Key(1), type) is not { } collection)
        {
            return default(ScanCursor).ReplyWith(Reply.Array.Empty);
        }

        var (pattern, count, omitsValues) = ReadOptions(request, type);
        var (page, next) =
            cursor == default && collection.Count <= WholeMax ? (collection.All, default) : Page(collection.ByCursor, cursor, count);
        var matcher = new NameMatcher();
        var matching = keys.Spending(page, looksEach: 1)
            .Where(element => pattern is not { } glob || matcher.Matches(glob.Span, element.Name.Span));
        return next.ReplyWith(Reply.Of(omitsValues ? SetCommands.Names(matching) : show(matching)));
    }

    /// <summary>Runs <c>HRANDFIELD</c> or <c>ZRANDMEMBER</c>. <paramref name="show"/>: the names with their values or scores.</summary>
    public static Reply Pick(Keyspace keys, Words request, KeyType type, Func<IEnumerable<Element>, IEnumerable<Reply>> show)
    {
        if (request.Count == 2)
        {
            return Reply.OrNull(Draw(keys, keys.Find(request.Key(1), type), 1).FirstOrDefault()?.Name);
        }

        var count = DrawsOf(request);
        var inPairs = request.Count == 4;
        if (request.Count > 4 || (inPairs && !request.Is(3, type == KeyType.Hash ? "WITHVALUES"u8 : "WITHSCORES"u8)))
        {
            return Errors.Syntax;
        }

        var drawn = Draw(keys, keys.Find(request.Key(1), type), count, itemsEach: inPairs ? 2 : 1);
        return inPairs ? new Reply.Pairs([.. show(drawn)]) : Reply.Of(SetCommands.Names(drawn));
    }

    /// <summary>Returns the count of a command that draws elements.</summary>
    /// <exception cref="CommandException">It is no number, or asks for more than a reply can have.</exception>
    public static long DrawsOf(Words request) =>
        request.Integer(2) is >= -DrawsMax and var count ? count : throw new CommandException("ERR value is out of range");

    /// <summary>
    /// Draws so many different elements, or all; for a negative count that many, of which some may be the same.
    /// <paramref name="itemsEach"/>: the number of items that the reply has for each.
    /// </summary>
    /// <exception cref="CommandException">The reply would be too large, or the time is up.</exception>
    public static List<Element> Draw(Keyspace keys, Collection? collection, long count, int itemsEach = 1)
    {
        if (collection is null || count >= collection.Count)
        {
            return [.. collection?.All ?? []];
        }

        keys.ReplyLimit.Reserve(Math.Max(0, -count) * itemsEach);
        var order = collection.ByCursor;
        var drawn = new List<Element>();
        var moved = new Dictionary<int, int>(); // a shuffle of the ranks, of which only the changed places are kept
        for (var at = 0; at < Math.Abs(count); at++)
        {
            keys.Spend();
            var place = count < 0 ? keys.Draws.Below(order.Count) : at + keys.Draws.Below(order.Count - at);
            drawn.Add(order[moved.GetValueOrDefault(place, place)]);
            if (count > 0)
            {
                moved[place] = moved.GetValueOrDefault(at, at);
            }
        }

        return drawn;
    }

    private static (ReadOnlyMemory<byte>? Pattern, long Count, bool OmitsValues) ReadOptions(Words request, KeyType type)
    {
        ReadOnlyMemory<byte>? pattern = null;
        var count = (long)CountUsual;
        var omitsValues = false;
        for (var index = 3; index < request.Count; index += 2)
        {
            if (request.Is(index, "NOVALUES"u8))
            {
                omitsValues = type == KeyType.Hash ? true : throw new CommandException("ERR NOVALUES option can only be used in HSCAN");
                index--; // it has no argument
            }
            else if (index + 1 < request.Count && request.Is(index, "MATCH"u8))
            {
                pattern = request[index + 1];
            }
            else if (index + 1 < request.Count && request.Is(index, "COUNT"u8))
            {
                count = request.Integer(index + 1);
                if (count < 1)
                {
                    throw new CommandException(Errors.Syntax);
                }
            }
            else
            {
                throw new CommandException(Errors.Syntax);
            }
        }

        return (pattern, count, omitsValues);
    }

    // Elements with the same cursor stay on one page.
    private static (IEnumerable<Element> Page, ScanCursor Next) Page(ElementOrder order, ScanCursor cursor, long count)
    {
        var first = order.CountWhile(element => element.Cursor < cursor.Position);
        var end = first + (int)Math.Min(count, order.Count - first);
        while (end < order.Count && ScanCursor.Of(order[end]) == ScanCursor.Of(order[end - 1]))
        {
            end++;
        }

        return (order.Range(first, end), end < order.Count ? ScanCursor.Of(order[end]) : default);
    }
}
