using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Merging;

/// <summary>Reads the record of a key for a merged operation, with the best quorum that can be had.</summary>
internal sealed class KeyReader(
    IPeers peers,
    Reach reach,
    TopologyLearner learner,
    QuorumReader reader,
    OwnCopies ownCopies,
    OutsideVersions outside,
    TimerWheel wheel,
    TimeProvider time
)
{
    /// <summary>
    /// Reads with a strict quorum, or else with a sloppy one, or else from this node's copy. Returns null if the slot has got other owners,
    /// or if this node's disk has not answered either.
    /// </summary>
    public async Task<KeyReading?> ReadAsync(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        if (await AskOwnersAsync(cluster, key, deadline) is not { } reading)
        {
            return null;
        }

        // The copies lag behind the log, however many of them answer, and those of a region may lack any write of the voters.
        var mayLag = cluster.View == OwnerView.Fallback || !outside.IsWrittenHere(Slot.Of(key), reading.Record);
        return mayLag && reading.Certainty > Certainty.Lagging ? reading with { Certainty = Certainty.Lagging } : reading;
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

    private async Task<KeyReading?> AskOwnersAsync(ClusterSnapshot cluster, Key key, Deadline deadline)
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        WriteOutcome.NotDone? transient = null;
        if (reach.CanReadStrictly(cluster, slot))
        {
            var strict = await reader.ReadAsync(
                cluster,
                key,
                quorums.Strict.Reads,
                sloppy: false,
                ThirdOf(deadline),
                CancellationToken.None
            );
            if (strict.Container is { } agreed)
            {
                return new KeyReading(agreed, Certainty.Strict);
            }

            if (await learner.IsOvertakenAsync(strict.Newer, deadline))
            {
                return null;
            }

            transient = strict.Transient;
        }

        var sloppy = await reader.ReadAsync(cluster, key, quorums.Reads, sloppy: true, ThirdOf(deadline), CancellationToken.None);
        if (sloppy.Container is { } record)
        {
            var isStrict = sloppy.StandIns == 0 && quorums.Reads >= quorums.Strict.Reads;
            return new KeyReading(record, isStrict ? Certainty.Strict : Certainty.Sloppy, transient);
        }

        var reading = ownCopies.ReadAsync(cluster, key);
        if (await learner.IsOvertakenAsync(sloppy.Newer, deadline) || !await Alarm.EndsBeforeAsync(reading, deadline, wheel))
        {
            return null;
        }

        var own = await reading;
        return new KeyReading(own.Container, ownCopies.Knows(cluster, slot, own) ? Certainty.Stale : Certainty.Alone, transient);
    }

    private Deadline ThirdOf(Deadline deadline) => Deadline.After(deadline.Remaining(time) / 3, time);
}
