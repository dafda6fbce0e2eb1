using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>
/// Decides which members own which slots.
/// <para>
/// The problem. Each of 16384 slots needs N copies on N different members, in N different zones if there are as many. Each member should
/// hold its fair share by weight. When a member comes or goes, as little data as possible should travel. Every node must be able to check
/// the result, so it must be the same everywhere.
/// </para>
/// <para>
/// The choice. Owners are not computed from a hash at every look-up; they are <em>recorded</em> in the topology, and the allocator computes
/// the next record from the last. It begins with the shares (<see cref="FairQuotas"/>), which fix how many copies each member will hold, to
/// within one. Then
/// </para>
/// <list type="number">
/// <item>to lay the slots out (<see cref="LayOut"/>), it chooses few owner sets, and gives each slot one of them. A new cluster begins so,
/// and an operator can ask for it later;</item>
/// <item>for any other change, it keeps every owner that is still a member, fills vacant places with the members furthest below their
/// share, and then moves single copies from members above their share to members below it (<see cref="Balancer"/>), to within 1 %. It goes
/// through the slots set by set, and repeats each move as long as it can, so that few new sets arise;</item>
/// <item>finally, it balances the duty of leading slots, again by moving as little as possible (<see cref="DutyBalancer"/>).</item>
/// </list>
/// <para>
/// An example with 4 slots, N = 2, and members a, b, c of weight 1. The shares are 3, 3, 2, and the slots are ab, ab, ac, bc. Now d joins:
/// all shares are 2, so a and b give one copy each, and two of eight copies travel: db, ad, ac, bc. Then c leaves: the shares are 3, 3, 2,
/// its two copies go to members below their share, and nothing else moves: db, ad, ab, ba.
/// </para>
/// <para>
/// Rejected (docs/decisions/0001-recorded-placement.md has the figures): a ring of random tokens, whose fullest member of 99 still holds
/// 1.19 x the mean with 64 tokens each; rendezvous hashing, 1.09 x with 16384 slots, which no hash can improve on, since it is the noise of
/// so many draws; rendezvous hashing with bounded loads, which is level but moves 1.6 to 3.4 times too much. Besides, rendezvous weights
/// need logarithms, which are not the same to the last bit on every platform.
/// </para>
/// </summary>
internal static class Allocator
{
    // A chain of moves costs more than it evens out, so members may stay up to 1 % above their share. With four unequal zones, a run of 120
    // joins and leaves then moves 1.03 x the least possible instead of 1.09 x.
    private const int SlackDivisor = 100;
    private const int MixingRounds = 8;

    /// <summary>
    /// Returns the owners of all slots. Deterministic: only integers are used, and neither the order of <paramref name="members"/> nor of
    /// any dictionary matters. About 10 ms for 100 members.
    /// </summary>
    /// <param name="members">1 to 4096 members, with different ids and weights of at least 1.</param>
    /// <param name="copies">The number of copies N, 1 to 16. With fewer members, every slot is owned by all of them.</param>
    /// <param name="previous">The present owners, from which as little as possible is moved; null for the mixed owners of a founding
    /// document.</param>
    /// <returns>The owners. Without previous ones, each member holds exactly its share (<see cref="Shares"/>); otherwise at most 1 %
    /// more, or one copy more where 1 % is less than that.</returns>
    /// <exception cref="ArgumentException">The members or copies are out of range.</exception>
    public static OwnerTable Allocate(IReadOnlyCollection<Member> members, int copies, OwnerTable? previous = null)
    {
        var sorted = Sorted(members, copies);
        copies = Math.Min(copies, sorted.Length);
        var zones = ZoneMap.Create(sorted, copies);
        var weights = Array.ConvertAll(sorted, member => member.Weight);
        var ids = Array.ConvertAll(sorted, member => member.Id);

        var random = new SplitMix(ids.Aggregate(0UL, (seed, id) => SplitMix.Mix(seed ^ id.Value)));
        var order = AllSlots();
        random.Shuffle<ushort>(order);

        var owners = previous is null
            ? Mix(FairQuotas.Of(weights, zones, copies, new int[ids.Length]), copies, zones, ref random)
            : Rebalance(Draft.From(previous, ids, copies, zones), weights, copies, zones, order, SetBySet(previous, order));
        return TableOf(owners, copies, ids, order);
    }

    /// <summary>
    /// Returns owners that form few sets. The parameters are those of <see cref="Allocate"/>, but <paramref name="previous"/> only decides
    /// between equally good layouts. Each member holds its share, to within 2 %.
    /// </summary>
    internal static OwnerTable LayOut(IReadOnlyCollection<Member> members, int copies, OwnerTable? previous)
    {
        var sorted = Sorted(members, copies);
        copies = Math.Min(copies, sorted.Length);
        var ids = Array.ConvertAll(sorted, member => member.Id);
        var present = previous?.Among(ids) ?? OwnerTable.Nothing(ids);
        var weights = Array.ConvertAll(sorted, member => member.Weight);
        var sets = new SetChoice(weights, copies, ZoneMap.Create(sorted, copies), OwnerSets.Of(present)).Choose();
        return TableOf(SetLayout.Of(sets, copies, present), copies, ids, AllSlots());
    }

    /// <summary>
    /// Returns the number of copies that each member should hold, in the order of their ids. The parameters are those of
    /// <see cref="Allocate"/>, which allocates exactly these numbers without previous owners.
    /// </summary>
    /// <exception cref="ArgumentException">The members or copies are out of range.</exception>
    public static IReadOnlyList<int> Shares(IReadOnlyCollection<Member> members, int copies)
    {
        var sorted = Sorted(members, copies);
        copies = Math.Min(copies, sorted.Length);
        return FairQuotas.Of(
            Array.ConvertAll(sorted, member => member.Weight),
            ZoneMap.Create(sorted, copies),
            copies,
            new int[sorted.Length]
        );
    }

    private static Member[] Sorted(IReadOnlyCollection<Member> members, int copies)
    {
        Member[] sorted = [.. members.OrderBy(member => member.Id)];
        if (sorted.Length is 0 or > Topology.MembersMax || copies is < 1 or > Quorums.CopiesMax)
        {
            throw new ArgumentException(
                $"Needs 1 to {Topology.MembersMax} members and 1 to {Quorums.CopiesMax} copies, not {sorted.Length} and {copies}.",
                nameof(members)
            );
        }

        for (var i = 0; i < sorted.Length; i++)
        {
            if (sorted[i].Weight is < 1 or > Member.WeightMax || (i > 0 && sorted[i].Id == sorted[i - 1].Id))
            {
                throw new ArgumentException(
                    $"{sorted[i].Id} is there twice, or its weight of {sorted[i].Weight} is not 1 to {Member.WeightMax}.",
                    nameof(members)
                );
            }
        }

        return sorted;
    }

    private static ushort[] AllSlots() => [.. Enumerable.Range(0, Slot.Count).Select(static slot => (ushort)slot)];

    // The largest sets come first, since they can supply a whole share.
    private static ushort[] SetBySet(OwnerTable table, ushort[] order)
    {
        var ranks = new int[Slot.Count];
        foreach (var (rank, set) in OwnerSets.Of(table).Index())
        {
            set.Slots.ForEach(slot => ranks[slot] = rank);
        }

        return [.. order.OrderBy(slot => ranks[slot])];
    }

    // Lays the shares end to end, zone by zone, and wraps that line N times around the slots (McNaughton's rule, 1959). No share is longer
    // than one turn, so no slot meets a member twice, and no zone more often than allowed. Random exchanges keep this true. The result is
    // part of the fingerprint by which nodes of all releases compare their options, so it must never change.
    private static ushort[] Mix(int[] shares, int copies, ZoneMap zones, ref SplitMix random)
    {
        var owners = new ushort[Slot.Count * copies];
        var place = 0;
        foreach (var member in Enumerable.Range(0, shares.Length).OrderBy(zones.Of))
        {
            for (var i = 0; i < shares[member]; i++, place++)
            {
                owners[(place % Slot.Count * copies) + (place / Slot.Count)] = (ushort)member;
            }
        }

        for (var exchange = 0; exchange < MixingRounds * owners.Length; exchange++)
        {
            int left = random.Next(Slot.Count),
                right = random.Next(Slot.Count);
            Exchange(
                owners.AsSpan(left * copies, copies),
                random.Next(copies),
                owners.AsSpan(right * copies, copies),
                random.Next(copies),
                zones
            );
        }

        for (var slot = 0; slot < Slot.Count; slot++)
        {
            random.Shuffle(owners.AsSpan(slot * copies, copies));
        }

        return owners;
    }

    private static void Exchange(Span<ushort> left, int l, Span<ushort> right, int r, ZoneMap zones)
    {
        var fromLeft = left[l];
        var fromRight = right[r];
        if (CopyBalancer.CanReplace(left, fromLeft, fromRight, zones) && CopyBalancer.CanReplace(right, fromRight, fromLeft, zones))
        {
            left[l] = fromRight;
            right[r] = fromLeft;
        }
    }

    private static ushort[] Rebalance(Draft draft, int[] weights, int copies, ZoneMap zones, ushort[] shuffled, ushort[] order)
    {
        var shares = FairQuotas.Of(weights, zones, copies, draft.Loads);
        draft.Trim(shares, shuffled);
        var owners = draft.Complete(shares, order);
        new CopyBalancer(owners, copies, zones, draft, shares, Array.ConvertAll(shares, share => share + (share / SlackDivisor))).Balance(
            order
        );
        return owners;
    }

    private static OwnerTable TableOf(ushort[] owners, int copies, NodeId[] ids, ReadOnlySpan<ushort> order)
    {
        var held = new int[ids.Length];
        var first = new int[ids.Length];
        for (var i = 0; i < owners.Length; i++)
        {
            held[owners[i]]++;
            first[owners[i]] += i % copies == 0 ? 1 : 0;
        }

        new DutyBalancer(owners, copies, first, FairQuotas.OfDuty(held, copies, [.. first])).Balance(order);
        _ = OwnerTable.TryCreate(ids, Enumerable.Repeat((byte)copies, Slot.Count).ToArray(), owners, out var table);
        return table ?? throw new InvariantException("Every slot has different owners");
    }
}
