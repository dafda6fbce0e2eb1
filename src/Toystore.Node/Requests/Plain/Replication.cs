using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Brings new writes of any slots from this node to their other owners, in one message to each. <see cref="WriteQuorum"/> decides each
/// write by itself. Plain batches (<c>BatchedWrites</c>) and the leaders' rounds (<see cref="Commit"/>) both end here; a write that
/// too few owners have stored is retried alone (<see cref="QuorumWriteCall"/>). For one use.
/// </summary>
internal sealed class Replication(WriteSpreader spreader, BatchCallsServices batchCallsServices, ClusterSnapshot cluster, int writes)
{
    private List<int>? _missed; // the calls of writes that are done, to owners that had not stored them by then

    /// <summary>The calls to the other owners.</summary>
    public BatchCalls Calls { get; } =
        new(batchCallsServices, cluster, writes * (Math.Min(cluster.Topology.Quorums.Copies, cluster.Topology.Members.Length) - 1));

    /// <summary>Adds a write of a slot that this node owns. <paramref name="store"/> may be null if the slot has no other owner.</summary>
    public Replicated Add(Slot slot, OwnersNeeded needed, PeerRequest? store)
    {
        var write = new Replicated(slot, needed, Calls.Count);
        foreach (var owner in cluster.Ring.AllOwners(slot))
        {
            if (owner != cluster.Self)
            {
                Calls.Add(owner, slot, store!);
            }
        }

        return write;
    }

    /// <summary>Folds the answers so far. <paramref name="own"/>: that of this node's disk; null while it is awaited.</summary>
    public WriteQuorum Fold(in Replicated write, StoreWrite? own)
    {
        var quorum = write.Needed.Begin();
        var owners = cluster.Ring.AllOwners(write.Slot);
        for (int position = 0, call = write.FirstCall; position < owners.Length; position++)
        {
            switch (owners[position] == cluster.Self ? own : OutcomeOf(Calls[call++].Reply))
            {
                case null:
                    break;
                case StoreWrite.Done:
                    quorum.AddStored(position);
                    break;
                case StoreWrite.Failed:
                    quorum.AddLost(position);
                    break;
                default:
                    quorum.AddRefused(position);
                    break;
            }
        }

        return quorum;
    }

    /// <summary>
    /// True if so many copies of a plain write count that no round can miss it (<see cref="PlainOrder"/>). <paramref name="own"/>: the
    /// verdict on this node's copy.
    /// </summary>
    public bool HasWitnesses(in Replicated write, CopyCounts own, bool isPrompt)
    {
        var quorums = cluster.Ring.QuorumsOf(write.Slot);
        var counted = own.IsEnough(isPrompt) ? 1 : 0;
        for (var call = write.FirstCall; call < write.FirstCall + quorums.Copies - 1; call++)
        {
            counted += Calls[call].Reply is PeerReply.Stored stored && stored.Counts.IsEnough(isPrompt) ? 1 : 0;
        }

        return PlainOrder.AreWitnesses(counted, quorums);
    }

    /// <summary>Returns the verdict of another node on its copy of a plain write, as far as it has answered.</summary>
    public CopyCounts VerdictOf(in Replicated write, NodeId node)
    {
        var position = cluster.Ring.AllOwners(write.Slot).IndexOf(node);
        return position >= 0 && AnswersTo(write)[position] is PeerReply.Stored stored ? stored.Counts : CopyCounts.No;
    }

    /// <summary>Returns the answers of the other owners by their positions; null where there is none.</summary>
    public PeerReply?[] AnswersTo(in Replicated write)
    {
        var owners = cluster.Ring.AllOwners(write.Slot);
        var answers = new PeerReply?[owners.Length];
        for (int position = 0, call = write.FirstCall; position < owners.Length; position++)
        {
            answers[position] = owners[position] == cluster.Self ? null : Calls[call++].Reply;
        }

        return answers;
    }

    /// <summary>Marks a write as acknowledged, so that <see cref="BringMissedAsync"/> delivers it to the owners that lack it.</summary>
    public void NoteDone(in Replicated write)
    {
        var end = write.FirstCall + cluster.Ring.AllOwners(write.Slot).Length - 1;
        for (var call = write.FirstCall; call < end; call++)
        {
            if (Calls[call].Reply is not PeerReply.Stored)
            {
                (_missed ??= new List<int>(writes)).Add(call);
            }
        }
    }

    /// <summary>
    /// Waits in the background for the remaining owners, then resends the writes that they missed or keeps hints. Returns true if they had
    /// stored everything.
    /// </summary>
    public async ValueTask<bool> BringMissedAsync(Deadline deadline)
    {
        if (_missed is null)
        {
            return true;
        }

        await Calls.UntilAsync(deadline);
        _missed.RemoveAll(call => Calls[call].Reply is PeerReply.Stored);
        foreach (var number in _missed)
        {
            var call = Calls[number];
            var stores = cluster.IsMember(call.To) ? MissedCopies.StoresOf(call.Request) : [];
            foreach (var store in stores)
            {
                spreader.BringMissed(cluster, call.To, store, call.Reply, deadline);
            }
        }

        return _missed.Count == 0;
    }

    private static StoreWrite? OutcomeOf(PeerReply? reply) =>
        reply switch
        {
            null => null,
            PeerReply.Stored => StoreWrite.Done,
            PeerReply.Refused refused => refused.Reason,
            PeerReply.Lost or PeerReply.Failed => StoreWrite.Failed,
            _ => StoreWrite.Overloaded, // it has stored nothing
        };
}

/// <summary>A write in a <see cref="Replication"/>.</summary>
/// <param name="Slot">The slot of its records.</param>
/// <param name="Needed">The owners that have to store it.</param>
/// <param name="FirstCall">The number of its first call. The calls to the other owners follow in the owners' order.</param>
internal readonly record struct Replicated(Slot Slot, OwnersNeeded Needed, int FirstCall);
