using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Strict reads of many small records, with one message to each owner. The record is this node's copy, or that of one owner if this node is
/// not an owner. The rest of the quorum is asked for its digests. A read with a digest that differs or is late has no result, and is left
/// to <see cref="QuorumReader"/>. For one use, and not thread-safe.
/// </summary>
internal sealed class DigestReads(DigestReadsServices services, ClusterSnapshot cluster)
{
    private BatchCalls? _questions;
    private Deadline? _earliest; // the earliest deadline that leaves time for a second try

    /// <summary>The number of questions to other owners.</summary>
    public int Questions => _questions?.Count ?? 0;

    /// <summary>
    /// Returns the number of readable owners at which a round holds and reads a key. They overlap with the owners of any plain read,
    /// question or write.
    /// </summary>
    public static int HoldersNeeded(ClusterSnapshot cluster, Slot slot)
    {
        var strict = cluster.Ring.QuorumsOf(slot).Strict;
        return Math.Max(strict.Reads, strict.Writes);
    }

    /// <summary>
    /// Begins a read, whose key must not change meanwhile. It has no result if the record, its slot or its owners are not eligible, if
    /// there would be no time for a second read, or if the request is traced. <paramref name="mayReadDisk"/>: true to ask for the digests
    /// even if this node's copy is not in memory (<see cref="DigestRead.NeedsOwnCopy"/>). <paramref name="hold"/>: has the other owners
    /// hold the key first; this node has to hold it already.
    /// </summary>
    public DigestRead Begin(Key key, Slot slot, Deadline deadline, bool mayReadDisk, HoldName hold = default)
    {
        var needed = hold == default ? cluster.Ring.QuorumsOf(slot).Strict.Reads : HoldersNeeded(cluster, slot);
        var self = cluster.PositionToRead(slot);
        var others = self < 0 ? needed : needed - 1;
        var own = self < 0 ? null : services.Replica.PeekKnown(new StoreKey(StoreArea.Data, slot, key));
        if (
            Spans.Current is not null
            || (self >= 0 && services.DiskCheck.IsUnverified)
            || !cluster.Ring.IsSettled(slot)
            || (others > 0 && !LeavesTime(deadline))
            || !services.Cluster.IsSince(slot, services.Cluster.SinceUnder(cluster, slot))
        )
        {
            return default;
        }

        if (others == 0)
        {
            return new DigestRead(own);
        }

        var needsOwnCopy = self >= 0 && own is null;
        var first = Questions;
        return (!needsOwnCopy || (mayReadDisk && services.Replica.Large.BytesOf(key) == 0)) && TryAsk(key, slot, self, others, hold)
            ? new DigestRead(own, _questions, first, others) { NeedsOwnCopy = needsOwnCopy }
            : default;
    }

    /// <summary>Asks for the digests. Completes when they have arrived, or are late.</summary>
    public ValueTask AskAsync()
    {
        _questions?.Send(Deadline.After(services.Limits.Timeout, services.Time));
        return _questions?.UntilAsync(Deadline.After(services.Hedges.OfVoters.BatchTimeout, services.Time)) ?? default;
    }

    // Returns false if too few owners are eligible. `self`: this node's position among the owners; negative if it is not one.
    private bool TryAsk(Key key, Slot slot, int self, int others, HoldName hold)
    {
        var asked = cluster.RemovedOf(slot);
        if (self >= 0)
        {
            asked.Add(self);
        }

        for (var index = 0; index < others; index++)
        {
            var fetches = self < 0 && index == 0;
            if (!BatchCalls.TryPick(services.BatchCallsServices, _questions, cluster.Ring.Owners(slot), ref asked, out var other))
            {
                return false;
            }

            _questions ??= new BatchCalls(services.BatchCallsServices, cluster);
            PeerRequest question =
                hold != default ? new PeerRequest.HoldKey(key, hold, fetches)
                : fetches ? new PeerRequest.ReadContainer(key)
                : new PeerRequest.ReadDigest(key);
            _questions.Add(other, slot, question);
        }

        return true;
    }

    private bool LeavesTime(Deadline deadline) =>
        deadline.Timestamp >= (_earliest ??= Deadline.After(4 * services.Hedges.OfVoters.BatchTimeout, services.Time)).Timestamp;
}

/// <summary>A read of <see cref="DigestReads"/> that has begun.</summary>
/// <param name="own">This node's copy; null if it has none in memory.</param>
/// <param name="questions">The questions to other owners; null if none is asked.</param>
/// <param name="first">The number of the read's first question.</param>
/// <param name="count">The number of its questions.</param>
internal readonly struct DigestRead(Container? own, BatchCalls? questions = null, int first = 0, int count = 0)
{
    /// <summary>True if the caller has to read this node's copy, and pass it to <see cref="IfConfirmed"/>.</summary>
    public bool NeedsOwnCopy { get; init; }

    /// <summary>The hold that the key needs if it has to be read again; the default for none.</summary>
    public HoldName Hold { get; init; }

    /// <summary>True if the key is left for the next round if it expires before it is held. A GET may have found it expired.</summary>
    public bool MustNotExpire { get; init; }

    /// <summary>The record, once the answers have arrived; null unless a strict quorum is known to have it.</summary>
    public Container? Record =>
        own is not null ? IfConfirmed(own)
        : questions?[first].Reply is PeerReply.Held { Unknowing: false } fetched && HaveDigestOf(fetched.Container, from: 1)
            ? fetched.Container
        : null;

    /// <summary>Returns this node's copy if the owners that were asked have the same; otherwise null.</summary>
    public Container? IfConfirmed(Container copy) => HaveDigestOf(copy, from: 0) ? copy : null;

    private bool HaveDigestOf(Container record, int from)
    {
        for (var index = from; index < count; index++)
        {
            if (!questions!.Confirms(first + index, record.Digest))
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>The services that every <see cref="DigestReads"/> of a node uses.</summary>
internal sealed record DigestReadsServices(
    CurrentCluster Cluster,
    Replica Replica,
    DiskCheck DiskCheck,
    Hedges Hedges,
    BatchCallsServices BatchCallsServices,
    NodeLimits Limits,
    TimeProvider Time
);
