using Toystore.Core.Placement;
using Toystore.Node.Changes;

namespace Toystore.Node.Operators;

/// <summary>Describes the regions of a cluster to operators.</summary>
internal static class LayoutReport
{
    /// <summary>Returns the status of the regions; null if there are none.</summary>
    public static LayoutStatus? Of(Topology topology, IReadOnlyList<MemberStatus> members)
    {
        var layout = topology.Regions;
        return layout.IsEmpty
            ? null
            : new LayoutStatus(
                [.. layout.All.Select(region => Of(region, topology, members))],
                layout.Voting,
                layout.LocalPrefixes,
                Enumerable.Range(0, Slot.Count).Count(slot => Differs(topology.Gaining, slot) || Differs(topology.Goal, slot))
            );

        bool Differs(OwnerTable coming, int slot) =>
            coming.Voters(slot) is { IsEmpty: false } voters && !voters.SequenceEqual(topology.Owners.Voters(slot));
    }

    private static RegionStatus Of(Region region, Topology topology, IReadOnlyList<MemberStatus> members)
    {
        var own = members.Where(member => member.Region == region.Name).Select(static member => member.Id).ToHashSet();
        var up = members.Where(static member => member.Reachable).Select(static member => member.Id).ToHashSet();
        var loss = new RegionLoss(topology, region, node => up.Contains(node.ToString()));
        var lag = members.Max(member => member.Node?.Lag?.FirstOrDefault(each => each.Region == region.Name)?.OldestSeconds);
        return new RegionStatus(
            region.Name,
            RoleOf(region, topology.Regions),
            own.Count,
            own.Count(up.Contains),
            loss.VotingSlots,
            lag,
            loss.Consequences
        );
    }

    private static string RoleOf(Region region, RegionLayout layout) =>
        region.IsLeaving ? "leaving"
        : region.IsWitness ? "witness"
        : region.Name == layout.Home ? "home"
        : layout.Voting.Contains(region.Name) ? "voter"
        : "follower";
}
