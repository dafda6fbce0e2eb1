using Toystore.Core;
using Toystore.Core.Clocks;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>This node's work as the log's leader in one term (docs/protocols/writing-behind.md). Its memory ends with the term.</summary>
/// <remarks>
/// In one turn of the log's loop, <see cref="Runner"/> runs a write in memory, <see cref="Workspace.Flush"/> adds its effects to the next
/// entry, and <see cref="EntryWriter.Finish"/> appends that entry. In a later turn, once the entry is committed,
/// <see cref="EntryWriter.RunConfirmed"/> answers the batch. <see cref="WriteBehind"/> brings the records to their owners later.
/// </remarks>
internal sealed class Tenure(
    LogLeader self,
    ReplicatedLog log,
    Loans loans,
    Receipts receipts,
    Runner runner,
    Workspace workspace,
    HotKeys keys,
    KeyLoader loader,
    EntryWriter entries,
    WriteBehind behind,
    Announcer announcer,
    Cutter cutter,
    Lender? lender,
    VoterChanges voters,
    ClusterClock clock
) : ITenure
{
    private static readonly TimeSpan BetweenSweeps = TimeSpan.FromMilliseconds(200);

    private Deadline _nextSweep;
    private bool _isOver;

    public bool IsIdle => runner.IsIdle && entries.IsIdle && cutter.IsIdle && keys.Count == 0;

    /// <inheritdoc cref="Loans.HeldCount"/>
    public int HeldSlots => loans.HeldCount;

    /// <summary>The number of keys in memory.</summary>
    public int HotKeys => keys.Count;

    /// <inheritdoc cref="Running.HotKeys.Collections"/>
    public CollectionCache Collections => keys.Collections;

    /// <inheritdoc cref="WriteBehind.BacklogBytes"/>
    public long BacklogBytes => behind.BacklogBytes;

    /// <inheritdoc cref="WriteBehind.LaggingOwners"/>
    public List<NodeId> LaggingOwners => behind.LaggingOwners;

    /// <summary>The committed records that each owner lacks. Safe to read from any thread.</summary>
    public IEnumerable<OwedWrites> Owed => behind.Streams.Select(static stream => stream.Debt.Owed).OfType<OwedWrites>();

    /// <summary>Runs a try of a batch, or finds its replies. Safe to call from any thread.</summary>
    public ValueTask<BatchAnswer> RunAsync(BatchTry named, Operation[] operations, Deadline deadline)
    {
        var waiting = new Completion<BatchAnswer>();
        log.Post(() => Admit(named, operations, deadline, waiting));
        return waiting.Result;
    }

    public Deadline? Work()
    {
        entries.RunConfirmed();
        behind.Stream();
        keys.Timestamp = clock.GetTimestamp();
        loader.BeginTurn();
        workspace.Begin(clock.GetUtcNow());
        var due = clock.State == ClockState.Checking ? null : runner.Work();
        loader.EndTurn();
        due = WriteBehind.Earlier(due, lender?.Work());
        announcer.SealWatched();
        due = WriteBehind.Earlier(due, behind.Seal());
        cutter.Work();
        due = WriteBehind.Earlier(due, Evict());
        entries.Finish();
        if (entries.CommittedBefore > 0)
        {
            voters.Work();
        }

        return due;
    }

    public void End()
    {
        _isOver = true;
        Collections.Stop();
        foreach (var receipt in receipts.All)
        {
            receipt.Batch?.Answer(BatchAnswer.Interrupted.Instance);
        }
    }

    private void Admit(BatchTry named, Operation[] operations, Deadline deadline, Completion<BatchAnswer> waiting)
    {
        var last = receipts.Of(named.Sender);
        if (_isOver || named.Number < last?.Number)
        {
            waiting.Complete(BatchAnswer.NotTaken.Instance);
            return;
        }

        // Without a receipt, the batch may have run for a sender that was forgotten since.
        if (operations.Length == 0 || named.Term != self.Term || (last is null && named.Known < receipts.Horizon))
        {
            waiting.Complete(new BatchAnswer.Leads(self, log.Commit));
            return;
        }

        var receipt = receipts.Open(named.Sender, named.Number, entries.Index);
        if (receipt != last && last?.Batch is { } givenUp)
        {
            givenUp.IsSuperseded = true;
            givenUp.Answer(BatchAnswer.Interrupted.Instance);
        }

        var isNew = receipt.Batch is null;
        var batch = receipt.Batch ??= new Batch(operations, named.IsAlone, receipt);
        batch.SenderConfirms = named.SenderConfirms;
        batch.Deadline = deadline;
        batch.BeginBy = Deadline.After(deadline.Remaining(clock) - named.Spare, clock);
        batch.Add(waiting);
        if (isNew)
        {
            receipt.Logged.ForEach(batch.Restore);
            runner.Add(batch);
        }
        else if (batch.IsFinished)
        {
            runner.AnswerWhenConfirmed(batch);
        }
    }

    // Returns the time at which to go on; null if the sweep is over.
    private Deadline? Evict()
    {
        if (_nextSweep.HasPassed(clock))
        {
            _nextSweep = Deadline.After(BetweenSweeps, clock);
            keys.BeginSweep();
        }

        return keys.Sweep() ? Deadline.After(TimeSpan.Zero, clock) : null;
    }
}
