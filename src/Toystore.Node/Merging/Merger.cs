using System.Collections.Concurrent;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node.Merging;

/// <summary>
/// Runs operations on the copies, without the log: Dynamo's part of a partition (docs/protocols/fallback.md). Each reads its keys with the
/// best quorum that it can get, runs in memory, and stores its changes as writes that merge. Safe to call from any thread.
/// </summary>
/// <remarks>The operations of a slot take turns, so each builds on those that this node has run before it.</remarks>
internal sealed class Merger(
    KeyOpener opener,
    KeyReader reader,
    ChangeWriter writer,
    OperationQueries queries,
    LongWork longWork,
    Func<Execution> newExecution,
    KeyspaceLimits keyspaceLimits,
    NodeRandom random,
    CurrentCluster current,
    NodeLimits limits,
    ClusterClock clock
)
{
    private static readonly Reply Late = Errors.Of(ErrorCause.Busy, "The command timed out behind others of its slot; nothing was done.");
    private static readonly Reply NoThread = Errors.Of(ErrorCause.Busy, "The node is busy with other long commands; nothing was done.");
    private static readonly Reply NoQuorum = Errors.Of(
        ErrorCause.Unavailable,
        "Too few nodes can be reached for this command; nothing was done. Try again when more nodes are up."
    );

    private readonly ConcurrentDictionary<Slot, TurnOrder> _turns = new();

    /// <summary>Answers another node.</summary>
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.Merge request, Deadline deadline)
    {
        if (OperationCodec.DecodeOperations(request.Operation) is not [var operation])
        {
            return new PeerReply.Failed("the operation cannot be read");
        }

        var cluster = request.IsInRegion ? current.Now.Fallback : current.Now;
        return new PeerReply.Merged(
            OperationCodec.Encode([await RunAsync(cluster, request.Slot, operation, request.AcceptsStale, deadline)])
        );
    }

    /// <summary>
    /// Runs an operation in a slot. The reply is <see cref="Reply.Needs"/> if it lacks the copies of keys in other slots, and
    /// <see cref="Reply.SendAgain"/> if the slot has got other owners.
    /// </summary>
    public async Task<Reply> RunAsync(ClusterSnapshot cluster, Slot slot, Operation operation, bool acceptsStale, Deadline deadline)
    {
        using var turn = _turns.GetOrAdd(slot, static _ => new TurnOrder()).Take();
        await turn.Begun;
        if (deadline.Remaining(clock) < limits.Timeout / 4)
        {
            return Late;
        }

        if (clock.State == ClockState.Checking)
        {
            return Errors.Of(ErrorCause.Transient, ClusterClock.Checking);
        }

        var keys = new Keyspace(clock.GetUtcNow(), random, keyspaceLimits);
        keys.Until = (deadline.Timestamp, clock);
        keys.NotesEvents = writer.AreEventsWanted;
        foreach (var (key, dump) in operation.Foreign)
        {
            keys.Open(new OpenKey(key, NodeCommands.ContentOf(dump) ?? default) { IsForeign = true });
        }

        var needed =
            operation.OnlyWrites ? Certainty.Alone
            : acceptsStale && operation.MayBeStale ? Certainty.Stale
            : Certainty.Sloppy;
        try
        {
            return await RunAsync(new MergeRun(cluster, slot, operation, keys, needed, deadline));
        }
        catch
        {
            writer.Forget(keys);
            throw;
        }
        finally
        {
            keys.End();
        }
    }

    // Each run that has no reply is undone, and says what it has lacked.
    private async Task<Reply> RunAsync(MergeRun run)
    {
        var execution = newExecution();
        var seed = random.Next();
        QueryState? asked = null;
        var outcome = RunOutcome.NeedsKeys([.. run.Operation.Keys]);
        var isLong = false;
        while (!outcome.HasReplied)
        {
            isLong |= outcome.Kind == RunOutcomeKind.NeedsThread;
            if (outcome.Kind == RunOutcomeKind.NeedsKeys && await OpenAsync(run, outcome.Missing) is { } refusal)
            {
                return refusal;
            }

            if (outcome.Kind == RunOutcomeKind.NeedsQuery)
            {
                asked ??= new QueryState(outcome.Needed.Results, seed);
                if (await queries.RunAsync(run.Operation, outcome.Needed.Query, asked, ThreeQuartersOf(run.Deadline)) is { } failure)
                {
                    return failure;
                }
            }

            if (!isLong)
            {
                RunOnce();
            }
            else if (!await longWork.TryRunAsync(RunOnce, ThreeQuartersOf(run.Deadline)))
            {
                return NoThread;
            }
        }

        if (run.Keys.HasTurnedAtomic || !await MayAnswerAsync(run))
        {
            run.Keys.UndoTo(0);
            return RefusalOf(run);
        }

        // Another node would get an error in the place of this reply, which says that nothing was done.
        if (run.Keys.Journal.Count > 0 && OperationCodec.SizeBound(outcome.Reply) > OperationCodec.BytesMax)
        {
            run.Keys.UndoTo(0);
            return OperationCodec.TooLarge;
        }

        execution.Report(run.Keys, run.Operation);
        if (run.Keys.Journal.Count > 0)
        {
            return await writer.StoreAsync(run.Cluster, run.Slot, run.Keys, run.Deadline) ?? outcome.Reply;
        }

        return run.Needed == Certainty.Stale && run.Reached < Certainty.Sloppy ? new Reply.Stale(outcome.Reply) : outcome.Reply;

        void RunOnce() => outcome = execution.Run(run.Keys, run.Operation, seed, asked?.Results, isBrief: !isLong);
    }

    // Returns null once the keys are open, with the certainty that the operation needs.
    private async Task<Reply?> OpenAsync(MergeRun run, IReadOnlyList<Key> wanted)
    {
        var closed = wanted.Distinct().Where(key => run.Keys.IfOpen(key) is null).ToList();
        if (closed.Exists(static key => ElementKeys.Has(key.Span)))
        {
            return Errors.ReservedKey;
        }

        if (closed.FindAll(key => Slot.Of(key) != run.Slot) is { Count: > 0 } foreign)
        {
            return run.Operation.IsScriptOrTransaction ? NoQuorum : new Reply.Needs(foreign);
        }

        return await opener.OpenAsync(run.Cluster, closed, run.Keys, run.Deadline) ?? (run.Reached < run.Needed ? RefusalOf(run) : null);
    }

    // A write may have run without a read quorum. The W nodes that store its changes confirm those, but not what it has only read.
    private async Task<bool> MayAnswerAsync(MergeRun run)
    {
        if (run.Needed != Certainty.Alone || run.Reached >= Certainty.Sloppy)
        {
            return true;
        }

        if (UnconfirmedReads.HasSource(run.Operation, run.Keys))
        {
            return false;
        }

        // It needs W nodes even if it changes nothing. Otherwise a node that is cut off would acknowledge every removal.
        return run.Keys.Journal.Count > 0
            || run.Reached == Certainty.Lagging
            || await reader.IsOnWritableSideAsync(run.Cluster, run.Slot, run.Deadline);
    }

    private static Reply RefusalOf(MergeRun run) =>
        run.Opened.Select(static key => key.Transient).FirstOrDefault(static cause => cause is not null) is { } transient
            ? Errors.Of(transient)
            : NoQuorum;

    private Deadline ThreeQuartersOf(Deadline deadline) => Deadline.After(deadline.Remaining(clock) * 3 / 4, clock);

    // One operation, with the keys that it has opened and the certainty that it needs of them.
    private sealed record MergeRun(
        ClusterSnapshot Cluster,
        Slot Slot,
        Operation Operation,
        Keyspace Keys,
        Certainty Needed,
        Deadline Deadline
    )
    {
        public IEnumerable<StoredKey> Opened => Keys.Keys.OfType<StoredKey>();

        public Certainty Reached => Opened.Select(static key => key.Certainty).Append(Certainty.Strict).Min();
    }
}
