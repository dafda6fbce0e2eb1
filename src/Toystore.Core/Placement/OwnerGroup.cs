namespace Toystore.Core.Placement;

/// <summary>
/// The owners of each slot among which some requests form their quorums: the voters, or the owners in one region. Without regions there is
/// one group, with all owners.
/// <para>
/// A region that has no owner of a slot uses the slot's voters. So adding a region moves its group from the voters to its own owners, and
/// removing it moves the group back. The rules of moves apply to each group by itself, and need no special case for either.
/// </para>
/// </summary>
/// <param name="Region">The name of the region; null for the voters.</param>
/// <param name="Owners">The group's present owners.</param>
/// <param name="Gaining">The owners that the group moves to; none for a slot whose move does not change this group.</param>
internal sealed record OwnerGroup(string? Region, OwnerTable Owners, OwnerTable Gaining)
{
    /// <summary>Returns the voters, and then the group of each region that has members and is no witness.</summary>
    public static OwnerGroup[] Of(Topology topology)
    {
        if (topology.Regions.IsEmpty)
        {
            return [new OwnerGroup(null, topology.Owners, topology.Gaining)];
        }

        var inhabited = topology.Members.ToArray().Select(static member => member.Region).ToHashSet();
        var serving = topology.Regions.All.Where(region => !region.IsWitness && inhabited.Contains(region.Name));
        return [Of(topology, region: null), .. serving.Select(region => Of(topology, region.Name))];
    }

    /// <summary>True if a member is in the group's region, or for the voters in a voting region.</summary>
    public bool Includes(Member member, RegionLayout layout) =>
        Region is null ? layout.Voting.Contains(member.Region) : member.Region == Region;

    private static OwnerGroup Of(Topology topology, string? region)
    {
        var nodes = topology.Owners.Nodes.ToArray();
        var isInRegion = Array.ConvertAll(nodes, node => region is not null && topology.RegionOf(node) == region);
        var owners = new OwnerTable.Builder(nodes);
        var gaining = new OwnerTable.Builder(nodes);
        Span<ushort> buffer = stackalloc ushort[2 * Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var present = Select(topology.Owners, slot, isInRegion, buffer);
            var coming = Select(topology.Gaining, slot, isInRegion, buffer[Quorums.CopiesMax..]);
            owners.Add(present);
            gaining.Add(Placements.AreSame(present, coming) ? [] : coming);
        }

        return new OwnerGroup(region, owners.Finish(), gaining.Finish());
    }

    private static ReadOnlySpan<ushort> Select(OwnerTable table, int slot, bool[] isInRegion, Span<ushort> buffer) =>
        table.OwnersAmong(slot, isInRegion, buffer) is { IsEmpty: false } owners ? owners : table.Voters(slot);
}
