using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;

namespace Toystore.Node.Quorum;

/// <summary>
/// The owners that have to hold a write: W of the slot's current owners and, while the slot moves, also W of its future ones
/// (docs/protocols/moves.md, rule 6). Owners are positions in <see cref="Ring.AllOwners"/>; an owner in both sets counts in both.
/// </summary>
/// <param name="Old">The current owners of the slot.</param>
/// <param name="OfOld">The number of them that is needed.</param>
/// <param name="New">The future owners of the slot; none if it is settled.</param>
/// <param name="OfNew">The number of them that is needed.</param>
internal readonly record struct OwnersNeeded(OwnerSet Old, int OfOld, OwnerSet New, int OfNew)
{
    /// <summary>
    /// Returns the owners that a write of a slot needs. <paramref name="asked"/>: the W that the client asks for, limited to the size of
    /// each set; <paramref name="isStrict"/>: true to require no less than what overlaps with strict reads.
    /// </summary>
    public static OwnersNeeded Of(ClusterSnapshot cluster, Slot slot, int? asked = null, bool isStrict = false)
    {
        if (cluster.Ring.StageOf(slot) == MoveStage.Settled)
        {
            var quorums = cluster.Ring.QuorumsOf(slot);
            return new OwnersNeeded(OwnerSet.First(quorums.Copies), Writes(quorums, asked, isStrict), default, 0);
        }

        var placement = cluster.Ring.Placement(slot);
        return new OwnersNeeded(
            PositionsOf(placement.Old, placement.All),
            Writes(placement.OldQuorums, asked, isStrict),
            PositionsOf(placement.New, placement.All),
            Writes(placement.NewQuorums, asked, isStrict)
        );
    }

    /// <summary>
    /// Returns a quorum of any <paramref name="needed"/> of the first <paramref name="owners"/> owners, current or future.
    /// </summary>
    public static OwnersNeeded Any(int owners, int needed) => new(OwnerSet.First(owners), needed, default, 0);

    /// <summary>Returns the readable owners of a slot whose promises are a quorum.</summary>
    public static OwnersNeeded Promises(ClusterSnapshot cluster, Slot slot)
    {
        var owners = cluster.Ring.Owners(slot).Length;
        return Any(owners, Math.Max((owners / 2) + 1, cluster.Ring.QuorumsOf(slot).Strict.Reads));
    }

    /// <summary>The W reported to clients: the larger of the two sets' quorums.</summary>
    public int Most => Math.Max(OfOld, OfNew);

    /// <summary>Starts to count the owners that hold the write.</summary>
    public WriteQuorum Begin() => OfNew == 0 ? new WriteQuorum(Old.Count, OfOld) : new WriteQuorum(Old, OfOld, New, OfNew);

    /// <summary>
    /// Returns the smallest number of stand-ins that would complete the quorum with these owners; 0 if the owners are enough.
    /// </summary>
    public int Missing(OwnerSet owners)
    {
        var ofOld = Math.Max(0, OfOld - (Old & owners).Count);
        var ofNew = Math.Max(0, OfNew - (New & owners).Count);
        var inBoth = Math.Min(((Old & New) - owners).Count, Math.Min(ofOld, ofNew));
        return ofOld + ofNew - inBoth;
    }

    private static int Writes(Quorums quorums, int? asked, bool isStrict)
    {
        var writes = Math.Min(asked ?? quorums.Writes, quorums.Copies);
        return isStrict ? Math.Max(writes, quorums.Strict.Writes) : writes;
    }

    private static OwnerSet PositionsOf(ReadOnlySpan<NodeId> some, ReadOnlySpan<NodeId> all)
    {
        var positions = default(OwnerSet);
        foreach (var owner in some)
        {
            positions.Add(all.IndexOf(owner));
        }

        return positions;
    }
}
