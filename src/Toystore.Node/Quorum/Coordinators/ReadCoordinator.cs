using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// Coordinates the read of a key from R owners (Dynamo §4.5), and shows the result as its options ask. A read that has missed its quorum
/// may be answered from the owners that can be reached (§4.6). The caller has checked all options except R.
/// </summary>
internal sealed class ReadCoordinator(
    NodeCounters counters,
    IPeers peers,
    TopologyLearner learner,
    QuorumReader reader,
    OwnCopies ownCopies,
    TimerWheel wheel,
    TimeProvider time
)
{
    /// <summary>Reads a key. If its slot changes meanwhile, the read starts again under the newer topology.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> ReadAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        while (true)
        {
            var quorums = cluster.Ring.QuorumsOf(slot);
            var needed = options.R ?? quorums.Reads;
            if (RequestQuorums.ProblemOf(needed, "R", quorums, cluster) is { } problem)
            {
                return new ReadOutcome.Invalid(problem);
            }

            var reading = await reader.ReadAsync(cluster, key, needed, options.Sloppy ?? true, deadline, cancellationToken);
            if (reading.Container is { } container)
            {
                return Shown(cluster, key, container, options, reading.StandIns);
            }

            if (!reading.Newer.IsThere || await learner.LearnAsync(reading.Newer, deadline) is not { } newer)
            {
                return reading.Failure(needed);
            }

            cluster = cluster.ContinueIn(newer, key);
        }
    }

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

        var merged = copies.Aggregate(Container.Empty, static (all, copy) => all.Merge(copy ?? Container.Empty));
        var shown = Shown(cluster, key, merged, options, standIns: 0);
        if (shown is ReadOutcome.NotFound)
        {
            return null;
        }

        counters.CountStaleRead();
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
            var reply = await peers.CallAsync(owner, cluster.EpochOf(slot), request, deadline, cancellationToken);
            return reply is PeerReply.Held { Unknowing: false } held ? held.Container : null;
        }

        var reading = ownCopies.ReadAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(reading, deadline, wheel))
        {
            return null;
        }

        var own = await reading;
        return ownCopies.Knows(cluster, slot, own) ? own.Container : null;
    }

    /// <summary>Returns what a read shows of a container.</summary>
    public ReadOutcome Shown(ClusterSnapshot cluster, Key key, Container container, ReadOptions options, int standIns)
    {
        var policy = options.Policy ?? cluster.Topology.PolicyFor(key);
        var now = UnixTime.From(time.GetUtcNow());
        if (Presentation.HeadOf(container, now) is not null)
        {
            return new ReadOutcome.Invalid(RequestRules.HoldsCollection) { StandIns = standIns };
        }

        var values = Presentation.Values(container, policy, now);
        var context = options.OmitsContext ? default(ContextToken?) : cluster.TokenOf(Slot.Of(key), container.Context);
        return values.Length > 0
            ? new ReadOutcome.Found(values, context.GetValueOrDefault()) { StandIns = standIns }
            : new ReadOutcome.NotFound(context) { StandIns = standIns };
    }
}
