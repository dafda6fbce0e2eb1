using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// Runs the writes of HTTP and .NET at the leader: those with a condition, updates, and those that replace whatever is there.
/// </summary>
internal sealed class ConditionalWrites(
    HotKeys keys,
    EffectPlanner planner,
    Announcer announcer,
    WriteCoordinator coordinator,
    CounterWrites counters,
    CurrentCluster cluster,
    NodeLimits limits
)
{
    /// <summary>Returns the W that a write in the log is as good as.</summary>
    public static int CopiesOf(Quorums quorums) => Math.Max(quorums.Writes, quorums.Strict.Writes);

    /// <summary>Runs a write on a key that is loaded, and not open.</summary>
    public WriteOutcome Run(HotKey hot, PeerRequest.CoordinateWrite write, UnixTime now)
    {
        var (key, value, options) = write;
        var snapshot = cluster.Now;
        if (coordinator.ProblemOf(snapshot, hot.Slot, options, out var seen, out var since) is { } problem)
        {
            return new WriteOutcome.Invalid(problem);
        }

        var current = hot.Record;
        var isLastWrite = (options.Policy ?? snapshot.Topology.PolicyFor(key)) == ConflictPolicy.LastWriteWins;

        // A retry must replace no more than its first try did: versions that have come beside that have passed no check.
        if (options.RequestId is { } id && Presentation.WrittenBy(id, current) is { } written)
        {
            return Done(hot, options, Presentation.SeenByWriter(current, written.Dot, seen.Join(since), isLastWrite: false));
        }

        if (options.Precondition is { } condition && !Presentation.Meets(current, condition, since, now, isLastWrite))
        {
            return new WriteOutcome.PreconditionFailed(snapshot.TokenOf(hot.Slot, current.Context));
        }

        if (options.Update is { } update)
        {
            return Update(hot, update, options, isLastWrite, now);
        }

        Replace(hot, new ClientWrite(value, seen.Join(current.Context), Coverage.Read, options.RequestId, default), options, now);
        return Done(hot, options, hot.Record.Context);
    }

    private WriteOutcome Update(HotKey hot, Update update, WriteOptions options, bool isLastWrite, UnixTime now)
    {
        if (Presentation.HeadOf(hot.Record, now) is not null)
        {
            return new WriteOutcome.Invalid(RequestRules.HoldsCollection);
        }

        var values = Presentation.Values(hot.Record, isLastWrite ? ConflictPolicy.LastWriteWins : ConflictPolicy.Siblings, now);
        if (values.Length > 1)
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooManySiblings,
                $"The key has {values.Length} concurrent values, and an update needs one: read them, and write one with their context first."
            );
        }

        var (updated, result, problem) = update.ApplyTo(values.Length == 0 ? null : values[0], now.ToDateTimeOffset());
        if (result is null)
        {
            var detail = problem == NotDoneReason.NotANumber ? "The value is not a number." : "The sum would be out of range.";
            return new WriteOutcome.NotDone(problem, detail);
        }

        if (updated?.Bytes.Length > limits.ValueBytesMax)
        {
            return new WriteOutcome.NotDone(
                NotDoneReason.TooLarge,
                $"The value would have {updated.Value.Bytes.Length} bytes; this cluster's limit is {limits.ValueBytesMax}."
            );
        }

        if (result.IsChanged)
        {
            Replace(hot, new ClientWrite(updated, hot.Record.Context, Coverage.Read, RequestId: null, default), options, now);
        }

        return Done(hot, options, hot.Record.Context) with
        {
            Update = result,
        };
    }

    private void Replace(HotKey hot, ClientWrite write, WriteOptions options, UnixTime now)
    {
        var ended = hot.HeadAt(now) is { HasRecords: true } head && head.IsAlive(now) ? hot.Elements : null;
        announcer.NoteReplaced(hot.Key, hot.Record, now);
        keys.Write(hot, planner.Put(hot.Record, counters.KeepingShares(write, hot.Record, now.ToDateTimeOffset()), now, out _));
        foreach (var removal in ended is null ? [] : CommitPlan.RemovalsOf(ended))
        {
            keys.Log(hot, new Effect(removal.Key, planner.Put(Container.Empty, removal.Write, now, out _)));
        }

        if (hot.Elements is not null)
        {
            keys.SetElements(hot, null);
        }

        announcer.NoteChanged(hot.Key);
        if (announcer.AreEventsWanted)
        {
            var names = KeyEvents.OfWrite(options.Update, write.Value is not null, write.Value?.ExpiresAt is not null);
            announcer.Announce([.. names.Select(name => new Change.Event(hot.Key, name))], messages: null);
        }
    }

    private WriteOutcome.Done Done(HotKey hot, WriteOptions options, VersionVector seen)
    {
        var now = cluster.Now;
        return new WriteOutcome.Done(
            options.OmitsContext ? default : now.TokenOf(hot.Slot, seen),
            CopiesOf(now.Ring.QuorumsOf(hot.Slot)),
            WriteDurability.Fsync
        );
    }
}
