using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>Reads the record of a key for a round, with the best quorum that can be had.</summary>
internal sealed class KeyReader(
    IPeers peers,
    Hedges hedges,
    Reach reach,
    TopologyLearner learner,
    QuorumReader reader,
    OwnCopies ownCopies,
    HoldingReadServices holdingReadServices,
    OutsideVersions? outside,
    TimerWheel wheel,
    TimeProvider time
)
{
    /// <summary>Completes a round's read: with a strict quorum, or else with a sloppy one, or else from this node's copy.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<KeyReading> ReadAsync(ClusterSnapshot cluster, Key key, DigestRead read, Deadline deadline)
    {
        var agreed = read.NeedsOwnCopy ? await ReadConfirmedAsync(cluster, key, read) : read.Record;
        var reading = agreed is not null
            ? new KeyReading(agreed, Certainty.Strict, null)
            : await AskOwnersAsync(cluster, key, read.Hold, deadline);

        // The owners in a region may all lack a write of the voters (regions.md, rule 3).
        // The copies lag behind a log in the same way.
        var mayLag = cluster.View == OwnerView.Fallback || outside?.IsWrittenHere(reading.Record) == false;
        return mayLag && reading.Certainty > Certainty.InRegion ? reading with { Certainty = Certainty.InRegion } : reading;
    }

    /// <summary>Completes a round's read of one record with a strict quorum, and loads no collection.</summary>
    public async ValueTask<QuorumReading> ReadStrictlyAsync(ClusterSnapshot cluster, Key key, DigestRead read, Deadline deadline)
    {
        var needed = cluster.Ring.QuorumsOf(Slot.Of(key)).Strict.Reads;
        var agreed = read.NeedsOwnCopy ? await ReadConfirmedAsync(cluster, key, read) : read.Record;
        if (agreed is not null)
        {
            return new QuorumReading(agreed, needed, 0, "");
        }

        var holds = read.Hold != default;
        if (holds && await HoldAndReadAsync(cluster, key, read.Hold, deadline) is { Container: not null } held)
        {
            return held;
        }

        // If the hold has failed, this read without a hold shows why: owners that answer it are within reach, and were only waiting for
        // plain writes.
        var reading = await reader.ReadAsync(cluster, key, needed, sloppy: false, deadline, CancellationToken.None);
        return holds && reading.Container is not null ? await HoldAgainAsync(cluster, key, read.Hold, reading, deadline) : reading;
    }

    /// <summary>True if a slot's majority is known to be out of reach, and W members, including this node, answer a ping.</summary>
    public async Task<bool> IsOnWritableSideAsync(ClusterSnapshot cluster, Slot slot, Deadline deadline)
    {
        if (reach.CanReadStrictly(cluster, slot))
        {
            return false;
        }

        var missing = cluster.Ring.QuorumsOf(slot).Writes - 1;
        var third = ThirdOf(deadline);
        var pings = cluster
            .Topology.Members.ToArray()
            .Where(member => member.Id != cluster.Self && reach.IsUp(cluster, member.Id, Up.CountedOn))
            .Select(member => peers.CallAsync(member.Id, cluster.Epoch, PeerRequest.Probe.Instance, third, CancellationToken.None).AsTask())
            .ToList();
        while (missing > 0 && pings.Count >= missing)
        {
            var ping = await Task.WhenAny(pings);
            pings.Remove(ping);
            missing -= await ping is PeerReply.Here ? 1 : 0;
        }

        return missing == 0;
    }

    // Reads this node's copy from the disk. Returns null if the disk is slow, or if the digests of the round's read differ.
    private async Task<Container?> ReadConfirmedAsync(ClusterSnapshot cluster, Key key, DigestRead read)
    {
        var reading = ownCopies.ReadAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(reading, Deadline.After(hedges.OfVoters.BatchTimeout, time), wheel))
        {
            return null;
        }

        var own = await reading;
        return ownCopies.Knows(cluster, Slot.Of(key), own) ? read.IfConfirmed(own.Container) : null;
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<KeyReading> AskOwnersAsync(ClusterSnapshot cluster, Key key, HoldName hold, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        WriteOutcome.NotDone? transient = null;
        if (reach.CanReadStrictly(cluster, slot))
        {
            var strict =
                hold != default
                    ? await HoldAndReadAsync(cluster, key, hold, deadline)
                    : await reader.ReadAsync(cluster, key, quorums.Strict.Reads, sloppy: false, ThirdOf(deadline), CancellationToken.None);
            if (strict.Container is { } agreed)
            {
                return new KeyReading(agreed, strict.IsBehindOwn ? Certainty.ForReads : Certainty.Strict, null);
            }

            if (await HasLearnedOfMoveAsync(strict, deadline))
            {
                return KeyReading.TryAgain(RetryCause.SlotChanged);
            }

            transient = strict.Transient;
        }

        var sloppy = await reader.ReadAsync(cluster, key, quorums.Reads, sloppy: true, ThirdOf(deadline), CancellationToken.None);
        if (sloppy.Container is not { } record)
        {
            return await HasLearnedOfMoveAsync(sloppy, deadline)
                ? KeyReading.TryAgain(RetryCause.SlotChanged)
                : await ReadOwnCopyAsync(cluster, key, transient, deadline);
        }

        if (sloppy.StandIns > 0 || quorums.Reads < quorums.Strict.Reads)
        {
            return new KeyReading(record, Certainty.Sloppy, transient);
        }

        if (sloppy.IsBehindOwn || hold == default)
        {
            return new KeyReading(record, sloppy.IsBehindOwn ? Certainty.ForReads : Certainty.Strict, transient);
        }

        // A strict quorum of owners has answered after all. The sloppy read has not held the key, so read again with the hold.
        var held = await HoldAgainAsync(cluster, key, hold, sloppy, deadline);
        return new KeyReading(held.Container ?? record, held.Container is null ? Certainty.ForReads : Certainty.Strict, held.Transient);
    }

    private async ValueTask<KeyReading> ReadOwnCopyAsync(
        ClusterSnapshot cluster,
        Key key,
        WriteOutcome.NotDone? transient,
        Deadline deadline
    )
    {
        var reading = ownCopies.ReadAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(reading, deadline, wheel))
        {
            return KeyReading.TryAgain(RetryCause.SlowDisk);
        }

        var own = await reading;
        return new KeyReading(own.Container, ownCopies.Knows(cluster, Slot.Of(key), own) ? Certainty.Stale : Certainty.Alone, transient);
    }

    private async ValueTask<bool> HasLearnedOfMoveAsync(QuorumReading reading, Deadline deadline) =>
        reading.Newer.IsThere && await learner.LearnAsync(reading.Newer, deadline) is not null;

    private Deadline ThirdOf(Deadline deadline) => Deadline.After(deadline.Remaining(time) / 3, time);

    private Task<QuorumReading> HoldAndReadAsync(ClusterSnapshot cluster, Key key, HoldName hold, Deadline deadline) =>
        new HoldingRead(holdingReadServices, cluster, key, hold).RunAsync(deadline);

    private Task<QuorumReading> HoldAgainAsync(ClusterSnapshot cluster, Key key, HoldName hold, QuorumReading unheld, Deadline deadline) =>
        new HoldingRead(holdingReadServices, cluster, key, hold) { OwnersUp = unheld.Answers }.RunAsync(deadline);
}

/// <summary>The record of a key, as a round has read it.</summary>
/// <param name="Record">The record.</param>
/// <param name="Certainty">The quorum that has answered.</param>
/// <param name="Transient">The reason why there was no strict quorum, if a retry may get one.</param>
internal readonly record struct KeyReading(Container Record, Certainty Certainty, WriteOutcome.NotDone? Transient)
{
    /// <summary>The reason why nothing was read; null if the record was.</summary>
    public RetryCause? Retry { get; private init; }

    /// <summary>The certainty if the key turns out not to exist, which one owner alone cannot say.</summary>
    public Certainty IfAbsent => Certainty == Certainty.Stale ? Certainty.Alone : Certainty;

    /// <summary>Returns the result of a read that has to be repeated.</summary>
    public static KeyReading TryAgain(RetryCause cause) => new(Container.Empty, Certainty.Alone, null) { Retry = cause };
}
