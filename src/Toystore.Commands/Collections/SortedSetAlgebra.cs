using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for unions, intersections and differences of sorted sets. The members of a set count with a score of 1.</summary>
internal static class SortedSetAlgebra
{
    private delegate IEnumerable<Element> Combination(Query query);

    [Flags]
    private enum Options
    {
        None = 0,
        Weights = 1,
        WithScores = 2,
        Limit = 4,
    }

    public static IEnumerable<StoreCommand> All =>
        [
            .. Combining("zunion", Union, Options.Weights),
            .. Combining("zinter", Intersection, Options.Weights),
            .. Combining("zdiff", Difference, Options.None),
            Reading("zintercard", CountCommon),
        ];

    private static StoreCommand Reading(string name, Func<Keyspace, Words, Reply> run) =>
        Reads(name, -3, run).Scans().FindsKeys(static request => request.CountedKeys(1));

    private static IEnumerable<StoreCommand> Combining(string name, Combination combine, Options options)
    {
        return
        [
            Reading(name, Return),
            Merges($"{name}store", -4, Store) with
            {
                Cost = CommandCosts.WholeKeys,
                MayGrow = true,
                FindKeys = static request => request.CountedKeys(2).Prepend(1),
            },
        ];

        Reply Return(Keyspace keys, Words request)
        {
            var query = Read(keys, request, counted: 1, options | Options.WithScores);
            return SortedSetCommands.Members(combine(query).Order(Element.ByScore), query.WithScores);
        }

        Reply Store(Keyspace keys, Words request) =>
            SortedSetCommands.Store(keys, request.Key(1), [.. combine(Read(keys, request, counted: 2, options))]);
    }

    private static Reply CountCommon(Keyspace keys, Words request)
    {
        var query = Read(keys, request, counted: 1, Options.Limit);
        return Reply.Of(
            Common(keys, query.SmallestFirst()).Take(query.Limit is > 0 and < int.MaxValue ? (int)query.Limit : int.MaxValue).Count()
        );
    }

    private static Query Read(Keyspace keys, Words request, int counted, Options options)
    {
        var query = new Query(keys, ReadInputs(keys, request, counted), Sum);
        for (var index = counted + query.Inputs.Length + 1; index < request.Count; index++)
        {
            var following = request.Count - index - 1;
            query = request.Text(index).ToUpperInvariant() switch
            {
                "WEIGHTS" when options.HasFlag(Options.Weights) && following >= query.Inputs.Length => query with
                {
                    Inputs = Array.ConvertAll(query.Inputs, input => input with { Weight = WeightAt(request, ++index) }),
                },
                "AGGREGATE" when options.HasFlag(Options.Weights) && following > 0 => query with
                {
                    Aggregate = AggregateAt(request, ++index),
                },
                "WITHSCORES" when options.HasFlag(Options.WithScores) => query with { WithScores = true },
                "LIMIT" when options.HasFlag(Options.Limit) && following > 0 => query with
                {
                    Limit = request.AtLeast(++index, 0, new Reply.Error("ERR LIMIT can't be negative")),
                },
                _ => throw new CommandException(Errors.Syntax),
            };
        }

        return query;
    }

    private static Input[] ReadInputs(Keyspace keys, Words request, int counted)
    {
        if (request.Integer(counted) < 1)
        {
            throw new CommandException($"ERR at least 1 input key is needed for '{request.Text(0).ToLowerInvariant()}' command");
        }

        Input[] inputs =
        [
            .. request
                .CountedKeys(counted)
                .Select(request.Key)
                .Select(key => new Input(keys.Find(key, keys.TypeOf(key) == KeyType.Set ? KeyType.Set : KeyType.SortedSet), Weight: 1)),
        ];
        return inputs.Length > 0 ? inputs : throw new CommandException(Errors.Syntax);
    }

    private static double WeightAt(Words request, int index) => request.Double(index, new Reply.Error("ERR weight value is not a float"));

    // An infinite score with a weight of 0 is not a number; no comparison holds for it, so MIN and MAX pass it over.
    private static Func<double, double, double> AggregateAt(Words request, int index) =>
        request.Text(index).ToUpperInvariant() switch
        {
            "SUM" => Sum,
            "MIN" => static (least, score) => score < least ? score : least,
            "MAX" => static (most, score) => score > most ? score : most,
            _ => throw new CommandException(Errors.Syntax),
        };

    private static double Sum(double sum, double score) => OrZero(sum + score);

    private static double OrZero(double score) => double.IsNaN(score) ? 0 : score;

    private static IEnumerable<Element> Union(Query query)
    {
        var scores = new Dictionary<Element, double>(Collection.NameComparer.Instance);
        foreach (var input in query.SmallestFirst())
        {
            foreach (var member in query.Keys.Spending(input.Members, looksEach: 1))
            {
                var score = OrZero(input.ScoreOf(member));
                scores[member] = scores.TryGetValue(member, out var before) ? query.Aggregate(before, score) : score;
            }
        }

        return scores.Select(static pair => Scored(pair.Key, pair.Value));
    }

    private static IEnumerable<Element> Intersection(Query query)
    {
        var inputs = query.SmallestFirst();
        foreach (var member in Common(query.Keys, inputs))
        {
            var scores = inputs.Skip(1).Select(input => input.ScoreOf(input.Find(member)!));
            yield return Scored(member, scores.Aggregate(OrZero(inputs[0].ScoreOf(member)), query.Aggregate));
        }
    }

    private static IEnumerable<Element> Common(Keyspace keys, List<Input> inputs) =>
        keys.Spending(inputs[0].Members, looksEach: inputs.Count)
            .Where(member => inputs.TrueForAll(input => input.Find(member) is not null));

    private static IEnumerable<Element> Difference(Query query) =>
        query
            .Keys.Spending(query.Inputs[0].Members, looksEach: query.Inputs.Length)
            .Where(member => query.Inputs.Skip(1).All(input => input.Find(member) is null))
            .Select(member => Scored(member, query.Inputs[0].ScoreOf(member)));

    private static Element Scored(Element member, double score) => Element.Of(member.Name.Span, Element.ValueOf(score));

    /// <summary>A set or a sorted set, null for a key that does not exist, and the factor of its scores.</summary>
    private sealed record Input(Collection? Set, double Weight)
    {
        public IReadOnlyCollection<Element> Members => Set?.All ?? [];

        public Element? Find(Element namesake) => Set?.Find(namesake.Name.Span);

        public double ScoreOf(Element member) => Weight * (Set!.Type == KeyType.Set ? 1 : member.Score);
    }

    /// <summary>The inputs and the options of a request.</summary>
    private sealed record Query(
        Keyspace Keys,
        Input[] Inputs,
        Func<double, double, double> Aggregate,
        bool WithScores = false,
        long Limit = 0
    )
    {
        // Sums are rounded after each addend, so they are those of Redis only if the addends come in its order.
        public List<Input> SmallestFirst() => [.. Inputs.OrderBy(static input => input.Members.Count)];
    }
}
