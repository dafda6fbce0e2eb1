using Toystore.Core.Placement;

namespace Toystore.Simulation.Histories;

/// <summary>How a disk came to hold less than it did, without any fault of the node.</summary>
internal enum DiskLoss
{
    /// <summary>The process ended and nothing else: what was visible still is.</summary>
    Nothing,

    /// <summary>What was not on the platter is gone.</summary>
    PowerCut,

    /// <summary>Everything is gone.</summary>
    Wiped,

    /// <summary>Everything is as it was before.</summary>
    RolledBack,

    /// <summary>A record cannot be read any more.</summary>
    Garbled,
}

/// <summary>A disk's loss of a write, with the owners at that moment.</summary>
internal readonly record struct Loss(long Moment, int Node, DiskLoss How, Ring Ring)
{
    /// <summary>True if the node owned a slot only outside a group, so that the group's quorums did not count on it.</summary>
    public bool IsOutside(Group group, Slot slot)
    {
        // The ring that removes a lost region no longer has that region's group, and returns the voters instead.
        var id = DotLedger.IdOf(Node);
        var wasInGroup = group.IsLocal && Ring.Topology.FormerMember(id)?.Region == group.Region;
        return !wasInGroup && Ring.IsOwner(slot, id) && !group.In(Ring).IsOwner(slot, id);
    }
}
