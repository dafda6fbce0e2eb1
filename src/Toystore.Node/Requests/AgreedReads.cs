using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Strict reads of small records on which this node and one other owner agree, as they nearly always do. Reads that begin together ask for
/// their digests in one message. A read that finds anything else has no result, and is left to <see cref="QuorumReader"/>. Safe to call
/// from any thread.
/// </summary>
internal sealed class AgreedReads(CoordinationParts parts)
{
    private readonly Lock _lock = new(); // guards _joining, and its calls until they are sent
    private Batch? _joining;

    /// <summary>Begins a read. Returns null if the record, its slot or its owners do not suit. The key must not change meanwhile.</summary>
    public AgreedRead? TryBegin(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        if (
            cluster.Ring.QuorumsOf(slot).Strict.Reads != 2
            || !cluster.Ring.IsSettled(slot)
            || cluster.PositionToRead(slot) < 0
            || parts.Hedging.PatienceOfBatch > deadline.Remaining(parts.Time) / 4
            || parts.Replica.PeekKnown(new StoreKey(StoreArea.Data, slot, key)) is not { } own
            || !parts.Cluster.IsSince(slot, parts.Cluster.SinceUnder(cluster, slot))
        )
        {
            return null;
        }

        lock (_lock)
        {
            var batch = _joining ?? new Batch(cluster, new BatchCalls(parts, cluster));
            if (batch.Cluster != cluster || OtherOwner(batch, slot) is not { } other)
            {
                return null;
            }

            _joining = batch;
            var number = batch.Calls.Add(other, slot, new PeerRequest.ReadDigest(key));
            return new AgreedRead(batch.Ended ??= EndAsync(batch), batch.Calls, number, own);
        }
    }

    // Returns an owner that is likely to answer: rather one that is asked already.
    private NodeId? OtherOwner(Batch batch, Slot slot)
    {
        var owners = batch.Cluster.Ring.Owners(slot);
        var except = batch.Cluster.RemovedOf(slot);
        except.Add(batch.Cluster.PositionToRead(slot));
        if (batch.Calls.FirstReceiverAmong(owners, except) is >= 0 and var asked)
        {
            return owners[asked];
        }

        return parts.Choice.Pick(owners, except) is >= 0 and var picked && BatchCalls.Suit(parts.Peers.Health(owners[picked]))
            ? owners[picked]
            : null;
    }

    private async Task EndAsync(Batch batch)
    {
        await Task.Yield(); // the reads of all rounds that are ready join meanwhile
        lock (_lock)
        {
            _joining = null;
        }

        batch.Calls.Send(Deadline.After(parts.Limits.Timeout, parts.Time));
        await batch.Calls.UntilAsync(Deadline.After(parts.Hedging.PatienceOfBatch, parts.Time));
    }

    private sealed record Batch(ClusterSnapshot Cluster, BatchCalls Calls)
    {
        public Task? Ended { get; set; }
    }
}

/// <summary>A read of <see cref="AgreedReads"/> that has begun.</summary>
internal readonly struct AgreedRead(Task ended, BatchCalls calls, int number, Container own)
{
    /// <summary>The task that completes when the other owner has answered, or is late.</summary>
    public Task Ended => ended;

    /// <summary>The record, once the read has ended; null unless the other owner has the same, and knows all that it should.</summary>
    public Container? Record =>
        calls[number].Reply is PeerReply.HeldDigest { Unknowing: false } held && held.Digest == own.Digest ? own : null;
}
