using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>Adds to counters whose owners cannot be reached for a step (<see cref="ConflictPolicy.Counters"/>).</summary>
internal sealed partial class Coordinator
{
    private const int OpenSharesMax = 100_000;
    private const decimal ShareMax = 1e24M; // so that no number of shares overflows
    private static readonly TimeSpan ShareTime = TimeSpan.FromMinutes(1);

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

    /// <summary>Returns what this node has of a key, as an owner or for the owners.</summary>
    public async Task<Container> ReadOwnAsync(ClusterSnapshot cluster, Key key) =>
        cluster.Owns(Slot.Of(key))
            ? (await parts.Replica.ReadAsync(key, CancellationToken.None)).Container
            : await parts.HintStore.ReadAsync(key, CancellationToken.None);

    // Returns the write of a step's value, which keeps the shares that it has taken in for as long as they may come again.
    private ClientWrite StepOver(Container current, Value? value, bool isLastWrite, UnixTime now)
    {
        var write = new ClientWrite(value, current.Context, isLastWrite, null, default) { MadeOf = current.Context };
        return
            value is { } made
            && current.Has(ValueKind.Counter)
            && MergingCounter.Of(current, now).After(made, parts.Replica.Clock, current.Context.Floor) is { Shares.Count: > 0 } counter
            ? write with
            {
                Value = counter.ToValue(),
                Kind = ValueKind.Counter,
            }
            : write;
    }

    private async ValueTask<WriteOutcome?> CountAsync(CoordinatedWrite request, Update update)
    {
        var (cluster, key, third) = (request.Cluster, request.Key, Deadline.After(request.Deadline.Remaining(parts.Time) / 3, parts.Time));
        var reading = await _reader.ReadAsync(cluster, key, request.Quorums.Reads, sloppy: true, third, CancellationToken.None);
        if (reading.Container is null && !cluster.Owns(request.Slot))
        {
            // The count that one owner has makes a better reply than none.
            var soon = Deadline.After(request.Deadline.Remaining(parts.Time) / 3, parts.Time);
            reading = await _reader.ReadAsync(cluster, key, 1, sloppy: false, soon, CancellationToken.None);
        }

        var own = ReadOwnAsync(cluster, key);
        if (!await Alarm.EndsBeforeAsync(own, request.Deadline, parts.Wheel))
        {
            return Refused(LocalWrite.Refused(CopyRefusal.TooLate), default);
        }

        var (current, now) = ((await own).Merge(reading.Container ?? Container.Empty), parts.Time.GetUtcNow());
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

        var share = NextShare(key, counter, amount, now);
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
                new CounterShare(parts.Random.Next(), UnixTime.From(now + ShareTime), 0, 0)
            );
            if (_openShares.Count >= OpenSharesMax)
            {
                _openShares.Clear();
            }

            return _openShares[Key.From(key.Span.ToArray())] = last with { Count = last.Count + 1, Total = last.Total + amount };
        }
    }
}
