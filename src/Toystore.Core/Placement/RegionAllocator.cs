namespace Toystore.Core.Placement;

/// <summary>
/// Runs the <see cref="Allocator"/> once for each region, so a change in one region moves nothing in another. A slot's list begins with
/// its voters, which come from the front of each voting region's list.
/// </summary>
internal static class RegionAllocator
{
    /// <param name="members">The members that may own slots.</param>
    /// <param name="layout">The regions.</param>
    /// <param name="previous">The present owners, from which as little as possible is moved; null to found a cluster.</param>
    public static OwnerTable Allocate(Member[] members, RegionLayout layout, OwnerTable? previous)
    {
        NodeId[] nodes = [.. members.Select(static member => member.Id).Order()];
        var shares = new List<Share>();
        foreach (var name in layout.Voting.Union(layout.All.Select(static region => region.Name)))
        {
            var inRegion = Array.FindAll(members, member => member.Region == name);
            if (inRegion.Length > 0)
            {
                var table = Allocator.Allocate(inRegion, layout.Find(name)!.Copies, Among(previous, inRegion));
                var places = Array.ConvertAll(table.Nodes.ToArray(), id => (ushort)Array.BinarySearch(nodes, id));
                shares.Add(new Share(table, places, Math.Min(layout.VotersIn(name), inRegion.Length)));
            }
        }

        var voters = shares.Sum(static share => share.Voters);
        var joined = new OwnerTable.Builder(nodes);
        Span<ushort> row = stackalloc ushort[Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var (nextVoter, end) = (0, voters);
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

    // Returns the part of a table that names some members; null if it names none of them.
    private static OwnerTable? Among(OwnerTable? table, Member[] members)
    {
        if (table is null)
        {
            return null;
        }

        var nodes = table.Nodes.ToArray();
        var isKept = Array.ConvertAll(nodes, members.Select(static member => member.Id).ToHashSet().Contains);
        var kept = new OwnerTable.Builder(nodes);
        Span<ushort> buffer = stackalloc ushort[Quorums.CopiesMax];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            kept.Add(table.OwnersAmong(slot, isKept, buffer));
        }

        return kept.Finish() is { Copies: > 0 } part ? part : null;
    }

    /// <summary>The owners in one region, the position of each of its members among all nodes, and the number of its voters.</summary>
    private sealed record Share(OwnerTable Table, ushort[] Places, int Voters);
}
