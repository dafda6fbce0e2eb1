using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>Compares how two topologies place copies.</summary>
internal static class PlacementComparison
{
    /// <summary>
    /// True if both topologies belong to the same cluster and have the same members, in the same zones and with the same weights, and the
    /// same number of copies. Their owners may differ. If the first has regions or local prefixes, the second has the same. If the second
    /// has regions, R and W are the same too, since regions allow no others.
    /// </summary>
    public static bool AreAlike(Topology one, Topology other)
    {
        if (
            one.ClusterId != other.ClusterId
            || one.Quorums.Copies != other.Quorums.Copies
            || (!one.Regions.IsNone && !one.Regions.IsSameAs(other.Regions))
            || (!other.Regions.IsEmpty && one.Quorums != other.Quorums)
            || one.Members.Length != other.Members.Length
            || !one.Owners.Nodes.SequenceEqual(other.Owners.Nodes)
        )
        {
            return false;
        }

        for (var i = 0; i < one.Members.Length; i++)
        {
            var its = one.Members[i];
            var others = other.Members[i];
            if (its.Id != others.Id || its.Zone != others.Zone || its.Weight != others.Weight)
            {
                return false;
            }
        }

        return true;
    }
}
