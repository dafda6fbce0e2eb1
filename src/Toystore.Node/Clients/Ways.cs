using System.Runtime.CompilerServices;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Merging;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Clients;

/// <summary>Chooses the way of a read or a write of one global key, for HTTP, .NET, and Redis clients with quorums of their own.</summary>
/// <remarks>
/// <code>
/// Log      conditions, updates, and requests without a context, R or W, unless they ask for siblings
/// Quorum   the others: Dynamo, with the log as one more owner. With R or W too small to meet it they do not wait for it
/// Merge    Dynamo alone, on evidence that the log or the key is out of reach. Strict requests are refused instead
/// </code>
/// </remarks>
internal sealed class Ways(
    LogCalls log,
    LogClients logs,
    CurrentCluster current,
    MergedSlots merged,
    ReadRouter readRouter,
    WriteRouter writeRouter,
    ShareWriter shares,
    ReadCoordinator reads,
    QuorumReader reader,
    LargeValueReader own,
    QuorumWriteCallServices writeCalls,
    TopologyLearner learner,
    OutsideVersions outside,
    QuorumWriteGate gate,
    Reach reach,
    NodeCounters counters,
    TimerWheel wheel,
    TimeProvider time
) : IWays
{
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<ReadOutcome> ReadAsync(
        ClusterSnapshot cluster,
        Key key,
        ReadOptions options,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        var slot = Slot.Of(key);
        var quorums = cluster.Ring.QuorumsOf(slot);
        var needed = options.R ?? quorums.Reads;
        var asksOwners =
            options.R is not null
            || (options.Policy ?? cluster.Topology.PolicyFor(key)) == ConflictPolicy.Siblings
            || ReliesOnLargeReads(quorums);
        if (
            IsBelowOverlap(options.R, quorums.Copies, ConditionalWrites.CopiesOf(quorums))
            || RequestQuorums.ProblemOf(needed, "R", quorums, cluster) is not null
        )
        {
            return await readRouter.ReadAsync(cluster, key, options, deadline, cancellationToken);
        }

        var mayUseCopy = !asksOwners && cluster.Owns(slot) && !logs.For(slot).Finder.LeadsHere;
        while (true)
        {
            var stamp = log.StampOf(slot);
            var (reading, hasQuorum) = asksOwners ? await ReadQuorumAsync(cluster, key, needed, options, deadline) : (default, true);
            if (!hasQuorum)
            {
                return reading.Failure(needed);
            }

            var read = mayUseCopy ? RecordCommands.ReadAsOwner(key) : RecordCommands.Read(key, stamp, reading.Container);
            switch (await log.RunAsync(read, deadline))
            {
                case Reply.Bulk(var bytes) when RecordCommands.ContainerOf(bytes) is { } container:
                    return reads.Shown(cluster, key, container, options, reading.StandIns);
                case Reply.Array([Reply.Integer(var digest)]):
                    if (await TryReadCopyAsync(key, (ulong)digest, deadline) is { } copy)
                    {
                        return reads.Shown(cluster, key, copy, options, reading.StandIns);
                    }

                    mayUseCopy = false;
                    continue;
                case Reply.Integer:
                    continue;
                case Reply.Error { Cause: ErrorCause.Unavailable } refusal when options.Sloppy != false:
                    if (!asksOwners)
                    {
                        reading = await ReadOwnersAsync(cluster, key, needed, sloppy: true, deadline);
                    }

                    return ShownWithoutLog(
                        cluster,
                        key,
                        reading,
                        options,
                        new ReadOutcome.Unavailable(needed, reading.Answers, refusal.Detail)
                    );
                case var failure:
                    var error = failure as Reply.Error;
                    var isTransient = error?.Cause != ErrorCause.Unavailable;
                    return new ReadOutcome.Unavailable(needed, 0, error?.Detail ?? Refusals.NoLeader.Detail) { IsTransient = isTransient };
            }
        }
    }

    public async ValueTask<ReadOnlyMemory<byte>> GetAsync(ReadOnlyMemory<byte> keys, Deadline deadline) =>
        current.Now is { HasSetLogs: true } now
            ? await SplitGets.RunAsync(log, logs, now, keys, deadline)
            : (await log.RunAsync(RecordCommands.Values(keys), deadline) as Reply.Bulk)?.Bytes ?? default;

    public ValueTask<Container?> TryReadCopyAsync(Key key, ulong digest, Deadline deadline) => own.TryReadAsync(key, digest, deadline);

    public async ValueTask<Container?> ReadLoggedAsync(Key key, Deadline deadline) =>
        await log.RunAsync(RecordCommands.Read(key, stamp: 0, seen: null), deadline) is Reply.Bulk(var bytes)
            ? RecordCommands.ContainerOf(bytes)
            : null;

    public bool TryShowUnlogged(Key key, Container copy)
    {
        if (!OutsideVersions.AreIn(copy))
        {
            return true;
        }

        if (!logs.IsOutOfReach(Slot.Of(key)))
        {
            return false;
        }

        merged.Note(Slot.Of(key));
        return true;
    }

    public async ValueTask<bool> TrySyncAsync(ClusterSnapshot cluster, Key key, Deadline deadline) =>
        await SyncAsync(cluster, key, cluster.Ring.QuorumsOf(Slot.Of(key)).Strict.Writes, isStrict: true, deadline) is not Reply.Error;

    public async ValueTask<bool> TryFlushAsync(FlushScope scope, Deadline deadline) =>
        await log.RunAsync(RecordCommands.Flush(scope), deadline) is Reply.Boolean(true);

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<WriteAttempt> WriteAsync(RoutedWrite write)
    {
        var (cluster, slot, key, value, options, deadline) = write;
        if (options.IsOfRedis && cluster.RefusesWithoutMajority)
        {
            options = options with { Sloppy = false };
            write = write with { Options = options };
        }

        var policy = options.Policy ?? cluster.Topology.PolicyFor(key);
        var replacesAll = options is { W: null, Context: null } && policy != ConflictPolicy.Siblings;
        if (!options.DependsOnValue && !replacesAll)
        {
            return options.Try is { IsRepeat: true } ? new WriteOutcome.Invalid(CallTry.NotRepeatable) : await WriteByQuorumAsync(write);
        }

        var operation = RecordCommands.Write(new PeerRequest.CoordinateWrite(key, value, options));
        var reply = await log.RunAsync(operation with { Overwrites = !options.DependsOnValue }, deadline);
        if (RecordCommands.OutcomeOf(reply) is { } outcome)
        {
            return outcome is WriteOutcome.Done done && options.W > done.Copies ? await AddCopiesAsync(write, done) : outcome;
        }

        var mayMerge = options.DependsOnValue ? ShareWriter.Takes(cluster, key, options) : options.Sloppy != false;
        if (!mayMerge || reply is not Reply.Error { Cause: ErrorCause.Unavailable })
        {
            return FailureOf(reply, ConditionalWrites.CopiesOf(cluster.Ring.QuorumsOf(slot)));
        }

        // Another try of a numbered write may run in the log, so only its client can let it merge.
        if (options.Try is { } numbered)
        {
            numbered.Mark = CallTry.Unnumbered;
            return FailureOf(reply, copies: 0);
        }

        counters.CountFallback();
        var attempt = options.DependsOnValue ? await shares.AddAsync(cluster, key, options) : await writeRouter.RouteWriteAsync(write);
        merged.Note(slot);
        return attempt;
    }

    // The copies lag behind the log, and a page cannot say that it is stale. So only a listing with R = 1 goes on without the log.
    public async ValueTask<ListOutcome?> BeforeListingAsync(ListOptions options, Deadline deadline) =>
        await log.RunAsync(RecordCommands.Flush(FlushScope.All), deadline) switch
        {
            Reply.Error { Cause: ErrorCause.Unavailable } error => options.R == 1 ? null : new ListOutcome.Unavailable(error.Detail),
            Reply.Error error => new ListOutcome.Unavailable(error.Detail) { IsTransient = true },
            _ => null,
        };

    // If this node's links to some owners are cut or hang, another owner may reach them. The log then has all that they have acknowledged.
    private async ValueTask<(QuorumReading Reading, bool HasQuorum)> ReadQuorumAsync(
        ClusterSnapshot cluster,
        Key key,
        int needed,
        ReadOptions options,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        var direct = ReadOwnersAsync(cluster, key, needed, options.Sloppy ?? true, deadline).AsTask();
        if (options.R is null && !cluster.Owns(slot) && !ReliesOnLargeReads(cluster.Ring.QuorumsOf(slot)))
        {
            var hasEnded =
                direct.IsCompleted || await Alarm.EndsBeforeAsync(direct, Deadline.After(deadline.Remaining(time) / 4, time), wheel);
            if (
                (!hasEnded || await direct is { Container: null, Transient: null })
                && await readRouter.ReadAsync(cluster, key, options with { Sloppy = false }, deadline, default)
                    is not ReadOutcome.Unavailable
            )
            {
                return (default, true);
            }
        }

        var reading = await direct;
        return (reading, reading.Container is not null);
    }

    // A cluster whose reads ask one owner, and need not meet a write, has chosen availability.
    private static bool ReadsAnyCopy(ClusterSnapshot cluster, ReadOptions options) =>
        !options.RefusesStale && (options.R is { } own ? own == 1 : cluster.Topology.Quorums is { Reads: 1, Overlap: false });

    // True for a quorum that is no majority, and would not meet that of the log's requests either.
    private static bool IsBelowOverlap(int? asked, int copies, int ofLog) => asked <= copies / 2 && asked + ofLog <= copies;

    // With such quorums, a few owners that are cut off from the log acknowledge a write, and only a read of R owners is sure to meet it.
    private static bool ReliesOnLargeReads(Quorums quorums) =>
        quorums.Writes <= quorums.Copies / 2 && quorums.Reads + quorums.Writes > quorums.Copies;

    private static WriteAttempt FailureOf(Reply reply, int copies) =>
        reply switch
        {
            Reply.Error { Code: RefusalCode.JustLocal } => WriteAttempt.StartAgain,
            Reply.Error { Cause: ErrorCause.Unknown } => new WriteOutcome.Unknown(copies, 0, "No leader has confirmed it in time."),
            Reply.Error { Cause: ErrorCause.DiskFull } error => new WriteOutcome.NotDone(NotDoneReason.DiskFull, error.Detail),
            Reply.Error { Cause: ErrorCause.ReadOnly } error => new WriteOutcome.NotDone(NotDoneReason.ReadOnly, error.Detail),
            Reply.Error { Cause: ErrorCause.Unavailable } error => new WriteOutcome.NotDone(NotDoneReason.Unavailable, error.Detail),
            Reply.Error error => Refusals.Transient(error.Detail),
            _ => new WriteOutcome.Unknown(copies, 0, "The leader's answer cannot be read."),
        };

    // The copies lag behind the log, however many of them answer. They are only known to have what was written beside it.
    private ReadOutcome ShownWithoutLog(ClusterSnapshot cluster, Key key, QuorumReading reading, ReadOptions options, ReadOutcome refusal)
    {
        if (reading.Container is not { } container)
        {
            return reading.Failure(options.R ?? cluster.Ring.QuorumsOf(Slot.Of(key)).Reads);
        }

        var shown = reads.Shown(cluster, key, container, options, reading.StandIns);
        if (outside.IsWrittenHere(Slot.Of(key), container))
        {
            counters.CountFallback();
            merged.Note(Slot.Of(key));
            return shown;
        }

        if (!reach.AcceptsStale(options) && !ReadsAnyCopy(cluster, options))
        {
            return refusal;
        }

        counters.CountStaleRead();
        return shown with { MayBeStale = true };
    }

    // True for a write that replaces or outranks what the owners have, so that they must not lack anything of the log.
    private static bool BuildsOnCopies(RoutedWrite write) =>
        (write.Options.Policy ?? write.Snapshot.Topology.PolicyFor(write.Key)) switch
        {
            ConflictPolicy.Siblings => write is { Value: null, Options.Context: null },
            ConflictPolicy.Replace => write.Options.Context is null,
            _ => true,
        };

    // Gives the owners the log's versions of a key before a quorum write. Returns the outcome of the write if it cannot go ahead.
    private async ValueTask<WriteAttempt?> CatchUpAsync(RoutedWrite write)
    {
        var (cluster, slot, key, _, options, deadline) = write;
        var reply = await log.RunAsync(RecordCommands.ReadToCopy(key) with { Overwrites = true }, deadline);
        if (reply is not Reply.Bulk(var bytes))
        {
            return reply is Reply.Error { Cause: ErrorCause.Unavailable } && options.Sloppy != false
                ? default(WriteAttempt?)
                : FailureOf(reply, copies: 0);
        }

        var container = RecordCommands.ContainerOf(bytes)!;
        var isStored =
            !OutsideVersions.MayLagIn(container) || await TryCopyAsync(write, container, OwnersNeeded.Of(cluster, slot, isStrict: true));
        return isStored || (options.Sloppy != false && reach.LacksWriters(cluster, slot))
            ? default(WriteAttempt?)
            : Refusals.Transient("The owners have not stored the key's last write in time; nothing was done.");
    }

    // Brings a committed write to more owners than the log stands for.
    private async ValueTask<WriteOutcome> AddCopiesAsync(RoutedWrite write, WriteOutcome.Done done)
    {
        var w = write.Options.W!.Value;
        return
            await log.RunAsync(RecordCommands.ReadToCopy(write.Key), write.Deadline) is Reply.Bulk(var bytes)
            && await TryCopyAsync(write, RecordCommands.ContainerOf(bytes)!, OwnersNeeded.Of(write.Snapshot, write.Slot, w))
            ? done with
            {
                Copies = w,
            }
            : new WriteOutcome.Unknown(w, done.Copies, "It is done, but fewer owners than you asked for have stored it so far.");
    }

    // A key's container is whole by itself, so a committed one need not wait for its slot's records.
    private async ValueTask<bool> TryCopyAsync(RoutedWrite write, Container committed, OwnersNeeded needed)
    {
        var (cluster, slot, key, _, _, deadline) = write;
        var request = new PeerRequest.Store(key, committed, Durability.Fsync, TellHigher: false, Completes: false);
        var call = new QuorumWriteCall(writeCalls, cluster, request, needed, deadline, MissedCopy.Leave);
        for (var owner = 0; owner < cluster.Ring.AllOwners(slot).Length; owner++)
        {
            if (owner == cluster.PositionOfSelf(slot))
            {
                call.MergeHere(owner);
            }
            else
            {
                call.Send(owner);
            }
        }

        return (await call.DecideAsync()).State == WriteState.Done;
    }

    private async ValueTask<WriteAttempt> WriteByQuorumAsync(RoutedWrite write)
    {
        var (cluster, slot, key, _, options, deadline) = write;
        var quorums = cluster.Ring.QuorumsOf(slot);
        var w = options.W ?? quorums.Writes;
        var needsLog = options.Sloppy == false;
        var isBelowOverlap = IsBelowOverlap(w, quorums.Copies, Math.Max(quorums.Reads, quorums.Strict.Reads));
        if (needsLog && logs.IsOutOfReach(slot))
        {
            return Refusals.TooFewVoters;
        }

        if (needsLog || !isBelowOverlap)
        {
            await gate.PassAsync(deadline);
        }

        // A delete without a context removes only what it finds, and the copies may not have the value yet.
        var deletesWhatItFinds = write is { Value: null, Options.Context: null };
        if (BuildsOnCopies(write) && (needsLog || !isBelowOverlap || deletesWhatItFinds) && await CatchUpAsync(write) is { } problem)
        {
            return problem;
        }

        var attempt = await writeRouter.RouteWriteAsync(write);
        if (attempt.Outcome is not WriteOutcome.Done done || (!needsLog && isBelowOverlap))
        {
            return attempt;
        }

        if (needsLog || !logs.IsOutOfReach(slot))
        {
            if (await SyncAsync(cluster, key, w, isStrict: needsLog, deadline) is not Reply.Error error)
            {
                return attempt;
            }

            if (needsLog || error.Cause != ErrorCause.Unavailable)
            {
                var detail = $"The owners have stored it, but the leader may not have it yet. {error.Detail}";
                return new WriteOutcome.Unknown(w, done.Copies, detail);
            }
        }

        merged.Note(slot);
        return attempt;
    }

    // Gives the log a write that `w` owners have.
    private async ValueTask<Reply> SyncAsync(ClusterSnapshot cluster, Key key, int w, bool isStrict, Deadline deadline)
    {
        // So many owners that one of them has the write, or what has replaced it.
        var slot = Slot.Of(key);
        var copies = cluster.Ring.QuorumsOf(slot).Copies;
        var covering = Math.Clamp(copies - w + 1, 1, copies);
        while (true)
        {
            var stamp = log.StampOf(slot);
            var reading = await ReadOwnersAsync(cluster, key, covering, sloppy: !isStrict, deadline);

            // The owners that are out of reach have not taken it either. Of the others, one that is being refilled answers no read.
            var lacksOwners = reach.LacksReaders(cluster, slot, reading.Transient is null ? copies : covering);
            if (reading.Container is null && !isStrict && covering > 1 && lacksOwners)
            {
                covering--;
                continue;
            }

            var reply = reading.Container switch
            {
                null => Errors.Of(
                    reach.LacksReaders(cluster, slot, covering) ? ErrorCause.Unavailable : ErrorCause.Transient,
                    reading.Detail
                ),
                { LastWrite: null } => Reply.Ok,
                var container => await log.RunAsync(RecordCommands.Sync(stamp, [(key, container)]), deadline),
            };
            if (reply is not Reply.Integer)
            {
                return reply;
            }
        }
    }

    private async ValueTask<QuorumReading> ReadOwnersAsync(ClusterSnapshot cluster, Key key, int needed, bool sloppy, Deadline deadline)
    {
        while (true)
        {
            var reading = await reader.ReadAsync(cluster, key, needed, sloppy, deadline, CancellationToken.None);
            if (
                reading.Container is not null
                || !reading.Newer.IsThere
                || await learner.LearnAsync(reading.Newer, deadline) is not { } newer
            )
            {
                return reading;
            }

            cluster = cluster.ContinueIn(newer, key);
            needed = Math.Min(needed, cluster.Ring.QuorumsOf(Slot.Of(key)).Copies);
        }
    }
}
