using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands that return, store, count or remove a <see cref="MemberRange"/> of a sorted set.</summary>
internal static class SortedSetRangeCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Returning("zrange", kind: null, isReversed: false),
            Returning("zrevrange", RangeKind.Ranks, isReversed: true),
            Returning("zrangebyscore", RangeKind.Scores, isReversed: false),
            Returning("zrevrangebyscore", RangeKind.Scores, isReversed: true),
            Returning("zrangebylex", RangeKind.Names, isReversed: false),
            Returning("zrevrangebylex", RangeKind.Names, isReversed: true),
            Merges("zrangestore", -5, Store).Grows().KeysUpTo(2),
            Reads("zcount", 4, static (keys, request) => Count(keys, request, RangeKind.Scores)),
            Reads("zlexcount", 4, static (keys, request) => Count(keys, request, RangeKind.Names)),
            Merges("zremrangebyrank", 4, static (keys, request) => Remove(keys, request, RangeKind.Ranks)),
            Merges("zremrangebyscore", 4, static (keys, request) => Remove(keys, request, RangeKind.Scores)),
            Merges("zremrangebylex", 4, static (keys, request) => Remove(keys, request, RangeKind.Names)),
        ];

    private static StoreCommand Returning(string name, RangeKind? kind, bool isReversed) => Reads(name, -4, (keys, request) =>
        {
            var query = Read(request, new Query(Source: 1, kind, isReversed));
            return SortedSetCommands.Members(Select(keys, request, query), query.WithScores);
        });

    private static Reply Store(Keyspace keys, Words request) =>
        SortedSetCommands.Store(
            keys,
            request.Key(1),
            Select(keys, request, Read(request, new Query(Source: 2, Kind: null, IsReversed: false)))
        );

    private static Reply Count(Keyspace keys, Words request, RangeKind kind)
    {
        var range = MemberRange.Read(kind, request, 2, 3);
        var (first, end) = SortedSetCommands.Find(keys, request) is { } set ? range.RanksIn(set.ByScore) : default;
        return Reply.Of(end - first);
    }

    private static Reply Remove(Keyspace keys, Words request, RangeKind kind)
    {
        var range = MemberRange.Read(kind, request, 2, 3);
        if (SortedSetCommands.Find(keys, request) is not { } set)
        {
            return Reply.Zero;
        }

        var (first, end) = range.RanksIn(set.ByScore);
        set.ByScore.Range(first, end).ForEach(member => set.Remove(member.Name.Span));
        return Reply.Of(end - first);
    }

    // Only a command whose name says nothing of the kind takes REV, BYSCORE and BYLEX, and each of them once.
    private static Query Read(Words request, Query query)
    {
        var isGeneral = query.Kind is null;
        for (var index = query.Source + 3; index < request.Count; index++)
        {
            query = request.Text(index).ToUpperInvariant() switch
            {
                "WITHSCORES" when query.Source == 1 => query with { WithScores = true },
                "LIMIT" when index + 2 < request.Count => query with
                {
                    Offset = request.Integer(++index),
                    Count = request.Integer(++index),
                },
                "REV" when isGeneral && !query.IsReversed => query with { IsReversed = true },
                "BYSCORE" when query.Kind is null => query with { Kind = RangeKind.Scores },
                "BYLEX" when query.Kind is null => query with { Kind = RangeKind.Names },
                _ => throw new CommandException(Errors.Syntax),
            };
        }

        return query switch
        {
            { Kind: null or RangeKind.Ranks, Count: not -1 } => throw new CommandException(
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX"
            ),
            { Kind: RangeKind.Names, WithScores: true } => throw new CommandException(
                "ERR syntax error, WITHSCORES not supported in combination with BYLEX"
            ),
            { Kind: null or RangeKind.Ranks } => query with { Kind = RangeKind.Ranks, Offset = 0 },
            _ => query,
        };
    }

    private static List<Element> Select(Keyspace keys, Words request, Query query)
    {
        // In reverse, scores and names are given from high to low, while ranks count from the high end.
        var kind = query.Kind!.Value;
        var at = query.Source;
        var range =
            query.IsReversed && kind != RangeKind.Ranks
                ? MemberRange.Read(kind, request, at + 2, at + 1)
                : MemberRange.Read(kind, request, at + 1, at + 2);
        if (keys.Find(request.Key(at), KeyType.SortedSet) is not { } set || query.Offset < 0)
        {
            return [];
        }

        var (first, end) = range.RanksIn(set.ByScore);
        var skipped = (int)Math.Min(query.Offset, end - first);
        var count = (int)Math.Min(query.Count < 0 ? long.MaxValue : query.Count, end - first - skipped);
        if (!query.IsReversed)
        {
            return set.ByScore.Range(first + skipped, first + skipped + count);
        }

        end = kind == RangeKind.Ranks ? set.Count - first : end - skipped;
        var members = set.ByScore.Range(end - count, end);
        members.Reverse();
        return members;
    }

    /// <summary>The options of a request for a range. <paramref name="Source"/>: the index of the key before the bounds.</summary>
    private readonly record struct Query(
        int Source,
        RangeKind? Kind,
        bool IsReversed,
        bool WithScores = false,
        long Offset = 0,
        long Count = -1
    );
}
