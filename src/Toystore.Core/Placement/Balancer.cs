namespace Toystore.Core.Placement;

/// <summary>
/// Moves what members hold of slots - copies, or the duty of being first - towards each member's target, with few moves. First it moves
/// directly, from members that hold too much to members that hold too little. Where no slot allows that any more, and a member is still
/// above its limit, it moves along the cheapest chain a → b → c (a slot of a's goes to b, one of b's to c). Such a chain is an augmenting
/// path of a flow from slots to members, so one is found whenever the limits can be met at all.
/// </summary>
/// <param name="loads">The number that each member holds; kept up to date.</param>
/// <param name="targets">The number that each member should hold; their sum is the sum of the loads.</param>
/// <param name="limits">The number that each member may hold at most; at least its target.</param>
internal abstract class Balancer(int[] loads, int[] targets, int[] limits)
{
    private const int None = -1;

    /// <summary>Balances the loads. Afterwards none is above its limit, if the limits can be met.</summary>
    /// <param name="order">All slots, each once, in the order in which they are considered.</param>
    /// <exception cref="InvariantException">The limits cannot be met, although <see cref="MustMeetLimits"/> is true.</exception>
    public void Balance(ReadOnlySpan<ushort> order)
    {
        while (MoveDirectly(order)) { }

        while (MoveAlongChain(order)) { }
    }

    /// <summary>True if limits that cannot be met are a bug; otherwise balancing ends as close to them as it got.</summary>
    protected abstract bool MustMeetLimits { get; }

    /// <summary>True to repeat a move in the next slots as long as it is needed; false to choose the best one for each slot.</summary>
    protected virtual bool RepeatsMoves => false;

    /// <summary>Returns the members that may give away what they hold of this slot.</summary>
    protected abstract ReadOnlySpan<ushort> Givers(int slot);

    /// <summary>True if <paramref name="from"/>, a giver, may pass on what it holds of the slot to <paramref name="to"/>.</summary>
    protected abstract bool CanMove(int slot, int from, int to);

    /// <summary>
    /// True if <paramref name="from"/> was only just given its part of the slot and does not really hold it yet, so that moving it on costs
    /// nothing.
    /// </summary>
    protected abstract bool IsFresh(int slot, int from);

    /// <summary>
    /// True if <paramref name="from"/> is above its target by what it really holds, not only by what it was just given. Then a move cannot
    /// be avoided.
    /// </summary>
    protected abstract bool MustGive(int from);

    /// <summary>Records a move.</summary>
    protected abstract void Write(int slot, int from, int to);

    /// <summary>Returns the number that a member should hold.</summary>
    protected int TargetOf(int member) => targets[member];

    private int Surplus(int member) => loads[member] - targets[member];

    private void Move(int slot, int from, int to)
    {
        Write(slot, from, to);
        loads[from]--;
        loads[to]++;
    }

    /// <summary>
    /// Makes at most one move per slot, from the fullest to the emptiest member that the slot allows. False if there was none.
    /// </summary>
    private bool MoveDirectly(ReadOnlySpan<ushort> order)
    {
        var takers = Enumerable.Range(0, loads.Length).Where(m => Surplus(m) < 0).ToList();
        var last = (From: None, To: None);
        foreach (var slot in order)
        {
            if (takers.Count == 0)
            {
                break;
            }

            var (from, to) = RepeatsMoves && CanRepeat(slot, last.From, last.To) ? last : BestMove(slot, takers);
            if (from != None)
            {
                Move(slot, from, to);
                last = (from, to);
                if (Surplus(to) == 0)
                {
                    takers.Remove(to);
                }
            }
        }

        return last.From != None;
    }

    private bool CanRepeat(int slot, int from, int to) =>
        from != None
        && Surplus(from) > 0
        && Surplus(to) < 0
        && Givers(slot).Contains((ushort)from)
        && (IsFresh(slot, from) || MustGive(from))
        && CanMove(slot, from, to);

    private (int From, int To) BestMove(int slot, List<int> takers)
    {
        int bestFrom = None,
            bestTo = None;
        foreach (var from in Givers(slot))
        {
            if (Surplus(from) <= (bestFrom == None ? 0 : Surplus(bestFrom)) || !(IsFresh(slot, from) || MustGive(from)))
            {
                continue;
            }

            var best = None;
            foreach (var to in takers)
            {
                if ((best == None || Surplus(to) < Surplus(best)) && CanMove(slot, from, to))
                {
                    best = to;
                }
            }

            if (best != None)
            {
                bestFrom = from;
                bestTo = best;
            }
        }

        return (bestFrom, bestTo);
    }

    /// <summary>
    /// Finds the cheapest chain, and moves along it as often as possible. False if no member is above its limit, or there is no chain.
    /// </summary>
    private bool MoveAlongChain(ReadOnlySpan<ushort> order)
    {
        if (!Enumerable.Range(0, loads.Length).Any(m => loads[m] > limits[m]))
        {
            return false;
        }

        var slotsOf = SlotsByGiver(order);
        var chain = CheapestChain(slotsOf);
        Invariant.Require(chain.Count > 0 || !MustMeetLimits, "limits that can be met have a chain of moves that meets them");
        if (chain.Count == 0)
        {
            return false;
        }

        var places = new int[chain.Count];
        var moved = 0;
        while (
            loads[chain[0].From] > limits[chain[0].From] && loads[chain[^1].To] < limits[chain[^1].To] && FindSlots(chain, slotsOf, places)
        )
        {
            for (var i = 0; i < chain.Count; i++)
            {
                Move(slotsOf[chain[i].From][places[i]], chain[i].From, chain[i].To);
            }

            moved++;
        }

        Invariant.Require(moved > 0, "a chain that was found can be used");
        return true;
    }

    /// <summary>
    /// Searches, by Dijkstra's algorithm, from all members above their limit to the nearest one below it. Chains with the fewest moves of
    /// what is really held come first, then those with the fewest steps, then those with the lowest member, so that the result is always
    /// the same. As no chain is shorter, no two of its steps need the same slot. Empty if there is no chain.
    /// </summary>
    private List<Step> CheapestChain(List<ushort>[] slotsOf)
    {
        var steps = new PriorityQueue<(int From, bool Fresh), (int Cost, int Steps, int Member)>();
        var unreached = new List<int>();
        var cameBy = new Step?[loads.Length];
        for (var m = 0; m < loads.Length; m++)
        {
            if (loads[m] > limits[m])
            {
                Reach(m, 0, 0);
            }
            else
            {
                unreached.Add(m);
            }
        }

        while (steps.TryDequeue(out var next, out var at))
        {
            foreach (var slot in slotsOf[next.From])
            {
                if (IsFresh(slot, next.From) != next.Fresh)
                {
                    continue;
                }

                for (var i = unreached.Count - 1; i >= 0; i--)
                {
                    var to = unreached[i];
                    if (!CanMove(slot, next.From, to))
                    {
                        continue;
                    }

                    cameBy[to] = new Step(next.From, to, next.Fresh);
                    if (loads[to] < limits[to])
                    {
                        return Chain(cameBy, to);
                    }

                    unreached.RemoveAt(i);
                    Reach(to, at.Cost, at.Steps);
                }
            }
        }

        return [];

        void Reach(int member, int cost, int length)
        {
            steps.Enqueue((member, true), (cost, length + 1, member));
            steps.Enqueue((member, false), (cost + 1, length + 1, member));
        }
    }

    private static List<Step> Chain(Step?[] cameBy, int end)
    {
        var chain = new List<Step>();
        for (var step = cameBy[end]; step is { } taken; step = cameBy[taken.From])
        {
            chain.Insert(0, taken);
        }

        return chain;
    }

    /// <summary>Finds a different slot for each step, continuing where the last search ended. False if there are none.</summary>
    private bool FindSlots(List<Step> chain, List<ushort>[] slotsOf, int[] places)
    {
        for (var i = 0; i < chain.Count; i++)
        {
            var (from, to, fresh) = chain[i];
            var slots = slotsOf[from];
            while (places[i] < slots.Count && !Suits(slots[places[i]]))
            {
                places[i]++;
            }

            if (places[i] == slots.Count)
            {
                return false;
            }

            bool Suits(int slot)
            {
                for (var j = 0; j < i; j++)
                {
                    if (slotsOf[chain[j].From][places[j]] == slot)
                    {
                        return false;
                    }
                }

                return Givers(slot).Contains((ushort)from) && IsFresh(slot, from) == fresh && CanMove(slot, from, to);
            }
        }

        return true;
    }

    private List<ushort>[] SlotsByGiver(ReadOnlySpan<ushort> order)
    {
        var slots = Enumerable.Range(0, loads.Length).Select(_ => new List<ushort>()).ToArray();
        foreach (var slot in order)
        {
            foreach (var giver in Givers(slot))
            {
                slots[giver].Add(slot);
            }
        }

        return slots;
    }

    private readonly record struct Step(int From, int To, bool Fresh);
}
