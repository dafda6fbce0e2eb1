using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Strict reads where two owners are a quorum, of small records that this node has in memory. Reads that begin together ask
/// another owner for their digests in one message. One whose digest differs or is late has no result, and is left to
/// <see cref="QuorumReader"/>. Safe to call from any thread.
/// </summary>
internal sealed class AgreedReads(CoordinationParts parts)
{
    private readonly Lock _lock = new(); // guards _joining, and the calls of its batches
    private readonly List<Batch> _joining = []; // one for each context, since the caller's may be held up, and must hold up no others

    /// <summary>
    /// Begins a read, whose key must not change meanwhile. Returns null if the record, its slot or its owners do not suit, if the time
    /// would not do for a second read, or if requests are traced.
    /// </summary>
    public AgreedRead? TryBegin(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        if (
            cluster.Ring.QuorumsOf(slot).Strict.Reads != 2
            || Spans.AreWanted
            || !cluster.Ring.IsSettled(slot)
            || cluster.PositionToRead(slot) < 0
            || parts.Hedging.PatienceOfBatch > deadline.Remaining(parts.Time) / 4
            || parts.Replica.PeekKnown(new StoreKey(StoreArea.Data, slot, key)) is not { } own
            || !parts.Cluster.IsSince(slot, parts.Cluster.SinceUnder(cluster, slot))
        )
        {
            return null;
        }

        var asked = cluster.RemovedOf(slot);
        asked.Add(cluster.PositionToRead(slot));
        lock (_lock)
        {
            var batch = BatchFor(SynchronizationContext.Current ?? (object)TaskScheduler.Current, cluster);
            if (!BatchCalls.TryPick(parts, batch.Calls, cluster.Ring.Owners(slot), ref asked, out var other))
            {
                return null;
            }

            var number = batch.Calls.Add(other, slot, new PeerRequest.ReadDigest(key));
            return new AgreedRead(batch.Ended ??= EndAsync(batch), batch.Calls, number, own);
        }
    }

    private Batch BatchFor(object context, ClusterSnapshot cluster)
    {
        foreach (var batch in _joining)
        {
            if (batch.Context == context && ReferenceEquals(batch.Cluster, cluster))
            {
                return batch;
            }
        }

        return new Batch(context, cluster, new BatchCalls(parts, cluster));
    }

    // Called in the lock.
    private async Task EndAsync(Batch batch)
    {
        _joining.Add(batch);
        await Task.Yield(); // the reads of all rounds that are ready join meanwhile
        lock (_lock)
        {
            _joining.Remove(batch);
        }

        batch.Calls.Send(Deadline.After(parts.Limits.Timeout, parts.Time));
        await batch.Calls.UntilAsync(Deadline.After(parts.Hedging.PatienceOfBatch, parts.Time));
    }

    private sealed class Batch(object context, ClusterSnapshot cluster, BatchCalls calls)
    {
        public object Context => context;

        public ClusterSnapshot Cluster => cluster;

        public BatchCalls Calls => calls;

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
