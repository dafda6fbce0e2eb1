using Toystore.Core.Placement;

namespace Toystore.Node.Copies;

/// <content>
/// The slots in which this node is <em>promoted</em>: it owns them already, and becomes a voter (docs/protocols/regions.md, rule 10). It
/// copies their votes in stage 1 of the move, as a gaining owner does. But the slots stay known, also on the disk, because local keys need
/// them meanwhile. So the disk does not show that the votes were copied, and each new process copies them again, until stage 2 proves that
/// a process has reported the copy as done. All methods require the lock.
/// </content>
internal sealed partial class KnownSlots
{
    private readonly bool _hasLog;
    private SlotSet _promoted;

    private SlotSet Promoted() =>
        _ring.Topology.Regions.IsEmpty ? new SlotSet() : VotedOf(new SlotSet(_ring.SlotsOf(_self).ToArray().Where(IsPromoted)));

    // A voter that becomes the only one counts too, since no later election meets a vote that it has missed.
    private bool IsPromoted(Slot slot)
    {
        var voters = _ring.Voters.Placement(slot);
        return voters.Stage == MoveStage.ReadOld
            && voters.New.Contains(_self)
            && (voters.Old.Contains(_self) ? voters.New.Length == 1 && voters.StayersMerge : _ring.Placement(slot).Old.Contains(_self));
    }

    // Returns the promoted slots in which nothing is lost.
    private SlotSet OnlyPromoted() => _promoted.Except(_missing.Lost);

    // Copied votes count only until the slot changes: in a topology that this node has missed, it may not have been a voter.
    private void FollowPromotions(ulong before)
    {
        var changed = SlotSet.ChangedAfter(_ring.Topology, before);
        var ended = OnlyPromoted().Intersect(changed);
        _promoted = Promoted();
        changed.IntersectWith(_promoted);
        _missing = _missing.Without(ended).Including(changed);
    }

    // Returns the slots in which this node has turned from a follower into a voter, and in which it may have voted with another disk.
    private SlotSet ForgottenPromotionsOf(SlotSet followed)
    {
        var slots = VotedOf(followed);
        if (!IsInDoubt())
        {
            slots.ExceptWith(_promoted);
        }

        return slots;
    }

    // While this node may have forgotten topologies, it may be a voter where it takes itself for a follower. So those slots are not
    // refilled yet: if the disk marked one as known, the next process would vote there without first refusing old ballots (the fence).
    private SlotSet RefillableOf(SlotSet slots) => _ring.Topology.Regions.IsEmpty || !IsInDoubt() ? slots : slots.Except(FollowedIn(_ring));

    // Returns the slots that this node owns without voting.
    private SlotSet FollowedIn(Ring ring) => SlotSet.OwnedBy(ring, _self).Except(SlotSet.OwnedBy(ring.Voters, _self));

    // Returns the given slots in which this node votes, and which have other owners. It needs no votes of any other slot.
    private SlotSet VotedOf(SlotSet slots) =>
        !_hasLog ? SlotSet.OwnedBy(_ring.Voters, _self).Intersect(_shared).Intersect(slots) : new SlotSet();
}
