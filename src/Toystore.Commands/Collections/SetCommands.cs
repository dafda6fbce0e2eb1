using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for sets. A member is the name of an element without a value.</summary>
internal static class SetCommands
{
    private const int SortedMax = 512;

    private delegate IEnumerable<Element> Combination(Keyspace keys, List<Collection?> sets);

    public static IEnumerable<StoreCommand> All =>
        [
            Merges("sadd", -3, Add).Announces(EventRule.AddsMembers("sadd")).Grows(),
            Merges("srem", -3, static (keys, request) => Remove(Find(keys, request), request)),
            Atomic("spop", -2, Pop),
            Atomic("smove", 4, Move) with
            {
                Events = EventRule.SetMove,
                KeyLast = 2,
                IsAtomicAcrossSlots = true,
            },
            Reads("sismember", 3, static (keys, request) => Reply.Of(Find(keys, request)?.Find(request.Word(2)) is not null)),
            Reads("smismember", -3, HasEach),
            Reads("scard", 2, static (keys, request) => Reply.Of(Find(keys, request)?.Count ?? 0)),
            Reads("smembers", 2, static (keys, request) => Members(Find(keys, request)?.All ?? [])),
            Reads("srandmember", -2, Draw),
            Reads("sscan", -3, static (keys, request) => ElementChoice.Scan(keys, request, KeyType.Set, Names)).Costs(CommandCosts.OnePage),
            Reads("sintercard", -3, CountCommon).Scans().FindsKeys(static request => request.CountedKeys(1)),
            .. Combining("sunion", Union),
            .. Combining("sinter", Intersection),
            .. Combining("sdiff", Difference),
        ];

    /// <summary>Returns the names of elements.</summary>
    public static IEnumerable<Reply> Names(IEnumerable<Element>? elements) =>
        (elements ?? []).Select(static element => (Reply)new Reply.Bulk(element.Name));

    /// <summary>Removes the elements that a request names after its key, and returns how many there were.</summary>
    public static Reply Remove(Collection? collection, Words request) =>
        Reply.Of(Enumerable.Range(2, request.Count - 2).Count(index => collection?.Remove(request.Word(index)) == true));

    private static Collection? Find(Keyspace keys, Words request) => keys.Find(request.Key(1), KeyType.Set);

    // Redis returns a small set of numbers in ascending order, and people have come to expect that.
    private static Reply.Set Members(IReadOnlyCollection<Element> members) =>
        new([
            .. Names(
                members.Count <= SortedMax && members.All(static member => Arguments.TryInteger(member.Name.Span, out _))
                    ? members.OrderBy(static member => long.Parse(member.Name.Span, provider: null))
                    : members
            ),
        ]);

    private static Reply Add(Keyspace keys, Words request)
    {
        var set = keys.FindOrCreate(request.Key(1), KeyType.Set);
        var added = 0;
        if (keys.IsWatched(request.Key(1)) && keys.MaySkipWrite(request.Key(1), MembersOf(set, request)))
        {
            return Reply.Zero;
        }

        for (var index = 2; index < request.Count; index++)
        {
            added += set.Put(request.Word(index)) ? 1 : 0;
        }

        return Reply.Of(added);
    }

    private static List<Element?> MembersOf(Collection set, Words request) =>
        [.. Enumerable.Range(2, request.Count - 2).Select(index => set.Find(request.Word(index)))];

    private static Reply HasEach(Keyspace keys, Words request)
    {
        var set = Find(keys, request);
        return Reply.Of(Enumerable.Range(2, request.Count - 2).Select(index => Reply.Of(set?.Find(request.Word(index)) is not null)));
    }

    private static Reply Pop(Keyspace keys, Words request)
    {
        if (request.Count > 3)
        {
            return Errors.Syntax;
        }

        var count = request.Count == 3 ? request.AtLeast(2, 0, Errors.NotPositive) : 1;
        var set = Find(keys, request);
        var drawn = ElementChoice.Draw(keys, set, count);
        drawn.ForEach(member => set!.Remove(member.Name.Span));
        return request.Count == 3 ? new Reply.Set([.. Names(drawn)]) : Reply.OrNull(drawn.FirstOrDefault()?.Name);
    }

    private static Reply Draw(Keyspace keys, Words request)
    {
        if (request.Count > 3)
        {
            return Errors.Syntax;
        }

        var count = request.Count == 3 ? ElementChoice.DrawsOf(request) : 1;
        var drawn = ElementChoice.Draw(keys, Find(keys, request), count);
        return request.Count == 3 ? Reply.Of(Names(drawn)) : Reply.OrNull(drawn.FirstOrDefault()?.Name);
    }

    private static Reply Move(Keyspace keys, Words request)
    {
        if (Find(keys, request) is not { } source)
        {
            return Reply.Zero;
        }

        var target = keys.Find(request.Key(2), KeyType.Set);
        var isThere = source.Find(request.Word(3)) is not null;
        if (isThere && target != source)
        {
            source.Remove(request.Word(3));
            if (!keys.MaySkipWrite(request.Key(2), [target?.Find(request.Word(3))]))
            {
                keys.FindOrCreate(request.Key(2), KeyType.Set).Put(request.Word(3));
            }
        }

        return Reply.Of(isThere);
    }

    private static IEnumerable<StoreCommand> Combining(string name, Combination combine) =>
        [
            Reads(name, -2, (keys, request) => Members([.. combine(keys, Sets(keys, request, 1, request.Count))])).Scans().KeysUpTo(-1),
            Merges($"{name}store", -3, (keys, request) => Store(keys, request, [.. combine(keys, Sets(keys, request, 2, request.Count))]))
                .Scans()
                .Grows()
                .KeysUpTo(-1),
        ];

    private static List<Collection?> Sets(Keyspace keys, Words request, int first, int end) =>
        [.. Enumerable.Range(first, end - first).Select(index => keys.Find(request.Key(index), KeyType.Set))];

    private static IEnumerable<Element> Union(Keyspace keys, List<Collection?> sets) =>
        sets.SelectMany(set => keys.Spending(set?.All ?? [], looksEach: 1)).Distinct(Collection.NameComparer.Instance);

    private static IEnumerable<Element> Intersection(Keyspace keys, List<Collection?> sets) =>
        keys.Spending(sets.MinBy(static set => set?.Count ?? 0)?.All ?? [], looksEach: sets.Count)
            .Where(member => sets.TrueForAll(set => set!.Find(member.Name.Span) is not null));

    private static IEnumerable<Element> Difference(Keyspace keys, List<Collection?> sets) =>
        keys.Spending(sets[0]?.All ?? [], looksEach: sets.Count)
            .Where(member => sets.Skip(1).All(set => set?.Find(member.Name.Span) is null));

    private static Reply Store(Keyspace keys, Words request, List<Element> members)
    {
        if (members.Count == 0 && keys.TypeOf(request.Key(1)) == KeyType.None && keys.MaySkipWrite(request.Key(1)))
        {
            return Reply.Zero;
        }

        var target = keys.Create(request.Key(1), KeyType.Set);
        members.ForEach(member => target.Put(member.Name.Span));
        return Reply.Of(members.Count);
    }

    private static Reply CountCommon(Keyspace keys, Words request)
    {
        var count = request.AtLeast(1, 1, new Reply.Error("ERR numkeys should be greater than 0"));
        if (count > request.Count - 2)
        {
            return new Reply.Error("ERR Number of keys can't be greater than number of args");
        }

        var end = 2 + (int)count;
        var limit = 0L;
        for (var index = end; index < request.Count; index += 2)
        {
            limit =
                request.Is(index, "LIMIT"u8) && index + 1 < request.Count
                    ? request.AtLeast(index + 1, 0, new Reply.Error("ERR LIMIT can't be negative"))
                    : throw new CommandException(Errors.Syntax);
        }

        return Reply.Of(
            Intersection(keys, Sets(keys, request, 2, end)).Take(limit is > 0 and < int.MaxValue ? (int)limit : int.MaxValue).Count()
        );
    }
}
