using System.Runtime.InteropServices;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>Orders the writes of a batch with rounds (<see cref="PlainOrder"/>).</summary>
internal sealed partial class BatchedWrites
{
    private static readonly WriteOutcome.Unknown UnorderedHere = new(1, 1, "It was delayed, and an atomic operation may have missed it.");

    private OwnNotices? _notices; // null if the store, or a write that goes on alone, may still use the last ones
    private ulong _lastNotice;
    private HybridTime _adoptedMark; // the highest mark that owners have answered with
    private long _began;
    private bool _isPrompt;

    /// <summary>Returns a new name for the notice of a write.</summary>
    public ulong NextNotice() => _lastNotice = _lastNotice == 0 ? _services.Replica.Holds.NewName() : _lastNotice + 2;

    private bool TryJoinInOrder(ref BatchedWrite write, BatchCalls? questions)
    {
        if (write.Question >= 0)
        {
            if (!_isPrompt || questions![write.Question].Reply is not PeerReply.LastWrite answer || !PlainOrder.HasLeftNotice(answer))
            {
                return false;
            }

            // Raise the clock to the other owner's mark, below which it refuses writes. An ordered write gets no second dot.
            if (answer.Mark > _adoptedMark)
            {
                _adoptedMark = answer.Mark;
                _services.Replica.Adopt(_adoptedMark);
            }
        }

        _notices ??= new OwnNotices(_services.Replica.Holds);
        return _notices.TryJoin(_group!, write.Place, write.Plain, write.Notice, out write.OwnNotice);
    }

    // True if enough copies of a write count. `own`: the answer of this node's disk; null while it is awaited.
    private bool HasWitnesses(in BatchedWrite write, StoreWrite? own) =>
        write.Notice == 0
        || _replication!.HasWitnesses(write.Sent!.Value, own == StoreWrite.Done ? _notices![write.OwnNotice] : CopyCounts.No, _isPrompt);

    // Withdraws the notices of the writes that the batch does not send.
    private void Withdraw(ClusterSnapshot cluster, BatchCalls? questions)
    {
        BatchCalls? calls = null;
        foreach (ref readonly var write in CollectionsMarshal.AsSpan(_writes))
        {
            if (write is { Notice: not 0, Question: >= 0, Sent: null } && PlainOrder.MayHaveNotice(questions![write.Question].Reply))
            {
                calls ??= new BatchCalls(_services.BatchCallsServices, cluster);
                calls.Add(questions[write.Question].To, write.Slot, new PeerRequest.Withdraw(write.Key, write.Notice));
            }
        }

        calls?.Send(Deadline.After(_services.Limits.Timeout, _services.Time));
    }

    // The first try may still end a notice after the write has been sent again, so its verdicts are looked up when they are needed.
    private OrderedWrite ToOrdered(ClusterSnapshot cluster, in BatchedWrite write)
    {
        var notices = _notices!;
        var number = write.OwnNotice;
        var replication = _replication!;
        var sent = write.Sent!.Value;
        return new OrderedWrite(_services.OrderedWriteServices, cluster, write.Place, _began)
        {
            Order = write.Order,
            Notice = write.Notice,
            Noticed = OwnerSet.First(cluster.Ring.Owners(write.Slot).Length), // only those that were asked know the name
            FirstVerdictOf = owner => owner == cluster.Self ? notices[number] : replication.VerdictOf(sent, owner),
        };
    }
}
