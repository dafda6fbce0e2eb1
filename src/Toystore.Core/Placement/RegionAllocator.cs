namespace Toystore.Core.Placement;

/// <summary>A method of the <see cref="Allocator"/> that returns the owners of all slots.</summary>
internal delegate OwnerTable Allocation(IReadOnlyCollection<Member> members, int copies, OwnerTable? previous);

/// <summary>
/// Runs the <see cref="Allocator"/> once for each region, so a change in one region moves nothing in another. A slot's list begins with
/// its voters, which come from the front of each voting region's list.
/// </summary>
internal static class RegionAllocator
{
    /// <param name="members">The members that may own slots.</param>
    /// <param name="copies">The number of copies in a cluster without regions.</param>
    /// <param name="layout">The regions, which may be none.</param>
    /// <param name="previous">The present owners, from which as little as possible is moved; null to found a cluster.</param>
    /// <param name="allocate">The method of the allocator for one region.</param>
    public static OwnerTable Allocate(Member[] members, int copies, RegionLayout layout, OwnerTable? previous, Allocation allocate)
    {
        if (layout.IsEmpty)
        {
            return allocate(members, copies, previous);
        }

        NodeId[] nodes = [.. members.Select(static member => member.Id).Order()];
        var shares = new List<RegionOwners>();
        foreach (var name in layout.Voting.Union(layout.All.Select(static region => region.Name)))
        {
            var inRegion = Array.FindAll(members, member => member.Region == name);
            if (inRegion.Length > 0)
            {
                var present = previous?.Among([.. inRegion.Select(static member => member.Id).Order()]);
                var table = allocate(inRegion, layout.Find(name)!.Copies, present?.Copies > 0 ? present : null);
                var places = Array.ConvertAll(table.Nodes.ToArray(), id => (ushort)Array.BinarySearch(nodes, id));
                shares.Add(new RegionOwners(table, places, Math.Min(layout.VotersIn(name), inRegion.Length)));
            }
        }

        var voters = shares.Sum(static share => share.Voters);
        var joined = new OwnerTable.Builder(nodes);
        Span<ushort> row = stackalloc ushort[Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var nextVoter = 0;
            var end = voters;
            foreach (var share in shares)
            {
                var owners = share.Table.Owners(slot);
                for (var position = 0; position < owners.Length; position++)
                {
                    row[position < share.Voters ? nextVoter++ : end++] = share.Places[owners[position]];
                }
            }

            joined.Add(row[..end], nonVoters: end - voters);
        }

        return joined.Finish();
    }

    /// <summary>The owners in one region, the position of each of its members among all nodes, and the number of its voters.</summary>
    private sealed record RegionOwners(OwnerTable Table, ushort[] Places, int Voters);
}
