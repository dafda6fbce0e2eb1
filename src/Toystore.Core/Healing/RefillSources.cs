using Toystore.Core.Placement;
using Toystore.Core.Quorum;

namespace Toystore.Core.Healing;

/// <summary>
/// The other owners of a slot from which one owner has merged, and whether they are enough. A write is acknowledged within one group, so
/// each group is counted by itself (docs/protocols/regions.md, rules 9 and 10).
/// </summary>
/// <param name="ring">The whole ring.</param>
/// <param name="slot">The slot.</param>
/// <param name="self">The owner that merges.</param>
/// <param name="knowing">The sources that had lost nothing, as positions among all owners of the slot.</param>
/// <param name="any">All sources.</param>
internal readonly struct RefillSources(Ring ring, Slot slot, NodeId self, OwnerSet knowing, OwnerSet any)
{
    /// <summary>True if all other owners in all regions are sources, whatever they knew.</summary>
    public bool AreAllOwners => HasAll(ring.AllOwners(slot));

    /// <summary>True if all other old owners in all regions are sources, whatever they knew.</summary>
    public bool AreAllOldOwners => HasAll(ring.Placement(slot).Old);

    /// <summary>True if an owner that keeps a moving slot has to merge it before stage 2 (moves.md, rule 7).</summary>
    public static bool MustMerge(Ring ring, Slot slot, NodeId owner)
    {
        for (var group = 0; group < ring.Groups.Count; group++)
        {
            if (MustMerge(ring.Groups[group].Placement(slot), owner))
            {
                return ring.Placement(slot).Old.Contains(owner);
            }
        }

        return false;
    }

    /// <summary>True if the sources have every write of each of the owner's groups. An owner in no group follows the voters.</summary>
    public bool CoverLoss()
    {
        var isInGroup = false;
        for (var group = 0; group < ring.Groups.Count; group++)
        {
            var placement = ring.Groups[group].Placement(slot);
            if (placement.All.Contains(self))
            {
                isInGroup = true;
                if (!Cover(placement))
                {
                    return false;
                }
            }
        }

        return isInGroup || Cover(ring.Voters.Placement(slot));
    }

    /// <summary>True if the sources and the owner's own copy have every write of each group in which it must merge.</summary>
    public bool CoverMove()
    {
        for (var group = 0; group < ring.Groups.Count; group++)
        {
            var placement = ring.Groups[group].Placement(slot);
            var own = placement.Old.Contains(self) ? 1 : 0;
            if (MustMerge(placement, self) && Count(placement.Old) + own < placement.OldQuorums.Covering)
            {
                return false;
            }
        }

        return true;
    }

    private static bool MustMerge(in SlotPlacement group, NodeId owner) =>
        group.Stage == MoveStage.ReadOld && group.New.Contains(owner) && (!group.Old.Contains(owner) || group.StayersMerge);

    private bool Cover(in SlotPlacement group) =>
        Count(group.Old) >= group.OldQuorums.Covering
        || (group.Stage == MoveStage.ReadNew && Count(group.New) >= group.NewQuorums.Covering);

    private int Count(ReadOnlySpan<NodeId> owners)
    {
        var count = 0;
        foreach (var owner in owners)
        {
            count += owner != self && knowing.Has(ring.AllOwners(slot).IndexOf(owner)) ? 1 : 0;
        }

        return count;
    }

    // An owner that is no member any more counts as a lost disk.
    private bool HasAll(ReadOnlySpan<NodeId> owners)
    {
        foreach (var owner in owners)
        {
            if (owner != self && !any.Has(ring.AllOwners(slot).IndexOf(owner)) && ring.Member(owner) is not null)
            {
                return false;
            }
        }

        return true;
    }
}
