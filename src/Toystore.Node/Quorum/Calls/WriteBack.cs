using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>Sends owners the data that a read found them to lack (Dynamo §5, read repair).</summary>
internal static class WriteBack
{
    /// <summary>
    /// Sends the merged content of a read to the owners that answered and lack some of it, and to <paramref name="also"/>. If
    /// <paramref name="onlyStale"/> is false, sends it to every owner not known to hold it: while the slot moves, also to those that no
    /// read asks. <paramref name="stamps"/>: the owners' known stamps from before the read, if this write completes the records of those
    /// that reported a loss; otherwise null. It completes no other owner's record, which may have been damaged and lost a write since that
    /// owner answered.
    /// </summary>
    public static QuorumWriteCall Begin(
        QuorumWriteCallServices quorumWriteCallServices,
        NodeLimits limits,
        ClusterSnapshot cluster,
        Key key,
        ReadQuorum read,
        OwnersNeeded needed,
        Deadline deadline,
        bool onlyStale,
        OwnerSet also = default,
        MissedCopy missedCopy = MissedCopy.Leave,
        IReadOnlyDictionary<int, ulong>? stamps = null
    )
    {
        var slot = Slot.Of(key);
        var self = cluster.PositionOfSelf(slot);
        var owners = cluster.Ring.AllOwners(slot).Length;
        var readable = cluster.Ring.Owners(slot).Length;
        var request = new PeerRequest.Store(key, read.Merged, limits.Durability.ToStore(), TellHigher: false, Completes: false);
        var quorumCall = new QuorumWriteCall(quorumWriteCallServices, cluster, request, needed, deadline, missedCopy);
        for (var owner = 0; owner < owners; owner++)
        {
            var (holds, isStale) = owner < readable ? (read.HoldsMerged(owner), read.IsStale(owner)) : default;
            var restores = stamps is not null && ((owner < readable && read.IsUnknowing(owner)) || also.Has(owner));
            var stamp = stamps?.GetValueOrDefault(owner) ?? 0;
            if (holds)
            {
                quorumCall.Holds(owner);
            }
            else if (onlyStale && !isStale && !also.Has(owner))
            {
                quorumCall.Skip(owner);
            }
            else if (owner == self)
            {
                quorumCall.MergeHere(owner, restores, stamp);
            }
            else
            {
                quorumCall.Send(owner, restores, stamp);
            }
        }

        return quorumCall;
    }
}
