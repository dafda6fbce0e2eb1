using Toystore.Core;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>
/// Commands for sorted sets. A member is the name of an element, and its score the value, so members merge as those of a set do, and of
/// two scores the last write wins.
/// </summary>
internal static class SortedSetCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Merges("zadd", -4, Add) with
            {
                Events = EventRule.AddsScores,
                MayGrow = true,
                IsAtomic = static request => ScoreRules.Read(request).Rules.DependsOnOldScore,
            },
            Merges("zrem", -3, static (keys, request) => SetCommands.Remove(Find(keys, request), request)),
            Atomic("zincrby", 4, Add).Announces("zincr").Grows(),
            Atomic("zpopmin", -2, static (keys, request) => Pop(keys, request, isLow: true)),
            Atomic("zpopmax", -2, static (keys, request) => Pop(keys, request, isLow: false)),
            Popping.Blocking("bzpopmin", KeyType.SortedSet, static set => NamesAndScores(set.Pop(isLow: true, 1))).Announces("zpopmin"),
            Popping.Blocking("bzpopmax", KeyType.SortedSet, static set => NamesAndScores(set.Pop(isLow: false, 1))).Announces("zpopmax"),
            .. Popping.OfMany("zmpop", KeyType.SortedSet, ("MIN", "MAX"), ("zpopmin", "zpopmax"), PopMany),
            Reads("zcard", 2, static (keys, request) => Reply.Of(Find(keys, request)?.Count ?? 0)),
            Reads("zscore", 3, static (keys, request) => ScoreOf(Find(keys, request), request.Word(2))),
            Reads("zmscore", -3, ScoreOfEach),
            Reads("zrank", -3, static (keys, request) => Rank(keys, request, isReversed: false)),
            Reads("zrevrank", -3, static (keys, request) => Rank(keys, request, isReversed: true)),
            Reads("zrandmember", -2, static (keys, request) => ElementChoice.Pick(keys, request, KeyType.SortedSet, NamesAndScores)),
            Reads("zscan", -3, static (keys, request) => ElementChoice.Scan(keys, request, KeyType.SortedSet, Scanned))
                .Costs(CommandCosts.OnePage),
            .. SortedSetRangeCommands.All,
            .. SortedSetAlgebra.All,
        ];

    /// <summary>Returns the sorted set of a request's first argument; null if the key does not exist.</summary>
    public static Collection? Find(Keyspace keys, Words request) => keys.Find(request.Key(1), KeyType.SortedSet);

    /// <summary>Returns members as a reply, with or without their scores.</summary>
    public static Reply Members(IEnumerable<Element> members, bool withScores) =>
        withScores ? new Reply.Pairs([.. NamesAndScores(members)]) : Reply.Of(SetCommands.Names(members));

    /// <summary>Replaces whatever a key holds by a sorted set of these members, and returns their number.</summary>
    public static Reply Store(Keyspace keys, Key key, List<Element> members)
    {
        if (members.Count == 0)
        {
            keys.Delete(key);
            return Reply.Zero;
        }

        var target = keys.Create(key, KeyType.SortedSet);
        members.ForEach(member => ScoreRules.Put(target, member.Name.Span, member.Score));
        return Reply.Of(members.Count);
    }

    private static IEnumerable<Reply> NamesAndScores(IEnumerable<Element> members) =>
        members.SelectMany(static member => (Reply[])[new Reply.Bulk(member.Name), new Reply.Double(member.Score)]);

    // Redis returns a small sorted set in its order, and the scores as strings also in RESP3.
    private static IEnumerable<Reply> Scanned(IEnumerable<Element> members) =>
        members
            .Order(Element.ByScore)
            .SelectMany(static member => (Reply[])[new Reply.Bulk(member.Name), Reply.Of(Doubles.Shortest(member.Score))]);

    private static Reply Add(Keyspace keys, Words request)
    {
        var (rules, first) = ScoreRules.Read(request);
        if (request.Is(0, "ZINCRBY"u8))
        {
            rules = rules with { Increments = true };
        }

        var (count, odd) = Math.DivRem(request.Count - first, 2);
        if (count == 0 || odd != 0)
        {
            return Errors.Syntax;
        }

        if (rules.ProblemWith(count) is { } problem)
        {
            return new Reply.Error(problem);
        }

        var members = new (ReadOnlyMemory<byte> Name, double Score)[count];
        for (var at = 0; at < count; at++)
        {
            members[at] = (request[first + (2 * at) + 1], request.Double(first + (2 * at)));
        }

        return rules.Apply(keys, request.Key(1), members);
    }

    private static Reply ScoreOf(Collection? set, ReadOnlySpan<byte> name) =>
        set?.Find(name) is { } member ? new Reply.Double(member.Score) : Reply.Null.Instance;

    private static Reply ScoreOfEach(Keyspace keys, Words request)
    {
        var set = Find(keys, request);
        return Reply.Of(Enumerable.Range(2, request.Count - 2).Select(index => ScoreOf(set, request.Word(index))));
    }

    private static Reply Rank(Keyspace keys, Words request, bool isReversed)
    {
        var hasScore = request.Count > 3;
        if (hasScore && (request.Count > 4 || !request.Is(3, "WITHSCORE"u8)))
        {
            return request.Count > 4 ? Errors.Arity(request.Text(0)) : Errors.Syntax;
        }

        if (Find(keys, request) is not { } set || set.Find(request.Word(2)) is not { } member)
        {
            return hasScore ? Reply.NullArray.Instance : Reply.Null.Instance;
        }

        var rank = Reply.Of(isReversed ? set.Count - 1 - set.ByScore.RankOf(member) : set.ByScore.RankOf(member));
        return hasScore ? Reply.Of([rank, new Reply.Double(member.Score)]) : rank;
    }

    private static Reply Pop(Keyspace keys, Words request, bool isLow)
    {
        if (request.Count > 3)
        {
            return Errors.Syntax;
        }

        var count = request.Count == 3 ? request.AtLeast(2, 0, Errors.NotPositive) : 1;
        var taken = Find(keys, request)?.Pop(isLow, count) ?? [];
        return request.Count == 3 ? Members(taken, withScores: true) : Reply.Of(NamesAndScores(taken));
    }

    private static Reply PopMany(Collection set, bool isLow, long count) =>
        Reply.Of(set.Pop(isLow, count).Select(static member => Reply.Of(NamesAndScores([member]))));
}
