namespace Toystore.Core.Placement;

/// <summary>
/// Plans the first move of a slot whose voters were lost with their region. Copies can take hours, and the slot has no quorum meanwhile.
/// So it first moves to the owners that it has left, and only then to its goal (docs/protocols/regions.md, rule 10).
/// </summary>
internal static class Failover
{
    /// <summary>Returns the surviving owners with new voters among them; empty if the slot needs no failover, or none can vote.</summary>
    public static OwnerList Survivors(Topology topology, OwnerList owners)
    {
        var layout = topology.Regions;
        if (layout.IsEmpty || !IsNeeded(topology, owners.Voters.ToArray()))
        {
            return OwnerList.Empty;
        }

        var left = Array.FindAll(owners.All, id => topology.Member(id) is not null);
        NodeId[] voters = [.. layout.Voting.SelectMany(VotersIn)];
        return voters.Length == 0 ? OwnerList.Empty : new OwnerList([.. voters.Union(left)], left.Length - voters.Length);

        IEnumerable<NodeId> VotersIn(string region) => left.Where(id => topology.RegionOf(id) == region).Take(layout.VotersIn(region));
    }

    private static bool IsNeeded(Topology topology, NodeId[] voters) =>
        voters.Count(id => topology.Member(id) is not null) < topology.Quorums.ForOwners(voters.Length).Writes
        && voters.Any(id => !topology.Regions.Voting.Contains(topology.RegionOf(id)));
}
