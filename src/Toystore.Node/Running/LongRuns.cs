using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Logs;

namespace Toystore.Node.Running;

/// <summary>
/// Runs an operation that takes too long for the log's loop on another thread, one at a time. It borrows its keys, so only the operations
/// that need one of those wait for it.
/// </summary>
internal sealed class LongRuns(
    ReplicatedLog log,
    Keyspace keys,
    HotKeys hotKeys,
    Workspace workspace,
    Execution execution,
    EffectPlanner planner,
    Func<Action, Task> runAside,
    TimeProvider time
)
{
    private readonly List<HotKey> _borrowed = [];
    private (Batch Batch, int Index, Task Running)? _run;
    private long _beganAt;
    private RunOutcome _outcome;
    private PlannedEffects? _effects;

    /// <summary>True while an operation is under way, or its result has not been taken.</summary>
    public bool IsBusy => _run is not null;

    /// <summary>True if an operation of a batch is under way.</summary>
    public bool IsRunning(Batch batch) => _run?.Batch == batch;

    /// <summary>True if a try of the same numbered write is under way.</summary>
    public bool IsRunning(CallTry call) =>
        _run is var (batch, index, _)
        && batch.Operations[index].Try is { } running
        && (running.Lane, running.Number) == (call.Lane, call.Number);

    /// <summary>Begins an operation whose keys are open in the workspace.</summary>
    /// <param name="batch">Its batch.</param>
    /// <param name="index">Its place in the batch.</param>
    /// <param name="needed">Its keys.</param>
    /// <param name="check">Returns the reply to give for the one that it has, after undoing its changes if they differ.</param>
    public void Begin(Batch batch, int index, IEnumerable<Key> needed, Func<Keyspace, Reply, Reply> check)
    {
        workspace.Flush();
        keys.SpansSlots = true;
        keys.Now = workspace.Keys.Now;
        keys.Until = workspace.Keys.Until;
        keys.NotesEvents = workspace.Keys.NotesEvents;
        foreach (var key in needed)
        {
            if (workspace.TryLoad(key, out _) is { } hot)
            {
                keys.Open(hot.Open(workspace.Now));
                hot.State = HotKeyState.Lent;
                _borrowed.Add(hot);
                hotKeys.SlotsInUse.Add(hot.Slot);
            }
        }

        _beganAt = time.GetTimestamp();
        var attempts = batch.AttemptsOf(index)!;
        var running = runAside(() => Run(batch.Operations[index], attempts, check));
        _run = (batch, index, running);
        log.WakeAfter(running);
    }

    /// <summary>Logs the effects of an operation that has ended, and gives its keys back. Returns null if none has ended.</summary>
    public (Batch Batch, int Index, RunOutcome Outcome, bool HasChanged)? TakeResult()
    {
        if (_run is not (var batch, var index, { IsCompleted: true } running))
        {
            return null;
        }

        running.GetAwaiter().GetResult();
        batch.Times.AddRun(index, time.GetElapsedTime(_beganAt));
        _run = null;
        _borrowed.ForEach(static hot => hot.State = HotKeyState.Idle);
        _borrowed.Clear();
        hotKeys.SlotsInUse.Clear();
        var effects = _effects;
        _effects = null;
        if (effects is not null)
        {
            workspace.Log(keys, effects, batch.Operations[index].Footprint);
        }

        keys.End();
        keys.Clear();
        return (batch, index, _outcome, effects is not null);
    }

    private void Run(Operation operation, Attempts attempts, Func<Keyspace, Reply, Reply> check)
    {
        do
        {
            _outcome = execution.Run(keys, operation, attempts.Seed, attempts.Queries?.Results, isBrief: false);
        } while (_outcome.Kind == RunOutcomeKind.Runnable);

        if (_outcome.HasReplied)
        {
            _outcome = RunOutcome.Replied(check(keys, _outcome.Reply));
            execution.Report(keys, operation);
            _effects = keys.Journal.Count > 0 ? planner.Plan(keys) : null;
        }
    }
}
