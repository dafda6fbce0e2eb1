using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for lists. An item is the value of an element whose name is its position (<see cref="ListPosition"/>).</summary>
internal static class ListCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Merges("lpush", -3, static (keys, request) => Push(keys, request, isLeft: true)).Grows(),
            Merges("rpush", -3, static (keys, request) => Push(keys, request, isLeft: false)).Grows(),
            Merges("lpushx", -3, static (keys, request) => Find(keys, request) is null ? Reply.Zero : Push(keys, request, isLeft: true))
                .Announces("lpush")
                .Grows(),
            Merges("rpushx", -3, static (keys, request) => Find(keys, request) is null ? Reply.Zero : Push(keys, request, isLeft: false))
                .Announces("rpush")
                .Grows(),
            Merges("lset", 4, Set).Grows(),
            Merges("linsert", 5, Insert).Scans().Grows(),
            Merges("lrem", 4, Remove).Scans(),
            Merges("ltrim", 4, Trim),
            Atomic("lpop", -2, static (keys, request) => Pop(keys, request, isLeft: true)),
            Atomic("rpop", -2, static (keys, request) => Pop(keys, request, isLeft: false)),
            Popping.Blocking("blpop", KeyType.List, static list => [new Reply.Bulk(list.Pop(isLow: true, 1)[0].Value)]).Announces("lpop"),
            Popping.Blocking("brpop", KeyType.List, static list => [new Reply.Bulk(list.Pop(isLow: false, 1)[0].Value)]).Announces("rpop"),
            .. Popping.OfMany("lmpop", KeyType.List, ("LEFT", "RIGHT"), ("lpop", "rpop"), static (list, isLeft, count) =>
                Values(list.Pop(isLeft, count))
            ),
            Moving("rpoplpush", 3, static _ => (false, true), waits: false),
            Moving("brpoplpush", 4, static _ => (false, true), waits: true),
            Moving("lmove", 5, EndsOf, waits: false),
            Moving("blmove", 6, EndsOf, waits: true),
            Reads("llen", 2, static (keys, request) => Reply.Of(Find(keys, request)?.Count ?? 0)),
            Reads("lindex", 3, static (keys, request) =>
                Reply.OrNull(Find(keys, request) is { } list ? At(list, request.Integer(2))?.Value : null)
            ),
            Reads("lrange", 4, Range),
            Reads("lpos", -3, Positions).Scans(),
        ];

    /// <summary>Returns the values of elements.</summary>
    public static Reply Values(IEnumerable<Element> elements) =>
        Reply.Of(elements.Select(static element => (Reply)new Reply.Bulk(element.Value)));

    /// <summary>Adds an item at an end of a list.</summary>
    public static void Push(Keyspace keys, Collection list, ReadOnlySpan<byte> item, bool isLeft) =>
        list.Put(ListPosition.AtEnd(keys, list, isLeft), item);

    private static Collection? Find(Keyspace keys, Words request) => keys.Find(request.Key(1), KeyType.List);

    private static Element? At(Collection list, long index) =>
        (index < 0 ? index + list.Count : index) is >= 0 and var rank && rank < list.Count ? list.ByName[(int)rank] : null;

    // Returns the ranks of the items with a value, from one end on, among so many items.
    private static IEnumerable<int> Matches(Collection list, ReadOnlyMemory<byte> value, bool fromLeft, long among = long.MaxValue) =>
        Enumerable
            .Range(0, (int)Math.Min(list.Count, among))
            .Select(step => fromLeft ? step : list.Count - 1 - step)
            .Where(rank => list.ByName[rank].Value.Span.SequenceEqual(value.Span));

    private static Reply Push(Keyspace keys, Words request, bool isLeft)
    {
        var list = keys.FindOrCreate(request.Key(1), KeyType.List);
        for (var index = 2; index < request.Count; index++)
        {
            Push(keys, list, request.Word(index), isLeft);
        }

        return Reply.Of(list.Count);
    }

    private static Reply Pop(Keyspace keys, Words request, bool isLeft)
    {
        if (request.Count > 3)
        {
            return Errors.Arity(request.Text(0));
        }

        var count = request.Count == 3 ? request.AtLeast(2, 0, Errors.NotPositive) : 1;
        var taken = Find(keys, request) is { } list ? list.Pop(isLeft, count) : null;
        return request.Count == 2 ? Reply.OrNull(taken?[0].Value)
            : taken is null ? Reply.NullArray.Instance
            : Values(taken);
    }

    private static Reply Set(Keyspace keys, Words request)
    {
        var list = Find(keys, request) ?? throw new CommandException(Errors.NoSuchKey);
        list.Put((At(list, request.Integer(2)) ?? throw new CommandException("ERR index out of range")).Name.Span, request.Word(3));
        return Reply.Ok;
    }

    private static Reply Insert(Keyspace keys, Words request)
    {
        var isAfter = request.Is(2, "AFTER"u8);
        if (!isAfter && !request.Is(2, "BEFORE"u8))
        {
            return Errors.Syntax;
        }

        if (Find(keys, request) is not { } list)
        {
            return Reply.Zero;
        }

        if (Matches(list, request[3], fromLeft: true).FirstOrDefault(-1) is not (>= 0 and var pivot))
        {
            return Reply.Of(-1);
        }

        var rank = pivot + (isAfter ? 1 : 0);
        var position =
            rank == 0 || rank == list.Count
                ? ListPosition.AtEnd(keys, list, isLeft: rank == 0)
                : ListPosition.Between(keys, list.ByName[rank - 1].Name.Span, list.ByName[rank].Name.Span);
        list.Put(position, request.Word(4));
        if (position.Length > ListPosition.BytesMax)
        {
            ListPosition.Spread(keys, list, rank);
        }

        return Reply.Of(list.Count);
    }

    private static Reply Remove(Keyspace keys, Words request)
    {
        var count = request.Integer(2);
        if (Find(keys, request) is not { } list)
        {
            return Reply.Zero;
        }

        var most = count == 0 ? int.MaxValue : (int)Math.Abs(Math.Clamp(count, -int.MaxValue, int.MaxValue));
        var found = Matches(list, request[3], fromLeft: count >= 0).Take(most).Select(rank => list.ByName[rank]).ToList();
        found.ForEach(item => list.Remove(item.Name.Span));
        return Reply.Of(found.Count);
    }

    private static Reply Trim(Keyspace keys, Words request)
    {
        var start = request.Integer(2);
        var stop = request.Integer(3);
        if (Find(keys, request) is { } list)
        {
            var (first, end) = list.ByName.Between(start, stop);
            list.Pop(isLow: false, list.Count - end);
            list.Pop(isLow: true, first);
        }

        return Reply.Ok;
    }

    private static Reply Range(Keyspace keys, Words request)
    {
        var start = request.Integer(2);
        var stop = request.Integer(3);
        if (Find(keys, request) is not { } list)
        {
            return Reply.Array.Empty;
        }

        var (first, end) = list.ByName.Between(start, stop);
        return Values(list.ByName.Range(first, end));
    }

    private static Reply Positions(Keyspace keys, Words request)
    {
        var rank = 1L;
        long? count = null;
        var among = 0L;
        for (var index = 3; index < request.Count; index += 2)
        {
            switch (index + 1 < request.Count ? request.Text(index).ToUpperInvariant() : "")
            {
                case "RANK" when (rank = request.Integer(index + 1)) == 0:
                    return new Reply.Error(
                        "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list"
                    );
                case "RANK":
                    break;
                case "COUNT":
                    count = request.AtLeast(index + 1, 0, new Reply.Error("ERR COUNT can't be negative"));
                    break;
                case "MAXLEN":
                    among = request.AtLeast(index + 1, 0, new Reply.Error("ERR MAXLEN can't be negative"));
                    break;
                default:
                    return Errors.Syntax;
            }
        }

        var found = (Find(keys, request) is { } list ? Matches(list, request[2], rank > 0, among == 0 ? long.MaxValue : among) : [])
            .Skip((int)Math.Abs(Math.Clamp(rank, -int.MaxValue, int.MaxValue)) - 1)
            .Select(static at => Reply.Of(at));
        return count is null
            ? found.FirstOrDefault(Reply.Null.Instance)
            : Reply.Of(count is 0 or > int.MaxValue ? found : found.Take((int)count));
    }

    private static (bool FromLeft, bool ToLeft) EndsOf(Words request) => (IsLeft(request, 3), IsLeft(request, 4));

    private static bool IsLeft(Words request, int index) =>
        request.Is(index, "LEFT"u8) || (request.Is(index, "RIGHT"u8) ? false : throw new CommandException(Errors.Syntax));

    private static StoreCommand Moving(string name, int arity, Func<Words, (bool FromLeft, bool ToLeft)> endsOf, bool waits) =>
        Atomic(name, arity, (keys, request) =>
        {
            var ends = endsOf(request);
            if (waits)
            {
                request.Timeout(arity - 1);
            }

            return Move(keys, request, ends);
        }) with
        {
            Events = EventRule.ListMove(endsOf),
            MayGrow = true,
            KeyLast = 2,
            WaitsFor = waits ? request => (endsOf(request), Timeout: request.Timeout(arity - 1)).Timeout : null, // the ends are checked first
            FindAwaited = static _ => new Awaited([1]),
            IsAtomicAcrossSlots = true,
        };

    private static Reply Move(Keyspace keys, Words request, (bool FromLeft, bool ToLeft) ends)
    {
        if (Find(keys, request) is not { } source)
        {
            return Reply.Null.Instance;
        }

        var target = keys.FindOrCreate(request.Key(2), KeyType.List);
        var item = source.Pop(ends.FromLeft, 1)[0].Value;
        Push(keys, target, item.Span, ends.ToLeft);
        return new Reply.Bulk(item);
    }
}
