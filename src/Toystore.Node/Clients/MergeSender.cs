using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Merging;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>
/// Brings an operation to the <see cref="Merger"/> of its slot's first owner in reach, or else to that of a stand-in. All nodes on one side
/// of a partition make the same choice, so the operations of a key meet there. Safe to call from any thread.
/// </summary>
internal sealed class MergeSender(
    Merger own,
    IPeers peers,
    Reach reach,
    TopologyLearner learner,
    CurrentCluster current,
    NodeLimits limits,
    TimeProvider time
)
{
    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(10);
    private static readonly Reply NoOwner = Errors.Of(ErrorCause.Unavailable, "No owner of the key can be reached; nothing was done.");
    private static readonly Reply Unsettled = Errors.Of(ErrorCause.Busy, "The owners of the key are changing, or slow; nothing was done.");

    /// <summary>Runs an operation in a slot. See <see cref="Merger.RunAsync(ClusterSnapshot, Slot, Operation, bool, Deadline)"/>.</summary>
    public async Task<Reply> RunAsync(Slot slot, Operation operation)
    {
        var deadline = Deadline.After(limits.Timeout + limits.TimeoutOf(8 * operation.Bytes), time); // a read and then a write
        while (!deadline.HasPassed(time))
        {
            var reply = await TryInTurnAsync(slot, operation, deadline);
            if (reply is not Reply.Skipped)
            {
                return reply;
            }

            await Task.Delay(BetweenTries, time);
        }

        return Unsettled;
    }

    // The future owners of a moving slot come after its owners, and before the other members.
    private static List<NodeId> CandidatesOf(ClusterSnapshot cluster, Slot slot)
    {
        List<NodeId> candidates = [.. cluster.Ring.AllOwners(slot)];
        foreach (var member in cluster.Ring.PreferenceList(slot).StandIns)
        {
            candidates.Add(member);
        }

        return candidates;
    }

    private async Task<Reply> TryInTurnAsync(Slot slot, Operation operation, Deadline deadline)
    {
        var now = current.Now;
        var cluster = reach.GivesUpVoters(now, slot) ? now.Fallback : now;
        var acceptsStale = (limits.StaleReads || now.Topology.Quorums is { Reads: 1, Overlap: false }) && !operation.RefusesStale;
        Reply? refusal = null;
        foreach (var node in CandidatesOf(cluster, slot).Where(node => cluster.IsMember(node) && !reach.IsSuspect(node)))
        {
            var reply =
                node == cluster.Self
                    ? await own.RunAsync(cluster, slot, operation, acceptsStale, deadline)
                    : await AskAsync(cluster, node, slot, operation, acceptsStale, deadline);

            // Another node's disk may well take the write.
            if (reply is not (null or Reply.Error { Cause: ErrorCause.DiskFull or ErrorCause.ReadOnly }))
            {
                return reply;
            }

            refusal ??= reply;
        }

        return refusal ?? NoOwner;
    }

    // Returns null if the node has changed nothing, so that the next one may run the operation.
    private async Task<Reply?> AskAsync(
        ClusterSnapshot cluster,
        NodeId node,
        Slot slot,
        Operation operation,
        bool acceptsStale,
        Deadline deadline
    )
    {
        var request = new PeerRequest.Merge(slot, OperationCodec.Encode([operation]), cluster.View == OwnerView.Fallback, acceptsStale);
        var answer = await peers.CallAsync(node, cluster.EpochOf(slot), request, deadline, CancellationToken.None);
        if (answer is PeerReply.Merged(var bytes) && OperationCodec.DecodeReplies(bytes) is [var reply])
        {
            return reply;
        }

        if (!FailedCalls.IsNotTaken(answer) && operation.IsWrite)
        {
            return Errors.MaybeDone($"{node} was asked to run it: {FailedCalls.Describe(answer)}");
        }

        return await learner.LearnFromAsync(cluster, node, answer, deadline) is null ? null : Reply.SendAgain.Instance;
    }
}
