using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>Answers reads that have missed their quorum from the owners that can be reached (Dynamo §4.6).</summary>
internal sealed partial class Coordinator
{
    /// <summary>
    /// Returns the merged copies of all owners that know a key and answer in time, marked as possibly stale. Null if they show no value:
    /// only R owners can say that a key does not exist. Nothing is written back, so a later read may know less.
    /// </summary>
    public async ValueTask<ReadOutcome?> ReadStaleAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var copies = await Task.WhenAll(
            cluster
                .Ring.Owners(Slot.Of(key))
                .ToArray()
                .Where(cluster.IsMember)
                .Select(owner => ReadKnownCopyAsync(cluster, key, owner, deadline, cancellationToken))
        );

        // The quorum is there after all, so the read has only been slow.
        var needed = cluster.Ring.QuorumsOf(Slot.Of(key)).Reads;
        if (options.IsOrdered && copies.Count(static copy => copy is not null) >= needed)
        {
            return QuorumReader.Held.Failure(needed);
        }

        var merged = copies.Aggregate(Container.Empty, static (all, copy) => all.Merge(copy ?? Container.Empty));
        var shown = Shown(cluster, key, merged, options, standIns: 0);
        if (shown is ReadOutcome.NotFound)
        {
            return null;
        }

        parts.Counters.CountStaleRead();
        return shown with { MayBeStale = true };
    }

    // Returns an owner's copy; null if the owner does not know the key, or does not answer in time.
    private async Task<Container?> ReadKnownCopyAsync(
        ClusterSnapshot cluster,
        Key key,
        NodeId owner,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        if (owner != cluster.Self)
        {
            var request = new PeerRequest.ReadContainer(key);
            var reply = await parts.Peers.CallAsync(owner, cluster.EpochOf(slot), request, deadline, cancellationToken);
            return reply is PeerReply.Held { Unknowing: false } held ? held.Container : null;
        }

        var reading = ReadOwnAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(reading, deadline, parts.Wheel))
        {
            return null;
        }

        var own = await reading;
        return Knows(cluster, slot, own) ? own.Container : null;
    }

    /// <summary>True if this node answers reads of a slot, and has lost nothing of a copy that it has just read.</summary>
    public bool Knows(ClusterSnapshot cluster, Slot slot, HeldContainer own) =>
        own is { Unknowing: false, Trouble: RecordTrouble.None }
        && cluster.PositionToRead(slot) >= 0
        && parts.Cluster.IsSince(slot, cluster.Topology.SinceOf(slot));
}
