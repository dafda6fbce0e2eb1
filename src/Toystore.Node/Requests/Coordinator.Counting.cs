using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>Resets counters, and adds to those whose owners cannot be reached for a step (<see cref="ConflictPolicy.Counters"/>).</summary>
internal sealed partial class Coordinator
{
    private const int OpenSharesMax = 100_000;
    private const decimal ShareMax = 1e24M; // so that no number of shares overflows

    private readonly Dictionary<Key, CounterShare> _openShares = []; // as this node has last written them; guards itself

    /// <summary>Adds to this node's share of a counter, with whichever members can be reached. Null if the slot has changed.</summary>
    public async ValueTask<WriteOutcome?> CountAsync(
        ClusterSnapshot cluster,
        Key key,
        Update update,
        WriteOptions options,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        var needed = OwnersNeeded.Of(cluster, slot, options.W);
        if (TooFew(cluster, slot, needed, sloppy: true) is { } refused)
        {
            return refused;
        }

        if (!await _locks.AcquireAsync(key, deadline))
        {
            return new WriteOutcome.NotDone(NotDoneReason.Overloaded, "Other increments of this key were before it, and its time was up.");
        }

        try
        {
            var plain = options with { Update = null };
            return await CountAsync(
                new CoordinatedWrite(cluster, key, slot, null, false, plain, needed, cluster.Ring.QuorumsOf(slot), Sloppy: true, deadline),
                update
            );
        }
        finally
        {
            _locks.Release(key);
        }
    }

    /// <summary>Returns what this node has of a key, as an owner or for the owners. A stand-in never knows all of a key.</summary>
    public async Task<HeldContainer> ReadOwnAsync(ClusterSnapshot cluster, Key key) =>
        cluster.Owns(Slot.Of(key))
            ? await parts.Replica.ReadAsync(key, CancellationToken.None)
            : new HeldContainer(await parts.HintStore.ReadAsync(key, CancellationToken.None), Unknowing: true);

    // Returns a write that replaces a record, in the form that keeps the record's shares for as long as they may come again.
    private ClientWrite KeepingShares(ClientWrite write, Container current, DateTimeOffset now) =>
        MergingCounter.Replacing(current, write.Value, parts.Replica.Clock, UnixTime.From(now)) is { } counter
            ? write with
            {
                Value = counter,
                Kind = ValueKind.Counter,
            }
            : write;

    // A last write of a counter replaces only what it has read, because it has to note every share that it takes away.
    private async ValueTask<WriteOutcome?> ResetAsync(CoordinatedWrite request, VersionVector seen)
    {
        var reading = await GatherAsync(request, Math.Min(AskedBefore(request.Quorums, request.Options.W), request.Quorums.Copies));
        if (await IsOvertakenAsync(reading.Newer, request.Deadline))
        {
            return null;
        }

        if (reading.Container is not { } current)
        {
            return Refused(LocalWrite.Refused(CopyRefusal.TooLate), default);
        }

        // A write that is sent again gets a new dot if another one outdoes it.
        var id = request.Options.RequestId;
        var above = id is not null && current.LastWrite is { } last && last.RequestId != id ? last.Dot.Time : default;
        var plain = new ClientWrite(request.Value, seen.Join(current.Context), IsLastWrite: false, id, above);
        var write = KeepingShares(plain, current, parts.Time.GetUtcNow());
        request = request with { MayBeOutdone = reading.IsPartial };
        var outcome = await SpreadAsync(request, write);
        return outcome is WriteOutcome.NotDone { Reason: NotDoneReason.TooManySiblings }
            ? await SpreadAsync(request, write with { IsLastWrite = true })
            : outcome;
    }

    // Returns what this node has of a counter, and what others show of it in a part of the time; no container if its own disk is too slow.
    // The reading is partial unless as many owners as needed have answered.
    private async ValueTask<QuorumReading> GatherAsync(CoordinatedWrite request, int needed)
    {
        var (cluster, key, third) = (request.Cluster, request.Key, Deadline.After(request.Deadline.Remaining(parts.Time) / 3, parts.Time));
        var reading = await _reader.ReadAsync(cluster, key, needed, request.Sloppy, third, CancellationToken.None);
        var isPartial = reading.Container is null || reading.StandIns > 0;
        if (reading.Container is null && !cluster.Owns(request.Slot))
        {
            // The count that one owner has is better than none.
            var soon = Deadline.After(request.Deadline.Remaining(parts.Time) / 3, parts.Time);
            reading = await _reader.ReadAsync(cluster, key, 1, sloppy: false, soon, CancellationToken.None);
        }

        var own = ReadOwnAsync(cluster, key);
        var isInTime = await Alarm.EndsBeforeAsync(own, request.Deadline, parts.Wheel);
        return reading with
        {
            Container = isInTime ? (await own).Container.Merge(reading.Container ?? Container.Empty) : null,
            IsPartial = isPartial,
        };
    }

    private async ValueTask<WriteOutcome?> CountAsync(CoordinatedWrite request, Update update)
    {
        if ((await GatherAsync(request, request.Quorums.Reads)).Container is not { } current)
        {
            return Refused(LocalWrite.Refused(CopyRefusal.TooLate), default);
        }

        var now = parts.Time.GetUtcNow();
        if (Presentation.HeadOf(current, UnixTime.From(now)) is not null)
        {
            return new WriteOutcome.Invalid(Presentation.HoldsCollection);
        }

        var counter = MergingCounter.Of(current, UnixTime.From(now));
        var (_, result, problem) = update.ApplyTo(counter.Shown, now);
        var amount = update is Update.Add(var whole) ? whole : ((Update.AddFraction)update).Amount;
        if (result is null || Math.Abs(amount) > ShareMax)
        {
            return CannotAdd(result is null ? problem : NotDoneReason.OutOfRange);
        }

        var share = NextShare(request.Key, counter, amount, now);
        var write = new ClientWrite(counter.With(share).ToValue(), current.Context, IsLastWrite: false, null, default)
        {
            Kind = ValueKind.Counter,
        };
        return await SpreadAsync(request, write) is var outcome && outcome is WriteOutcome.Done done
            ? done with
            {
                Update = result,
            }
            : outcome;
    }

    // A share goes on only from exactly what this node wrote last. If that is not in the counter, it was reset, refused or not found.
    private CounterShare NextShare(Key key, MergingCounter counter, decimal amount, DateTimeOffset now)
    {
        lock (_openShares)
        {
            var goesOn = _openShares.TryGetValue(key, out var open) && open.EndsAt > UnixTime.From(now) && Math.Abs(open.Total) < ShareMax;
            var last = counter.Shares.FirstOrDefault(
                share => goesOn && (share.Id, share.Count) == (open.Id, open.Count),
                new CounterShare(parts.Random.Next(), UnixTime.From(now + parts.ShareTime), 0, 0)
            );
            if (_openShares.Count >= OpenSharesMax)
            {
                _openShares.Clear();
            }

            return _openShares[Key.From(key.Span.ToArray())] = last with { Count = last.Count + 1, Total = last.Total + amount };
        }
    }
}
