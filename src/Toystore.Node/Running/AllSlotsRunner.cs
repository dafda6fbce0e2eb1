using System.Buffers;
using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Logs;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// Runs the <see cref="RecordCommands"/> that concern all slots: flushes, barriers, and a backup's pause. The main log passes each on to
/// the set logs that have its slots, and joins their replies with its own.
/// </summary>
internal sealed class AllSlotsRunner(
    ReplicatedLog log,
    Backlog backlog,
    WriteBehind behind,
    Announcer announcer,
    Stamp stamp,
    LongRuns longRuns,
    AskSetLog askAsync,
    TimeProvider time
)
{
    private const long Unreachable = long.MaxValue / 2; // a number that no owner has
    private const int GapsMax = 20; // so that a barrier is answered within its timeout

    // Each member's survey ends with a barrier. Unless they shared them, an idle cluster's work would grow with the square of its size.
    private static readonly TimeSpan BarrierGapOfLog = TimeSpan.FromMilliseconds(50);
    private static readonly Task<Answer[]> NoAnswers = Task.FromResult<Answer[]>([]);

    private (long Count, Task<Reply> Reply) _barrier; // the last one
    private Deadline _nextBarrier;
    private (long Id, Task<Answer[]> Answers) _pause = (0, NoAnswers); // the last one

    /// <summary>True for a set log, which knows only its own slots.</summary>
    public bool IsOfSetLog => !backlog.Loans.Log.IsMain;

    /// <summary>Runs an operation while no key is open. Returns null if it has to wait.</summary>
    public Reply? Run(Operation operation, Attempts attempts)
    {
        var request = operation.Commands[0];
        return Operation.CommandOf(request).Name switch
        {
            NodeCommands.Barrier => Barrier(attempts),
            NodeCommands.Pause => Pause(request.Integer(1)),
            NodeCommands.Resume => Resume(request.Integer(1), attempts),
            _ => Flush(request.TryInteger(1, out var scope) ? (FlushScope)scope : FlushScope.All, attempts),
        };
    }

    /// <summary>Has all logs write everything behind, while no key is open. Returns the error of one that cannot; otherwise null.</summary>
    public async Task<Reply?> FlushAsync()
    {
        behind.SealAll();
        var others = AskAsync(backlog.Loans.Borrowers, () => RecordCommands.Flush(FlushScope.All));
        await behind.WhenStoredAsync();
        return ErrorIn(await others);
    }

    private Reply? Flush(FlushScope scope, Attempts attempts)
    {
        if (attempts.Flush is null)
        {
            if (scope == FlushScope.Caches)
            {
                announcer.SealCaches();
            }
            else
            {
                behind.SealAll();
            }

            attempts.Flush = behind.WhenStoredAsync();
            attempts.OfSetLogs = AskAsync(backlog.Loans.Borrowers, () => RecordCommands.Flush(scope));
        }

        return attempts is { Flush: { IsCompleted: true } own, OfSetLogs: { IsCompleted: true, Result: var answers } }
            ? (Reply?)ErrorIn(answers) ?? new Reply.Boolean(own.Result && answers.All(static answer => answer.Reply is Reply.Boolean(true)))
            : null;
    }

    // Any barrier that begins after the operation has come will do.
    private Reply? Barrier(Attempts attempts)
    {
        attempts.BarriersBefore ??= _barrier.Count;

        // A long operation may have minted its dots already, and they are not in the backlog yet.
        if (attempts.BarriersBefore == _barrier.Count && !longRuns.IsBusy && MayBeginBarrier())
        {
            stamp.Change();
            _nextBarrier = Deadline.After(Math.Min(backlog.Loans.Borrowers.Count, GapsMax) * BarrierGapOfLog, time);
            _barrier = (_barrier.Count + 1, JoinBarriersAsync(SlotNumbers.Of(backlog.NumberWithEffects)));
            if (!_barrier.Reply.IsCompleted)
            {
                log.WakeAfter(_barrier.Reply); // it may end on another thread, after the answers have woken the loop
            }
        }

        return attempts.BarriersBefore < _barrier.Count && _barrier.Reply.IsCompleted ? _barrier.Reply.Result : null;
    }

    private bool MayBeginBarrier() => _barrier.Count == 0 || (_barrier.Reply.IsCompleted && _nextBarrier.HasPassed(time));

    private async Task<Reply> JoinBarriersAsync(SlotNumbers own)
    {
        var answers = await AskAsync(backlog.Loans.Borrowers, RecordCommands.Barrier);
        return (Reply?)ErrorIn(answers) ?? Highest(own, answers);
    }

    // With several logs, each holds its writes until all have paused. A cut could otherwise have a write, and lack one that came before it.
    private Reply? Pause(long id)
    {
        var holdsWrites = IsOfSetLog || backlog.Loans.Borrowers.Count > 0;
        if (holdsWrites && longRuns.IsBusy && _pause.Id != id)
        {
            return null;
        }

        if (behind.Pause(id, holdsWrites) is not { } pause)
        {
            return Errors.Of(ErrorCause.Busy, "Another backup is taking its cut, or the owners are slow.");
        }

        if (_pause.Id != id)
        {
            _pause = (id, AskAsync(backlog.Loans.Borrowers, () => RecordCommands.Pause(id)));
        }

        if (!pause.Stored.IsCompleted || _pause.Answers is not { IsCompleted: true, Result: var answers })
        {
            return null;
        }

        // The copies of a log that is out of reach count as behind, as all do without the main log.
        var away = answers.Where(static answer => Errors.IsUnavailable(answer.Reply)).Select(static answer => answer.Log).ToHashSet();
        var own = SlotNumbers.Of(slot => away.Contains(backlog.Loans.BorrowerOf(slot)) ? Unreachable : pause.Numbers[slot]);
        var reached = Array.FindAll(answers, answer => !away.Contains(answer.Log));
        return (Reply?)ErrorIn(reached) ?? Highest(own, reached);
    }

    private Reply? Resume(long id, Attempts attempts)
    {
        var answers = _pause.Id == id ? _pause.Answers : NoAnswers;
        if (!answers.IsCompleted)
        {
            return null;
        }

        var hasLasted = behind.TryResume(id);
        var paused = answers.Result.Where(static answer => answer.Reply is Reply.Bulk).Select(static answer => answer.Log);

        // The pause of an earlier leader has not lasted, but its set logs still hold their writes.
        attempts.OfSetLogs ??= AskAsync(_pause.Id == id ? [.. paused] : backlog.Loans.Borrowers, () => RecordCommands.Resume(id));
        return !attempts.OfSetLogs.IsCompleted ? null
            : hasLasted && attempts.OfSetLogs.Result.All(static answer => answer.Reply is Reply.Simple) ? Reply.Ok
            : Reply.Null.Instance;
    }

    private Task<Answer[]> AskAsync(IReadOnlyCollection<LogId> logs, Func<Operation> create)
    {
        if (logs.Count == 0)
        {
            return NoAnswers;
        }

        var answers = Task.WhenAll([.. logs.Select(async id => new Answer(id, await askAsync(id, create())))]);
        log.WakeAfter(answers);
        return answers;
    }

    private static Reply.Error? ErrorIn(Answer[] answers) =>
        answers.Select(static answer => answer.Reply).OfType<Reply.Error>().FirstOrDefault();

    // A slot's numbers go on from log to log, so the highest is its last.
    private static Reply.Bulk Highest(SlotNumbers numbers, Answer[] answers)
    {
        foreach (var answer in answers)
        {
            var from = new ByteReader(((Reply.Bulk)answer.Reply).Bytes);
            numbers.Raise(SlotNumbers.Read(ref from));
        }

        var bytes = new ArrayBufferWriter<byte>();
        numbers.Write(new ByteWriter(bytes));
        return new Reply.Bulk(bytes.WrittenMemory);
    }

    /// <summary>The reply of a set log.</summary>
    internal sealed record Answer(LogId Log, Reply Reply);
}
