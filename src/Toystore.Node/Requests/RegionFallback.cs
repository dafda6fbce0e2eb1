using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Requests;

/// <summary>
/// Decides when a sloppy request for a global key uses the owners in its client's region instead of the voters (regions.md, rule 3). Only
/// the client's node decides. A region whose owners are the voters falls back on stand-ins, as a cluster without regions does.
/// </summary>
internal static class RegionFallback
{
    /// <summary>True if too few voters are up even for a read, so that only <see cref="RelayVoters"/> are worth trying.</summary>
    public static bool SkipsVoters(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot) =>
        cluster.Region is not null && parts.LacksReaders(cluster, slot, cluster.Ring.QuorumsOf(slot).Reads) && HasOwnGroup(cluster, slot);

    /// <summary>
    /// Returns the voters that may have a majority although this node has none. A voter asks no other, as in <see cref="LeaderSearch"/>.
    /// </summary>
    public static IEnumerable<NodeId> RelayVoters(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot) =>
        cluster.Ring.Owners(slot).Contains(cluster.Self)
            ? []
            : cluster.Ring.Owners(slot).ToArray().Where(voter => parts.Reaches(cluster, voter));

    /// <summary>True if a request that has failed at the voters goes on in the region. A moving slot needs its future voters too.</summary>
    public static bool GivesUpVoters(this CoordinationParts parts, ClusterSnapshot cluster, Slot slot) =>
        HasOwnGroup(cluster, slot) && parts.Lacks(cluster, slot, OwnersNeeded.Of(cluster, slot));

    private static bool HasOwnGroup(ClusterSnapshot cluster, Slot slot) =>
        cluster.View == OwnerView.Voters
        && !AreNear(cluster, cluster.Ring.AllOwners(slot))
        && AreNear(cluster, cluster.Fallback.Ring.AllOwners(slot));

    private static bool AreNear(ClusterSnapshot cluster, ReadOnlySpan<NodeId> owners)
    {
        foreach (var owner in owners)
        {
            if (!cluster.IsNear(owner))
            {
                return false;
            }
        }

        return true;
    }
}
