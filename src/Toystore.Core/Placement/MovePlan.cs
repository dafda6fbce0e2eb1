using System.Collections.Immutable;

namespace Toystore.Core.Placement;

/// <summary>
/// The moves that a topology leads to, to be seen before it is proposed: what must move that does not move yet, from whom to whom, and what
/// is at risk meanwhile. A copy is a copy of one slot.
/// </summary>
internal sealed record MovePlan
{
    /// <summary>The plan for each member, and for removed members whose copies are missing, ascending by id.</summary>
    public required ImmutableArray<MemberPlan> Members { get; init; }

    /// <summary>The number of slots that must move and do not yet.</summary>
    public required int Slots { get; init; }

    /// <summary>The number of copies that must be made for these slots.</summary>
    public required int Moved { get; init; }

    /// <summary>The least possible number of copies: the sum of what members lack of their shares.</summary>
    public required int LeastPossible { get; init; }

    /// <summary>The size of <see cref="Moved"/> in bytes; 0 if the sizes of slots were not given.</summary>
    public required long Bytes { get; init; }

    /// <summary>The number of slots that move already, and go on.</summary>
    public required int UnderWay { get; init; }

    /// <summary>The number of slots whose move was called off since the topology before.</summary>
    public required int CalledOff { get; init; }

    /// <summary>The number of slots that have fewer copies than they should until they have moved, because an owner was removed.</summary>
    public required int FewerThanN { get; init; }

    /// <summary>The number of these slots in which fewer than W owners are left: until they have moved, writes need stand-ins.</summary>
    public required int FewerThanW { get; init; }

    /// <summary>The number of slots with two copies in one zone now; of a slot that moves, among the owners that it moves to.</summary>
    public required int CrowdedNow { get; init; }

    /// <summary>The number of slots that will have two copies in one zone in the end.</summary>
    public required int CrowdedThen { get; init; }

    /// <summary>
    /// Returns the plan that follows from <paramref name="next"/>. <paramref name="last"/>: the topology before, to find moves that were
    /// called off. <paramref name="slotBytes"/>: the size in bytes of one copy of each slot, as far as known; empty if unknown.
    /// </summary>
    /// <exception cref="ArgumentException">Sizes are given, but not for 16384 slots.</exception>
    public static MovePlan Of(Topology last, Topology next, ReadOnlySpan<long> slotBytes = default)
    {
        if (slotBytes.Length is not (0 or Slot.Count))
        {
            throw new ArgumentException($"Bytes are those of {Slot.Count} slots, or of none.", nameof(slotBytes));
        }

        var placements = next.Placements;
        var nodes = next.Owners.Nodes;
        var members = new MemberPlan[nodes.Length];
        var zones = new (string? Region, string Zone)?[nodes.Length];
        for (var i = 0; i < members.Length; i++)
        {
            members[i] = new MemberPlan(nodes[i], 0, 0, 0, 0, 0, 0);
            zones[i] = next.Member(nodes[i]) is { } member ? (member.Region, member.Zone) : null;
        }

        int slots = 0,
            moved = 0,
            calledOff = 0,
            fewerThanN = 0,
            fewerThanW = 0,
            crowdedNow = 0,
            crowdedThen = 0;
        long bytes = 0;
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            ReadOnlySpan<ushort> from = placements.Heading(slot),
                to = placements.Wanted(slot);
            var size = slotBytes.IsEmpty ? 0 : slotBytes[slot];
            foreach (var owner in from)
            {
                var isLost = !to.Contains(owner);
                members[owner] = members[owner] with
                {
                    CopiesNow = members[owner].CopiesNow + 1,
                    Lost = members[owner].Lost + (isLost ? 1 : 0),
                    BytesLost = members[owner].BytesLost + (isLost ? size : 0),
                };
            }

            var gained = 0;
            foreach (var owner in to)
            {
                var isGained = !from.Contains(owner);
                gained += isGained ? 1 : 0;
                members[owner] = members[owner] with
                {
                    CopiesThen = members[owner].CopiesThen + 1,
                    Gained = members[owner].Gained + (isGained ? 1 : 0),
                    BytesGained = members[owner].BytesGained + (isGained ? size : 0),
                };
            }

            moved += gained;
            bytes += gained * size;
            slots += Placements.AreSame(from, to) && !ChangesVoters(next, slot) ? 0 : 1;
            calledOff += last.Placements.Stages[slot] == MoveStage.ReadOld && placements.Stages[slot] == MoveStage.Settled ? 1 : 0;
            var (isFew, isTooFew) = Missing(next, slot);
            fewerThanN += isFew ? 1 : 0;
            fewerThanW += isTooFew ? 1 : 0;
            crowdedNow += IsCrowded(from, zones) ? 1 : 0;
            crowdedThen += IsCrowded(to, zones) ? 1 : 0;
        }

        return new MovePlan
        {
            Members = [.. members],
            Slots = slots,
            Moved = moved,
            LeastPossible = Least(next, members),
            Bytes = bytes,
            UnderWay = next.MovingCount,
            CalledOff = calledOff,
            FewerThanN = fewerThanN,
            FewerThanW = fewerThanW,
            CrowdedNow = crowdedNow,
            CrowdedThen = crowdedThen,
        };
    }

    private static bool ChangesVoters(Topology next, int slot) =>
        next.Goal.Voters(slot) is { IsEmpty: false } wanted
        && !Placements.AreSame(wanted, (next.Gaining.Owners(slot).IsEmpty ? next.Owners : next.Gaining).Voters(slot));

    private static int Least(Topology next, MemberPlan[] members)
    {
        Member[] present = [.. next.Members.ToArray().Where(member => member.Phase == MemberPhase.Present)];
        var now = members.ToDictionary(member => member.Id, member => member.CopiesNow);
        return present
            .GroupBy(static member => member.Region)
            .Sum(region => LeastAmong([.. region], next.Regions.Find(region.Key)?.Copies ?? next.Quorums.Copies));

        int LeastAmong(Member[] some, int copies) =>
            some.Zip(Allocator.Shares(some, copies), (member, share) => Math.Max(0, share - now[member.Id])).Sum();
    }

    /// <summary>Finds out whether a group of owners includes a removed member, and whether fewer than W of them are left.</summary>
    private static (bool IsFew, bool IsTooFew) Missing(Topology next, int slot)
    {
        var isFew = false;
        var isTooFew = false;
        foreach (var group in next.Groups)
        {
            Look(group.Owners.Owners(slot));
            Look(group.Gaining.Owners(slot));
        }

        return (isFew, isTooFew);

        void Look(ReadOnlySpan<ushort> owners)
        {
            var left = 0;
            foreach (var owner in owners)
            {
                left += next.Member(next.Owners.Nodes[owner]) is null ? 0 : 1;
            }

            isFew |= left < owners.Length;
            isTooFew |= !owners.IsEmpty && left < next.Quorums.ForOwners(owners.Length).Writes;
        }
    }

    private static bool IsCrowded(ReadOnlySpan<ushort> owners, (string? Region, string Zone)?[] zones)
    {
        for (var i = 0; i < owners.Length; i++)
        {
            for (var j = 0; j < i; j++)
            {
                if (zones[owners[i]] is { } zone && zone == zones[owners[j]])
                {
                    return true;
                }
            }
        }

        return false;
    }
}

/// <summary>The plan for one member.</summary>
/// <param name="Id">The id of the member.</param>
/// <param name="CopiesNow">The number of copies that it has, or is getting by moves under way.</param>
/// <param name="CopiesThen">The number of copies that it will have in the end.</param>
/// <param name="Gained">The number of copies that must be made there.</param>
/// <param name="Lost">The number of copies that it will give away.</param>
/// <param name="BytesGained">The size of <paramref name="Gained"/> in bytes.</param>
/// <param name="BytesLost">The size of <paramref name="Lost"/> in bytes.</param>
internal readonly record struct MemberPlan(
    NodeId Id,
    int CopiesNow,
    int CopiesThen,
    int Gained,
    int Lost,
    long BytesGained,
    long BytesLost
);
