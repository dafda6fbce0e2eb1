using Toystore.Commands;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>Runs the batches that have reached the leader, one operation after the other, in memory.</summary>
/// <remarks>
/// Nothing here waits. An operation that needs a key from a disk or another node is undone and <em>parked</em>, with its client's later
/// ones, and is tried again in the next turns. If that takes long, it is sent back, and comes again in a batch of its own.
/// </remarks>
internal sealed class Runner(
    ReplicatedLog log,
    Admission admission,
    Workspace workspace,
    CommandRunner commands,
    RecordRunner records,
    LongRuns longRuns,
    CallReceipts receipts,
    EntryWriter entries,
    WriteBehind behind,
    TimeProvider time
)
{
    private const int RepliesBytesMax = 4 << 20;

    private static readonly TimeSpan ParkTime = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan TurnTime = TimeSpan.FromMilliseconds(20); // the loop also has to send heartbeats

    private readonly List<Batch> _running = []; // in the order of their arrival
    private readonly HashSet<ClientState> _parkedClients = [];

    /// <summary>True if no batch has operations left to run.</summary>
    public bool IsIdle => _running.Count == 0;

    /// <summary>Adds a batch that has operations left to run.</summary>
    public void Add(Batch batch) => _running.Add(batch);

    /// <summary>Runs what can run now. Returns the time at which there is more to do, unless a message comes first.</summary>
    public Deadline? Work()
    {
        if (longRuns.TakeResult() is var (ended, index, outcome, hasChanged) && commands.Conclude(ended, index, outcome) is { } reply)
        {
            Finish(ended, index, reply, hasChanged);
            LogReplies(ended);
        }

        var endAt = Deadline.After(TurnTime, time);
        Deadline? due = null;
        foreach (var batch in _running.Where(batch => !longRuns.IsRunning(batch)))
        {
            if (batch.LoadsSince is { } since)
            {
                batch.Times.Load += time.GetElapsedTime(since);
                batch.LoadsSince = null;
            }

            if (batch.IsSuperseded || batch.BeginBy.HasPassed(time))
            {
                batch.SkipRest(Reply.SendAgain.Instance);
            }
            else if (!(batch.IsWrite && behind.HoldsWrites))
            {
                var bytesBefore = entries.Bytes;
                Run(batch, endAt);

                // While the log is stuck, keys with open effects cannot be used. Otherwise any command may have seen one.
                batch.NeedsCommit |= !batch.ReadsRecords && (!entries.IsStuck || entries.Bytes > bytesBefore);
            }

            if (!batch.IsFinished)
            {
                var isHeldBack = batch.IsWrite && behind.HoldsWrites;
                due = WriteBehind.Earlier(due, isHeldBack ? batch.BeginBy : WriteBehind.Earlier(batch.ParkedUntil, batch.BeginBy));

                // The alarm goes on with the rest. Waking the loop would begin the next turn before its thread has served any socket.
                if (endAt.HasPassed(time))
                {
                    due = endAt;
                }
            }
        }

        workspace.Flush();
        foreach (var batch in _running.Where(static batch => batch.IsFinished))
        {
            AnswerWhenConfirmed(batch);
        }

        _running.RemoveAll(static batch => batch.IsFinished);
        return due;
    }

    /// <summary>Answers a batch that has finished, once all that it has done and seen is committed.</summary>
    public void AnswerWhenConfirmed(Batch batch)
    {
        var finishedAt = time.GetTimestamp();
        var isLeftToSender = batch is { SenderConfirms: true, IsWrite: false };
        var needsCommit = batch.NeedsCommit || entries.CommittedBefore == 0;
        switch (needsCommit, isLeftToSender)
        {
            case (true, false):
                entries.WhenConfirmed(Answer);
                break;
            case (true, true):
                entries.WhenCommitted(Answer);
                break;
            case (false, false):
                entries.WhenTermIsConfirmed(Answer);
                break;
            case (false, true):
                Answer();
                break;
        }

        void Answer()
        {
            batch.Times.Disk = batch.IsWrite ? time.GetElapsedTime(finishedAt) : TimeSpan.Zero;
            batch.Answer(log.Commit, isConfirmed: !isLeftToSender);
        }
    }

    private void Run(Batch batch, Deadline endAt)
    {
        _parkedClients.Clear();
        var hasParked = false;
        for (var index = 0; index < batch.Operations.Length && !longRuns.IsRunning(batch); index++)
        {
            var operation = batch.Operations[index];
            if (!batch.IsOpen(index) || (hasParked && operation.Client is { } waiting && _parkedClients.Contains(waiting)))
            {
                continue;
            }

            if (batch.ReplyBytes >= RepliesBytesMax)
            {
                batch.SkipRest(Reply.SendAgain.Instance);
            }
            else if (operation.IsScriptOrTransaction && endAt.HasPassed(time))
            {
                LogReplies(batch);
                return;
            }
            else if (!TryRun(batch, index))
            {
                hasParked = true;
                _parkedClients.Add(operation.Client!);
            }
        }

        if (hasParked && !longRuns.IsBusy)
        {
            batch.LoadsSince = time.GetTimestamp();
        }

        if (hasParked && !batch.IsAlone)
        {
            batch.ParkedUntil ??= Deadline.After(ParkTime, time);
            if (batch.ParkedUntil.Value.HasPassed(time))
            {
                batch.SkipRest(Reply.SendAlone.Instance);
            }
        }

        LogReplies(batch);
    }

    private bool TryRun(Batch batch, int index)
    {
        var operation = batch.Operations[index];

        // While the log is stuck, the entry with a receipt may never be committed.
        if (operation.Try is { } call && !entries.IsStuck)
        {
            if (longRuns.IsRunning(call))
            {
                return false;
            }

            if (receipts.ReplyTo(call) is { } known)
            {
                batch.Finish(index, known, hasChanged: false);
                return true;
            }
        }

        var began = time.GetTimestamp();
        bool hasChanged;
        if (!admission.TryAdmit(operation, batch.AttemptsOf(index), out var reply))
        {
            hasChanged = false;
        }
        else if (entries.IsStuck && (operation.IsWrite || operation.Try is not null || RecordCommands.ChangesLog(operation)))
        {
            var advice = log.Disks.OwnProblem ?? "See `toystore status`.";
            reply = Errors.Of(ErrorCause.ReadOnly, $"Too few voting nodes have a disk that takes writes; nothing was done. {advice}");
            hasChanged = false;
        }
        else if (RecordCommands.Has(operation))
        {
            workspace.Flush();
            var before = entries.Bytes;
            reply = records.Run(batch, index);
            hasChanged = operation.IsWrite && entries.Bytes > before;
        }
        else if (operation is { IsWrite: true, Footprint: { } footprint })
        {
            // A client that caches keys needs to know the versions that its own write has found and left.
            workspace.Flush();
            reply = commands.Run(batch, index, out hasChanged);
            workspace.Flush(footprint);
        }
        else
        {
            reply = commands.Run(batch, index, out hasChanged);
        }

        batch.Times.AddRun(index, time.GetElapsedTime(began));
        if (reply is not null)
        {
            Finish(batch, index, reply, hasChanged);
        }

        return reply is not null;
    }

    // A numbered write gets its receipt even if it has changed nothing, or a late try could still change something.
    private void Finish(Batch batch, int index, Reply reply, bool hasChanged)
    {
        batch.Finish(index, reply, hasChanged);
        if (batch.Operations[index].Try is { } call && receipts.Keep(call, reply) is { } receipt)
        {
            entries.Add(receipt);
        }
    }

    private void LogReplies(Batch batch)
    {
        batch.Receipt.End = entries.Index;
        if (batch.TakeRepliesToLog() is { IsEmpty: false } replies && !batch.IsSuperseded)
        {
            batch.Receipt.Logged.Add(replies);
            entries.Add(batch.Receipt, replies);
        }
    }
}
