using Toystore.Core.Placement;
using Toystore.Core.Quorum;

namespace Toystore.Core.Healing;

/// <summary>
/// Tracks the slots of which an owner may have lost something, or which it has just gained, and how far others have made up for that
/// (docs/protocols/floors.md, rule 17; moves.md, rules 7, 12 and 13). An owner knows a slot once it has merged from N - W + 1 others that
/// know it, since one of them holds whatever was acknowledged; or from all others, whatever they know, since nobody has more. While a slot
/// moves, the others are the owners it moves away from; in stage 2 also those it moves to. With regions, that goes for each of the
/// owner's groups (<see cref="RefillSources"/>).
/// </summary>
internal sealed class Refilling
{
    private readonly NodeId _self;
    private readonly OwnerSet[] _knowing = new OwnerSet[Slot.Count]; // positions among all owners of the slot
    private readonly OwnerSet[] _any = new OwnerSet[Slot.Count];
    private readonly Dictionary<NodeId, SlotSet> _useless = []; // by member: slots that it does not own, or that were merged from it already
    private Ring _ring;

    /// <summary>Creates the state of an owner that does not know the slots in <paramref name="lacking"/>.</summary>
    public Refilling(Ring ring, NodeId self, SlotSet lacking)
    {
        _ring = ring;
        _self = self;
        Lacking = lacking;
        Stay();
    }

    /// <summary>The slots of which this owner may have lost something, or which it has just gained.</summary>
    public SlotSet Lacking { get; }

    /// <summary>Moving slots that this owner keeps, and must merge before others may read from the new owners (rule 7).</summary>
    public SlotSet Staying { get; } = new();

    /// <summary>Moving slots that this owner keeps, and has merged as rule 7 requires.</summary>
    public SlotSet Stayed { get; } = new();

    /// <summary>
    /// Slots of which a member may still hold data without owning them: there the word of all owners is not enough for an owner that knows
    /// nothing (rule 13). Null until this is known of all members; a slot that never moved is held by owners only.
    /// </summary>
    public SlotSet? HeldElsewhere { get; set; }

    /// <summary>Adopts a newer topology: for slots that have changed, earlier merges do not count any more.</summary>
    public void Follow(Ring ring)
    {
        var changed = SlotSet.ChangedAfter(ring.Topology, _ring.Topology.Epoch.Number);
        _ring = ring;
        foreach (var slot in changed.Slots())
        {
            _knowing[slot.Index] = default;
            _any[slot.Index] = default;
        }

        Stayed.ExceptWith(changed);
        HeldElsewhere?.UnionWith(changed);
        _useless.Clear();
        Stay();
    }

    /// <summary>Marks a slot of which something is lost, or may be: earlier merges do not count.</summary>
    public void Lose(Slot slot)
    {
        Lacking.Add(slot);
        Forget(slot);
    }

    /// <summary>
    /// Returns those of the slots that an exchange with another owner could help with: they are not known, or must be merged, and have not
    /// been merged from that owner yet.
    /// </summary>
    public SlotSet WantedFrom(NodeId other, SlotSet slots)
    {
        var wanted = Lacking.Copy();
        wanted.UnionWith(Staying);
        wanted.IntersectWith(slots);
        wanted.ExceptWith(UselessFrom(other));
        return wanted;
    }

    /// <summary>
    /// Notes that an exchange with another owner has settled a slot. <paramref name="knew"/>: true if that owner had lost nothing when the
    /// exchange began. <paramref name="hasStood"/>: true if its floor has not moved since; otherwise it may have purged something before
    /// the comparison, and the exchange does not count. Returns true if this makes the slot known again.
    /// </summary>
    public bool Merged(NodeId from, Slot slot, bool knew, bool hasStood)
    {
        var position = _ring.AllOwners(slot).IndexOf(from);
        var isLacking = Lacking.Contains(slot);
        if (!(isLacking || Staying.Contains(slot)) || !hasStood || position < 0 || from == _self)
        {
            return false;
        }

        _any[slot.Index].Add(position);
        if (knew)
        {
            _knowing[slot.Index].Add(position);
        }

        UselessFrom(from).Add(slot);
        var sources = SourcesOf(slot);
        if (Staying.Contains(slot) && (sources.CoverMove() || sources.AreAllOldOwners))
        {
            Staying.Remove(slot);
            Stayed.Add(slot);
        }

        var isKnown = isLacking && (sources.CoverLoss() || (sources.AreAllOwners && IsNowhereElse(slot)));
        if (isKnown)
        {
            Lacking.Remove(slot);
            Forget(slot);
        }

        return isKnown;
    }

    // Rule 7: finds the slots that this owner keeps and must merge.
    private void Stay()
    {
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            Staying[row] = 0;
        }

        if (_ring.Topology.MovingCount == 0)
        {
            return;
        }

        foreach (var slot in _ring.SlotsOf(_self))
        {
            if (!Stayed.Contains(slot) && RefillSources.MustMerge(_ring, slot, _self))
            {
                // After the loss of a region, no other owner may be left to merge from.
                (SourcesOf(slot).AreAllOldOwners ? Stayed : Staying).Add(slot);
            }
        }
    }

    private RefillSources SourcesOf(Slot slot) => new(_ring, slot, _self, _knowing[slot.Index], _any[slot.Index]);

    private bool IsNowhereElse(Slot slot) => _ring.Topology.SinceOf(slot) == 1 || HeldElsewhere?.Contains(slot) == false;

    private void Forget(Slot slot)
    {
        _knowing[slot.Index] = default;
        _any[slot.Index] = default;
        foreach (var (other, useless) in _useless)
        {
            if (_ring.IsOwner(slot, other))
            {
                useless.Remove(slot);
            }
        }
    }

    private SlotSet UselessFrom(NodeId other)
    {
        if (!_useless.TryGetValue(other, out var useless))
        {
            _useless.Add(other, useless = SlotSet.All());
            useless.ExceptWith(SlotSet.OwnedBy(_ring, other));
            var wanted = Lacking.Copy();
            wanted.UnionWith(Staying);
            foreach (var slot in wanted.Slots())
            {
                if (
                    _any[slot.Index].Count > 0
                    && _ring.AllOwners(slot).IndexOf(other) is >= 0 and var position
                    && _any[slot.Index].Has(position)
                )
                {
                    useless.Add(slot);
                }
            }
        }

        return useless;
    }
}
