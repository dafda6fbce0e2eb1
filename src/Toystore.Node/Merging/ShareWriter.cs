using System.Collections.Concurrent;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Storage;

namespace Toystore.Node.Merging;

/// <summary>
/// Runs an increment without the log, under <see cref="ConflictPolicy.Counters"/>. It adds to this node's share of the counter, with
/// whichever members can be reached. Safe to call from any thread.
/// </summary>
/// <remarks>
/// A <em>share</em> is a subtotal that only one node adds to, so that the increments on both sides of a partition merge without loss.
/// </remarks>
internal sealed class ShareWriter(
    OpenShares shares,
    CounterWrites counters,
    SetWriter setWriter,
    Reach reach,
    ChangeStreams streams,
    CurrentCluster current,
    NodeLimits limits,
    TimeProvider time
)
{
    private static readonly WriteOutcome Late = new WriteOutcome.NotDone(
        NotDoneReason.Overloaded,
        "The increment timed out behind others of its slot, or while the counter was read."
    );

    private readonly ConcurrentDictionary<Slot, TurnOrder> _turns = new();

    /// <summary>True for an increment of a counter that merges.</summary>
    public static bool Takes(ClusterSnapshot cluster, Key key, WriteOptions options) =>
        options is { Update: Update.Add or Update.AddFraction, Precondition: null, Sloppy: not false }
        && cluster.Topology.Policies.For(key) == ConflictPolicy.Counters;

    /// <summary>Runs an increment that this class <see cref="Takes"/>, in this node's region if the voters are out of reach.</summary>
    public async Task<WriteAttempt> AddAsync(ClusterSnapshot cluster, Key key, WriteOptions options)
    {
        var slot = Slot.Of(key);
        var deadline = Deadline.After(options.Timeout ?? limits.Timeout, time);
        using var turn = _turns.GetOrAdd(slot, static _ => new TurnOrder()).Take();
        await turn.Begun;
        if (!current.IsSince(slot, cluster.Topology.SinceOf(slot)))
        {
            return WriteAttempt.StartAgain;
        }

        return WriteRouter.MayWriteInRegion(cluster, slot, options) && reach.GivesUpVoters(cluster, slot)
            ? WriteRouter.AsSloppy(await AddAsync(cluster.Fallback, slot, key, options, deadline))
            : await AddAsync(cluster, slot, key, options, deadline);
    }

    private async Task<WriteAttempt> AddAsync(ClusterSnapshot cluster, Slot slot, Key key, WriteOptions options, Deadline deadline)
    {
        if (reach.TooFew(cluster, slot, OwnersNeeded.Of(cluster, slot, options.W), sloppy: true) is { } refusal)
        {
            return refusal;
        }

        var needed = cluster.Ring.QuorumsOf(slot).Reads;
        if (
            deadline.HasPassed(time)
            || (await counters.ReadCounterAsync(cluster, key, needed, sloppy: true, deadline)).Container is not { } record
        )
        {
            return Late;
        }

        var now = time.GetUtcNow();
        if (Presentation.HeadOf(record, UnixTime.From(now)) is not null)
        {
            return new WriteOutcome.Invalid(RequestRules.HoldsCollection);
        }

        var counter = MergingCounter.Of(record, UnixTime.From(now));
        var update = options.Update!;
        var (sum, result, problem) = update.ApplyTo(counter.Shown, now);
        var amount = update is Update.Add(var whole) ? whole : ((Update.AddFraction)update).Amount;
        if (result is null || Math.Abs(amount) > OpenShares.ShareMax)
        {
            return result is null && problem == NotDoneReason.NotANumber
                ? new WriteOutcome.NotDone(problem, "The value is not a number.")
                : new WriteOutcome.NotDone(NotDoneReason.OutOfRange, "The sum would be out of range.");
        }

        var value = counter.With(shares.Next(key, counter, amount, now)).ToValue();
        var write = new ClientWrite(value, record.Context, Coverage.Seen, null, default) { Kind = ValueKind.Counter };
        var set = new WriteSet([StoreKey.Data(key)], [write], options) { BeginBy = deadline, Deadline = deadline };
        var attempt = await setWriter.WriteAsync(cluster, set);
        if (attempt.Outcome is not WriteOutcome.Done done)
        {
            return attempt;
        }

        foreach (var name in streams.AreEventsWanted ? KeyEvents.OfWrite(update, true, sum?.ExpiresAt is not null) : [])
        {
            streams.Announce(key, name);
        }

        return done with
        {
            Update = result,
        };
    }
}
