using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Quorum;

/// <summary>
/// Reads and resets counters that merge (<see cref="ConflictPolicy.Counters"/>). Such a counter is a sum of <em>shares</em>, to which nodes
/// add without a majority.
/// </summary>
internal sealed class CounterWrites(
    Replica replica,
    TopologyLearner learner,
    QuorumReader reader,
    OwnCopies ownCopies,
    StoreRefusals storeRefusals,
    WriteSpreader spreader,
    TimerWheel wheel,
    TimeProvider time
)
{
    /// <summary>
    /// Adapts a write that replaces a counter, so that the record remembers its shares for as long as copies of them may still arrive.
    /// </summary>
    public ClientWrite KeepingShares(ClientWrite write, Container current, DateTimeOffset now) =>
        MergingCounter.Replacing(current, write.Value, replica.Clock, UnixTime.From(now)) is { } counter
            ? write with
            {
                Value = counter,
                Kind = ValueKind.Counter,
            }
            : write;

    /// <summary>
    /// Carries out a last-write-wins write of a counter. It replaces only what it has read, since it has to note each share that it takes.
    /// </summary>
    public async ValueTask<WriteAttempt> ResetAsync(CoordinatedWrite request, VersionVector seen)
    {
        var reading = await ReadCounterAsync(
            request.Cluster,
            request.Key,
            Math.Min(RequestQuorums.AskedBefore(request.Quorums, request.Options.W), request.Quorums.Copies),
            request.Sloppy,
            request.Deadline
        );
        if (await learner.IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return WriteAttempt.StartAgain;
        }

        if (reading.Container is not { } current)
        {
            return storeRefusals.Refused(LocalWrite.Refused(CopyRefusal.TooLate), default);
        }

        // A retry gets a new dot if another write has a higher one.
        var id = request.Options.RequestId;
        var above = id is not null && current.LastWrite is { } last && last.RequestId != id ? last.Dot.Time : default;
        var plain = new ClientWrite(request.Value, seen.Join(current.Context), Coverage.Seen, id, above);
        var write = KeepingShares(plain, current, time.GetUtcNow());
        request = request with { OwnerMayHaveHigherDot = reading.IsPartial };
        var attempt = await spreader.SpreadAsync(request, write);
        return attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings }
            ? await spreader.SpreadAsync(request, write with { Covers = Coverage.All })
            : attempt;
    }

    /// <summary>
    /// Merges this node's copy of a counter with those that others return within part of the timeout. There is no container if the local
    /// disk is too slow. The reading is partial unless as many owners as needed have answered.
    /// </summary>
    public async ValueTask<QuorumReading> ReadCounterAsync(ClusterSnapshot cluster, Key key, int needed, bool sloppy, Deadline deadline)
    {
        var third = Deadline.After(deadline.Remaining(time) / 3, time);
        var reading = await reader.ReadAsync(cluster, key, needed, sloppy, third, CancellationToken.None);
        var isPartial = reading.Container is null || reading.StandIns > 0;
        if (reading.Container is null && !cluster.Owns(Slot.Of(key)))
        {
            // Without a quorum, a single owner's count is still better than none.
            var soon = Deadline.After(deadline.Remaining(time) / 3, time);
            reading = await reader.ReadAsync(cluster, key, 1, sloppy: false, soon, CancellationToken.None);
        }

        var own = ownCopies.ReadAsync(cluster, key);
        var isInTime = await Alarm.EndsBeforeAsync(own, deadline, wheel);
        return reading with
        {
            Container = isInTime ? (await own).Container.Merge(reading.Container ?? Container.Empty) : null,
            IsPartial = isPartial,
        };
    }
}
