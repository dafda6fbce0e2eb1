using Keyspace = System.Collections.Immutable.ImmutableSortedDictionary<string, Toystore.Simulation.Linearizability.KeyState>;

namespace Toystore.Simulation.Linearizability;

/// <summary>The results of a search. Only the first is a pass.</summary>
internal enum Verdict
{
    Linearizable,
    NotLinearizable,
    OutOfBudget,
}

/// <summary>
/// Searches for an order in which one Redis server would have given the answers of a history (Wing and Gong 1993). It extends an order by
/// each call whose predecessors are placed, and never visits the same calls with the same state twice (Lowe 2017).
/// <para>
/// An unknown write may be placed at any later point, or left out, so each one multiplies the states. Orders with fewer of them are tried
/// first. An order that needs additional ones to reach the same state is dropped, since it has fewer choices left.
/// </para>
/// <para>
/// The check is exact but for expiries, where it errs towards passing: each key expires anywhere in its <see cref="ExpiryWindow"/>,
/// independently of the others.
/// </para>
/// </summary>
internal sealed class OrderSearch
{
    private const int CallsMax = 128; // a set of calls has a bit for each
    private const int ShownMax = 8;

    private readonly Call[] _calls;
    private readonly UInt128[] _predecessors;
    private readonly UInt128 _done;
    private readonly Dictionary<(UInt128 Done, string Keys), List<UInt128>> _visited = [];
    private readonly PriorityQueue<Order, (int Unknown, int Missing)> _open = new();

    private OrderSearch(Call[] calls, bool isBySlot)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(calls.Length, CallsMax);
        _calls = calls;
        _predecessors = new UInt128[calls.Length];
        foreach (var (earlier, call) in calls.Index().Where(static each => each.Item.Outcome == CallOutcome.Done))
        {
            _done |= Bit(earlier);
            for (var later = 0; later < calls.Length; later++)
            {
                // A connection's requests keep their order even if they were under way together.
                if (call.Answered < calls[later].Sent || (earlier < later && AreInOrder(call, calls[later], isBySlot)))
                {
                    _predecessors[later] |= Bit(earlier);
                }
            }
        }
    }

    /// <summary>Checks a history, and explains the result.</summary>
    /// <param name="history">Up to 128 calls on keys that were absent before. Those of a connection are in the order of sending.</param>
    /// <param name="budget">The number of orders that may be extended.</param>
    /// <param name="isBySlot">True under <c>order slot</c>, where a connection's calls keep their order only within a hash tag.</param>
    public static (Verdict Verdict, string Explanation) Check(IEnumerable<Call> history, int budget = 500_000, bool isBySlot = false)
    {
        var relevant = history.Where(static call =>
            call is { Outcome: CallOutcome.Done } or { Outcome: CallOutcome.Unknown, Request.Writes: true }
        );
        return new OrderSearch([.. relevant], isBySlot).Search(budget);
    }

    private static bool AreInOrder(Call one, Call other, bool isBySlot) =>
        one.Connection == other.Connection && (!isBySlot || TagsOf(one).Intersect(TagsOf(other)).Any());

    private static IEnumerable<string> TagsOf(Call call) => call.Request.Keys.Select(RequestGenerator.TagOf);

    private static UInt128 Bit(int call) => UInt128.One << call;

    private static string Describe(Keyspace keys) => string.Join(", ", keys.Select(static key => $"{key.Key} = {key.Value}"));

    private (Verdict, string) Search(int budget)
    {
        var longest = new Order(Placed: 0, RedisModel.Empty, Last: null, Before: null);
        Visit(longest);
        for (var steps = 0; _open.TryDequeue(out var order, out _); steps++)
        {
            if (Missing(order) == 0)
            {
                return (Verdict.Linearizable, $"An order of {_calls.Length} calls was found in {steps} steps.");
            }

            if (steps == budget)
            {
                return (Verdict.OutOfBudget, $"The search gave up after {budget} steps, so these {_calls.Length} calls are unchecked.");
            }

            if (Missing(order) < Missing(longest))
            {
                longest = order;
            }

            Extend(order);
        }

        return (Verdict.NotLinearizable, Explain(longest));
    }

    private void Extend(Order order)
    {
        // A read that fits now may as well come next: it changes nothing, and only frees later calls.
        var longer = Extensions(order).ToList();
        var read = longer.Find(next =>
            next.Last is { Request: { Writes: false, Watched: null } } && ReferenceEquals(next.Keys, order.Keys)
        );
        (read is null ? longer : [read]).ForEach(Visit);
    }

    private IEnumerable<Order> Extensions(Order order)
    {
        var latest = NextAnswerAfter(order);
        foreach (var next in Candidates(order))
        {
            var call = _calls[next];
            foreach (var (answer, keys) in RedisModel.Run(order.Keys, call, latest))
            {
                if (call.Outcome == CallOutcome.Unknown || answer.Text == call.Answer.Text)
                {
                    yield return new Order(order.Placed | Bit(next), keys, call, order);
                }
            }
        }
    }

    private void Visit(Order order)
    {
        var state = (order.Placed & _done, Describe(order.Keys));
        if (!_visited.TryGetValue(state, out var ways))
        {
            _visited[state] = ways = [];
        }

        var unknown = order.Placed & ~_done;
        if (!ways.Exists(way => (way & ~unknown) == 0))
        {
            ways.Add(unknown);
            _open.Enqueue(order, ((int)UInt128.PopCount(unknown), Missing(order)));
        }
    }

    private int Missing(Order order) => (int)UInt128.PopCount(_done & ~order.Placed);

    private IEnumerable<int> Unplaced(Order order) => Enumerable.Range(0, _calls.Length).Where(call => (order.Placed & Bit(call)) == 0);

    private IEnumerable<int> Candidates(Order order) => Unplaced(order).Where(call => (_predecessors[call] & ~order.Placed) == 0);

    // The next call takes effect before any of the remaining ones is answered.
    private TimeSpan NextAnswerAfter(Order order) => Unplaced(order).Min(call => _calls[call].DoneBy ?? TimeSpan.MaxValue);

    private string Explain(Order longest)
    {
        var candidates = Candidates(longest).Select(call => _calls[call]).ToLookup(static call => call.Outcome);
        var placed = new Stack<Call>();
        for (var order = longest; order is { Last: { } last, Before: { } before } && placed.Count < ShownMax; order = before)
        {
            // A call that changed nothing matters if it overlaps one that does not fit, or shows why an unknown write was placed.
            var overlaps = candidates[CallOutcome.Done].Any(stuck => stuck.Sent <= last.Answered);
            if (overlaps || before.Last?.Outcome == CallOutcome.Unknown || Describe(order.Keys) != Describe(before.Keys))
            {
                placed.Push(last);
            }
        }

        List<string> lines =
        [
            $"No order of {_calls.Length} calls explains their answers. The longest attempt ends with these (times in ms):",
            .. placed.Select(static call => $"  {call}"),
            $"That leaves {(longest.Keys.IsEmpty ? "no key" : Describe(longest.Keys))}. No call fits next:",
        ];
        foreach (var call in candidates[CallOutcome.Done])
        {
            var answers = RedisModel.Run(longest.Keys, call, NextAnswerAfter(longest)).Select(static result => result.Answer.Text);
            lines.Add($"  {call}, but Redis answers {string.Join(" or ", answers.Distinct())}");
        }

        lines.AddRange(candidates[CallOutcome.Unknown].Select(static call => $"  {call}, which does not help"));
        return string.Join('\n', lines);
    }

    // The beginning of an order: its calls, and the keys that they leave.
    private sealed record Order(UInt128 Placed, Keyspace Keys, Call? Last, Order? Before);
}
