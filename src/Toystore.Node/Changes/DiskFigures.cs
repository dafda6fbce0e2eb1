using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>
/// The free space on the members' disks, as the members report it, and the estimated size of one copy of each slot. An owner's used bytes,
/// divided by its number of copies, give its average; a slot's size is the mean over those of its owners that reported.
/// </summary>
internal sealed class DiskFigures
{
    private readonly Dictionary<NodeId, long> _free = [];
    private readonly HashSet<NodeId> _silent = [];

    /// <param name="moves">The topology, with its copies counted.</param>
    /// <param name="status">The members' reports; null if the members were not asked.</param>
    /// <param name="reserve">The bytes that each disk keeps free.</param>
    public DiskFigures(MovesLeft moves, ClusterStatus? status, long reserve)
    {
        var topology = moves.Topology;
        var nodes = topology.Owners.Nodes;
        var sizes = new double[nodes.Length];
        Array.Fill(sizes, double.NaN);
        foreach (var member in status?.Members ?? [])
        {
            if (!NodeId.TryParse(member.Id, out var id))
            {
                continue;
            }

            if (member.Node is not { } node)
            {
                _silent.Add(id);
                continue;
            }

            _free[id] = Math.Max(0, node.BytesFree - reserve);
            if (nodes.BinarySearch(id) is >= 0 and var place && moves[place].Has is > 0 and var copies)
            {
                sizes[place] = (double)node.BytesUsed / copies;
            }
        }

        var known = sizes.Where(double.IsFinite).ToArray();
        var mean = known.Length == 0 ? 0 : known.Average();
        SlotBytes = new long[Slot.Count];
        for (var i = 0; i < Slot.Count; i++)
        {
            var sum = 0.0;
            var count = 0;
            foreach (var owner in MovesLeft.Holders(topology, new Slot((ushort)i)))
            {
                if (double.IsFinite(sizes[owner]))
                {
                    sum += sizes[owner];
                    count++;
                }
            }

            SlotBytes[i] = (long)Math.Ceiling(count == 0 ? mean : sum / count);
        }

        CopyBytes = mean;
    }

    /// <summary>The estimated bytes in one copy of each slot.</summary>
    public long[] SlotBytes { get; }

    /// <summary>The estimated bytes in one copy of an average slot.</summary>
    public double CopyBytes { get; }

    /// <summary>True if the member was asked and did not answer.</summary>
    public bool IsAway(NodeId node) => _silent.Contains(node);

    /// <summary>Returns the free bytes on a member's disk, without the reserve; null if the member did not report them.</summary>
    public long? Free(NodeId node) => _free.TryGetValue(node, out var free) ? free : null;
}
