using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// Chooses the node that coordinates a read: this node if it is an owner, otherwise the one that answers fastest (Dynamo §6.4). If no owner
/// can be reached, this node coordinates as a stand-in, or uses the owners in its region (<see cref="Reach.GivesUpVoters"/>).
/// </summary>
internal sealed class ReadRouter(
    NodeCounters counters,
    IPeers peers,
    PeerChoice peerChoice,
    Reach reach,
    TopologyLearner learner,
    ReadCoordinator readCoordinator,
    TimeProvider time
)
{
    /// <summary>
    /// The fraction of its timeout that a read waits for a quorum, if it accepts a stale answer. The rest is kept for the stale read, since
    /// silent owners would use up the whole timeout.
    /// </summary>
    public const double QuorumShare = 0.75;

    /// <summary>
    /// Coordinates the read here if this node owns the slot in any stage of a move. Otherwise forwards the read to an owner.
    /// </summary>
    public ValueTask<ReadOutcome> ReadAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    ) =>
        snapshot.PositionOfSelf(Slot.Of(key)) >= 0
            ? readCoordinator.ReadAsync(snapshot, key, options, deadline, cancellationToken)
            : ForwardReadAsync(snapshot, key, options, deadline, cancellationToken);

    /// <summary>
    /// Answers a read that has missed its quorum, if it accepts a stale answer. One with R = 1 always does: if it can reach no owner, and
    /// no stand-in has the key, its answer is "not found".
    /// </summary>
    public async ValueTask<ReadOutcome?> ReadWithoutQuorumAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        var takesAnyCopy = options is { R: 1, Sloppy: not false, RefusesStale: false };
        if ((takesAnyCopy || reach.AcceptsStale(options)) && reach.GivesUpVoters(snapshot, slot))
        {
            snapshot = snapshot.Fallback;
            var soon = Deadline.After(deadline.Remaining(time) * QuorumShare, time);
            var outcome = await readCoordinator.ReadAsync(snapshot, key, options, soon, cancellationToken);
            if (outcome is not ReadOutcome.Unavailable)
            {
                counters.CountStaleRead();
                return outcome with { MayBeStale = true };
            }
        }

        if (takesAnyCopy && reach.LacksReaders(snapshot, slot, needed: 1))
        {
            counters.CountStaleRead();
            return new ReadOutcome.NotFound(null) { MayBeStale = true };
        }

        return reach.AcceptsStale(options)
            ? await readCoordinator.ReadStaleAsync(snapshot, key, options, deadline, cancellationToken)
            : null;
    }

    private async ValueTask<ReadOutcome> ForwardReadAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        var owners = snapshot.Ring.Owners(slot).Length;
        var asked = snapshot.RemovedOf(slot) & OwnerSet.First(owners);
        var detail = "";
        while (asked.Count < owners && !deadline.HasPassed(time))
        {
            var owner = peerChoice.Pick(snapshot.Ring.Owners(slot), asked);
            asked.Add(owner);
            var node = snapshot.Ring.Owners(slot)[owner];

            // While there is another owner to ask, half of the time is kept for it: an owner that hangs must not take it all.
            var until = asked.Count < owners ? Deadline.After(deadline.Remaining(time) / 2, time) : deadline;
            var reply = await peers.CallAsync(
                node,
                snapshot.EpochOf(slot),
                new PeerRequest.CoordinateRead(key, options),
                until,
                cancellationToken
            );
            if (reply is PeerReply.Read { Outcome: not ReadOutcome.Overloaded } read)
            {
                return read.Outcome;
            }

            if (await learner.LearnFromAsync(snapshot, node, reply, deadline) is { } newer)
            {
                return await ReadAsync(snapshot.ContinueIn(newer, key), key, options, deadline, cancellationToken);
            }

            detail = $"{node}: {FailedCalls.Describe(reply)}";
        }

        if ((options.Sloppy ?? true) && !deadline.HasPassed(time))
        {
            return await readCoordinator.ReadAsync(snapshot, key, options, deadline, cancellationToken);
        }

        var needed = options.R ?? snapshot.Ring.QuorumsOf(slot).Reads;
        return new ReadOutcome.Unavailable(needed, 0, $"No owner of the key could coordinate the read. {detail}")
        {
            IsTransient = !reach.LacksReaders(snapshot, slot, needed),
        };
    }
}
