using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Core.Healing;

/// <summary>Rules 7, 11, 12 and 13 of docs/protocols/moves.md, with N = 3 and W = 2: a fourth node joins three.</summary>
public sealed class RefillingMovesTests
{
    private static readonly NodeId Joiner = Moving.Id(4);
    private static readonly Topology Founded = Clusters.Topology(Clusters.Of(3));
    private static readonly Topology StageOne = Planned().Advance(Planned().Nothing(), Moving.NoLimits)!;
    private static readonly Topology StageTwo = StageOne.Advance(StageOne.AllDone(), Moving.NoLimits)!;
    private static readonly Slot Gained = new Ring(StageOne).SlotsGainedBy(Joiner)[0];

    [Fact]
    public void A_gained_slot_is_refilled_after_merges_from_two_old_owners()
    {
        var refilling = Begin(StageOne);
        Assert.False(refilling.Merged(Old(0), Gained, knew: true, hasStood: true));
        Assert.True(refilling.Merged(Old(1), Gained, knew: true, hasStood: true));
        Assert.False(refilling.Lacking.Contains(Gained));
    }

    [Fact]
    public void What_was_merged_before_the_slot_changed_does_not_count()
    {
        var refilling = Begin(StageOne);
        refilling.Merged(Old(0), Gained, knew: true, hasStood: true);
        refilling.Follow(new Ring(StageTwo));
        Assert.False(refilling.Merged(Old(1), Gained, knew: true, hasStood: true));
        Assert.True(refilling.Merged(Old(0), Gained, knew: true, hasStood: true));
    }

    [Fact]
    public void What_was_merged_counts_on_if_only_other_slots_have_changed()
    {
        var refilling = Begin(StageOne);
        refilling.Merged(Old(0), Gained, knew: true, hasStood: true);
        refilling.Follow(new Ring(StageOne.Next()));
        Assert.False(refilling.WantedFrom(Old(0), SlotSet.All()).Contains(Gained));
        Assert.True(refilling.Merged(Old(1), Gained, knew: true, hasStood: true));
    }

    [Fact]
    public void Incomplete_owners_finish_a_refill_only_if_no_other_member_has_copies()
    {
        foreach (
            var (held, isEnough) in new (SlotSet? Held, bool IsEnough)[]
            {
                (null, false),
                (new SlotSet([Gained]), false),
                (new SlotSet(), true),
            }
        )
        {
            var refilling = Begin(StageOne);
            refilling.HeldElsewhere = held;
            var isKnown = false;
            foreach (var owner in StageOne.HoldersOf(Gained).Where(owner => owner != Joiner))
            {
                isKnown |= refilling.Merged(owner, Gained, knew: false, hasStood: true);
            }

            Assert.Equal(isEnough, isKnown);
        }
    }

    // Three owners become two, W = 2 of each: what the one that leaves and one other had taken is with one of the two only.
    [Fact]
    public void A_remaining_owner_must_merge_if_a_write_may_be_on_too_few_remaining_owners()
    {
        var three = Topology.Found(Clusters.Id, Clusters.Of(3), new Quorums(5, 3, 3), []).After(new TopologyChange.Leave(Moving.Id(3)));
        var moving = three.Advance(three.Nothing(), Moving.NoLimits)!;
        var refilling = new Refilling(new Ring(moving), Moving.Id(1), new SlotSet());
        var slot = new Slot(5);
        Assert.True(refilling.WantedFrom(Moving.Id(2), SlotSet.All()).Contains(slot));
        Assert.False(refilling.Merged(Moving.Id(2), slot, knew: true, hasStood: false), "its floor has moved");
        Assert.False(refilling.Stayed.Contains(slot));
        Assert.False(refilling.Merged(Moving.Id(2), slot, knew: true, hasStood: true), "it was known all the time");
        Assert.True(refilling.Stayed.Contains(slot));
        Assert.False(refilling.Staying.Contains(slot));
        refilling.Follow(new Ring(moving.Advance(moving.AllDone(), Moving.NoLimits)!));
        Assert.Equal((0, 0), (refilling.Staying.Count, refilling.Stayed.Count));
    }

    private static Topology Planned() => Founded.After(new TopologyChange.Join(Moving.Newcomer(4)));

    private static NodeId Old(int owner) => StageOne.OwnersOf(Gained)[owner];

    private static Refilling Begin(Topology topology) => new(new Ring(topology), Joiner, SlotSet.OwnedBy(new Ring(topology), Joiner));
}
