using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Requests;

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

    /// <summary>Returns the options of a Redis client's read under the cluster's settings.</summary>
    public static ReadOptions OptionsOfRedis(ClusterSnapshot snapshot, Key key, ReadOptions options)
    {
        if (snapshot.RefusesWithoutMajority)
        {
            options = options with { Sloppy = false };
        }

        return options.R is null && PlainOrder.AppliesTo(snapshot, Slot.Of(key), key) ? options : options with { IsOrdered = false };
    }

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

    /// <summary>Reads in order with rounds. This node asks the owners itself, and forwards only a read that falls back.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> ReadInOrderAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        var mayForward = options.Sloppy != false && !snapshot.Owns(slot);
        if (!mayForward || !reach.LacksMajority(snapshot, slot))
        {
            var outcome = await readCoordinator.ReadAsync(snapshot, key, options, deadline, cancellationToken);
            if (outcome.StandIns > 0)
            {
                counters.CountFallback();
            }

            if (!mayForward || !reach.MayFallBack(key, outcome) || deadline.HasPassed(time))
            {
                return outcome;
            }
        }

        counters.CountFallback();
        return await ForwardReadAsync(snapshot, key, options with { IsOrdered = false }, deadline, cancellationToken);
    }

    /// <summary>Asks the voters that may have a majority although this node has none.</summary>
    public async ValueTask<ReadOutcome> ReadThroughVoterAsync(
        ClusterSnapshot snapshot,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        foreach (var voter in reach.RelayVoters(snapshot, slot))
        {
            var strict = new PeerRequest.CoordinateRead(key, options with { Sloppy = false, IsOrdered = false });
            var soon = Deadline.After(deadline.Remaining(time) / 2, time);
            var reply = await peers.CallAsync(voter, snapshot.EpochOf(slot), strict, soon, cancellationToken);
            if (reply is PeerReply.Read { Outcome: not (ReadOutcome.Unavailable or ReadOutcome.Overloaded) } read)
            {
                return read.Outcome;
            }
        }

        return NoVoters(snapshot, key);
    }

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
            options = options with { IsOrdered = false };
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

    private static ReadOutcome.Unavailable NoVoters(ClusterSnapshot snapshot, Key key) =>
        new(snapshot.Ring.QuorumsOf(Slot.Of(key)).Reads, 0, "Too few of the key's voters, and of its owners in this region, are up.");
}
