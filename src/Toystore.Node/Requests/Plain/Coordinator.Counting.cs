using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>Reads and resets counters that merge (<see cref="ConflictPolicy.Counters"/>).</summary>
internal sealed partial class Coordinator
{
    /// <summary>Returns this node's copy of a key, or its hints if it is not an owner. Hints always count as incomplete.</summary>
    public async Task<HeldContainer> ReadOwnAsync(ClusterSnapshot cluster, Key key) =>
        cluster.Owns(Slot.Of(key))
            ? await parts.Replica.ReadAsync(key, CancellationToken.None)
            : new HeldContainer(await parts.HintStore.ReadAsync(key, CancellationToken.None), Unknowing: true);

    /// <summary>
    /// Adapts a write that replaces a counter, so that the record remembers its shares for as long as copies of them may still arrive.
    /// </summary>
    public ClientWrite KeepingShares(ClientWrite write, Container current, DateTimeOffset now) =>
        MergingCounter.Replacing(current, write.Value, parts.Replica.Clock, UnixTime.From(now)) is { } counter
            ? write with
            {
                Value = counter,
                Kind = ValueKind.Counter,
            }
            : write;

    // A last write of a counter replaces only what it has read, because it has to note every share that it takes away.
    private async ValueTask<WriteAttempt> ResetAsync(CoordinatedWrite request, VersionVector seen)
    {
        var reading = await ReadCounterAsync(
            request.Cluster,
            request.Key,
            Math.Min(AskedBefore(request.Quorums, request.Options.W), request.Quorums.Copies),
            request.Sloppy,
            request.Deadline
        );
        if (await IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return WriteAttempt.StartAgain;
        }

        if (reading.Container is not { } current)
        {
            return Refused(LocalWrite.Refused(CopyRefusal.TooLate), default);
        }

        // A retry gets a new dot if another write has a higher one.
        var id = request.Options.RequestId;
        var above = id is not null && current.LastWrite is { } last && last.RequestId != id ? last.Dot.Time : default;
        var plain = new ClientWrite(request.Value, seen.Join(current.Context), Coverage.Seen, id, above);
        var write = KeepingShares(plain, current, parts.Time.GetUtcNow());
        request = request with { MayBeOutdone = reading.IsPartial };
        var attempt = await SpreadAsync(request, write);
        return attempt.Outcome is WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings }
            ? await SpreadAsync(request, write with { Covers = Coverage.All })
            : attempt;
    }

    /// <summary>
    /// Merges this node's copy of a counter with those that others return within part of the timeout. There is no container if the local
    /// disk is too slow. The reading is partial unless as many owners as needed have answered.
    /// </summary>
    public async ValueTask<QuorumReading> ReadCounterAsync(ClusterSnapshot cluster, Key key, int needed, bool sloppy, Deadline deadline)
    {
        var third = Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time);
        var reading = await _reader.ReadAsync(cluster, key, needed, sloppy, third, CancellationToken.None);
        var isPartial = reading.Container is null || reading.StandIns > 0;
        if (reading.Container is null && !cluster.Owns(Slot.Of(key)))
        {
            // Without a quorum, a single owner's count is still better than none.
            var soon = Deadline.After(deadline.Remaining(parts.Time) / 3, parts.Time);
            reading = await _reader.ReadAsync(cluster, key, 1, sloppy: false, soon, CancellationToken.None);
        }

        var own = ReadOwnAsync(cluster, key);
        var isInTime = await Alarm.EndsBeforeAsync(own, deadline, parts.Wheel);
        return reading with
        {
            Container = isInTime ? (await own).Container.Merge(reading.Container ?? Container.Empty) : null,
            IsPartial = isPartial,
        };
    }
}
