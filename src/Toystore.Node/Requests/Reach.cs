using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;

namespace Toystore.Node.Requests;

/// <summary>This node's reach to the owners of a slot. An owner is likely to answer, in doubt, or out of reach.</summary>
/// <remarks>
/// A guess is enough to choose whom to ask. A fallback or a stale read gives up the one order, so it needs evidence: owners that are out of
/// reach, or that have said that they cannot help (docs/protocols/fallback.md). A timeout only puts an owner in doubt.
/// </remarks>
internal static class Reach
{
    /// <summary>True if an owner is likely to answer this node.</summary>
    public static bool Reaches(this CoordinationParts parts, ClusterSnapshot cluster, NodeId owner) =>
        owner == cluster.Self
        || (cluster.IsMember(owner) && parts.Peers.Health(owner) is { IsCountedOn: true, State: not PeerState.Suspect });

    /// <summary>
    /// True if there is evidence that an owner cannot be reached (<see cref="PeerHealth.IsOutOfReach"/>). This node counts as such while
    /// its own disk is lost.
    /// </summary>
    public static bool IsOutOfReach(this CoordinationParts parts, ClusterSnapshot cluster, NodeId owner) =>
        owner == cluster.Self ? parts.IsInDoubt() : !cluster.IsMember(owner) || parts.Peers.Health(owner).IsOutOfReach;

    /// <summary>True if a majority of a slot's owners, and enough for a read and a write, are likely to answer this node.</summary>
    public static bool ReachesMajority(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot)
    {
        var doubted = 0;
        foreach (var owner in cluster.Ring.Owners(slot))
        {
            doubted += parts.Reaches(cluster, owner) ? 0 : 1;
        }

        return doubted < PlainOrder.Witnesses(cluster.Ring.QuorumsOf(slot));
    }

    /// <summary>True if so many owners of a slot are out of reach that a plain request cannot be ordered.</summary>
    public static bool LacksMajority(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot) =>
        parts.CountOutOfReach(cluster, slot) >= PlainOrder.Witnesses(cluster.Ring.QuorumsOf(slot));

    /// <summary>True if fewer than <paramref name="needed"/> of the owners that answer a slot's reads may be within reach.</summary>
    public static bool LacksReaders(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot, int needed) =>
        cluster.Ring.Owners(slot).Length - parts.CountOutOfReach(cluster, slot) < needed;

    /// <summary>True if some of the owners that a write needs are out of reach.</summary>
    public static bool Lacks(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot, OwnersNeeded needed) =>
        needed.Missing(cluster, slot, owner => !parts.IsOutOfReach(cluster, owner)) > 0;

    /// <summary>Returns the number of owners that answer a slot's reads, and are out of reach.</summary>
    public static int CountOutOfReach(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot)
    {
        var count = 0;
        foreach (var owner in cluster.Ring.Owners(slot))
        {
            count += parts.IsOutOfReach(cluster, owner) ? 1 : 0;
        }

        return count;
    }
}
