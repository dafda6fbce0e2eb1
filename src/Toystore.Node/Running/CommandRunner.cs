using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// Brings a command, a script or a transaction to its reply: supplies the keys, the queries or the thread that a run has lacked.
/// </summary>
internal sealed class CommandRunner(
    ReplicatedLog log,
    Workspace workspace,
    Execution execution,
    LongRuns longRuns,
    WriteBehind behind,
    AllSlotsRunner allSlots,
    KeyWaiters waiters,
    OperationQueries queries,
    NodeLimits limits,
    long openBytesMax,
    NodeRandom random,
    TimeProvider time
)
{
    private const int BriefRecordsMax = 5000;
    private const int ChangedBytesMax = 32 << 20;
    private const int ScoutedMax = 256;

    private Keyspace Keys => workspace.Keys;

    /// <summary>Runs an operation. Returns null if it has to wait.</summary>
    public Reply? Run(Batch batch, int index, out bool hasChanged)
    {
        hasChanged = false;
        var operation = batch.Operations[index];
        var attempts = batch.AttemptsOf(index);
        if (attempts?.Query is { } query && (!query.IsCompleted || query.Result is not null))
        {
            return query.IsCompleted ? query.Result : null;
        }

        // A key that has changed gets its next version only with its effect.
        if (
            operation is { IsTransaction: false, Keys: [var only] }
            && Keys.IfOpen(only)?.Changes > 0
            && NodeCommands.AsksVersion(operation.Commands[0])
        )
        {
            workspace.Flush();
        }

        // The journal keeps every string that was replaced.
        if (Keys.ReplacedBytes + Keys.AddedBytes >= ChangedBytesMax)
        {
            workspace.Flush();
        }

        var seed = attempts?.Seed ?? random.Next();
        while (true)
        {
            if (!TryOpenKeys(operation, attempts, out var failure))
            {
                return failure;
            }

            if (operation.Place is { } place && !IsItsTurn(operation, place))
            {
                return KeyWaiters.NotItsTurn;
            }

            if (attempts is { IsLong: true })
            {
                BeginLong(batch, index, attempts);
                return null;
            }

            var before = Keys.Journal.Count;
            Keys.Until = (batch.Deadline.Timestamp, time);
            var outcome = execution.Run(Keys, operation, seed, attempts?.Queries?.Results, isBrief: true);
            if (outcome.HasReplied && RecordsOf(Keys, before) < BriefRecordsMax)
            {
                var reply = Checked(Keys, before, outcome.Reply);
                execution.Report(Keys, operation);
                hasChanged = Keys.Journal.Count > before;
                return reply;
            }

            Keys.UndoTo(before);
            attempts = batch.Park(index, seed);
            if (outcome.Kind == RunOutcomeKind.NeedsKeys && !outcome.Missing.All(key => workspace.TryOpen(key, out _)))
            {
                Scout(batch, index, seed);
            }

            var refusal = Conclude(batch, index, outcome.HasReplied ? RunOutcome.NeedsThread : outcome);
            if (refusal is not null || attempts.Query is { IsCompleted: false })
            {
                return refusal;
            }
        }
    }

    /// <summary>
    /// Returns the reply that a run has given its operation. Otherwise notes what it lacked for the next run, and returns null.
    /// </summary>
    public Reply? Conclude(Batch batch, int index, RunOutcome outcome)
    {
        var attempts = batch.AttemptsOf(index)!;
        switch (outcome.Kind)
        {
            case RunOutcomeKind.Replied:
                return outcome.Reply;
            case RunOutcomeKind.NeedsKeys when attempts.Unloaded.TryGetValue(outcome.Missing[0], out var failure): // the first is no guess
                return failure;
            case RunOutcomeKind.NeedsKeys:
                attempts.Found.UnionWith(outcome.Missing.Where(key => !attempts.Unloaded.ContainsKey(key)));
                return ExcessOf(batch.Operations[index], attempts);
            case RunOutcomeKind.NeedsQuery when allSlots.IsOfSetLog && ConcernsAllSlots(outcome.Needed.Query):
                return Reply.SendToMain.Instance;
            case RunOutcomeKind.NeedsThread or RunOutcomeKind.NeedsQuery when !batch.IsAlone:
                return Reply.SendAlone.Instance;
            case RunOutcomeKind.NeedsThread:
                attempts.IsLong = true;
                return null;
            default:
                attempts.Queries ??= new QueryState(outcome.Needed.Results, attempts.Seed);
                attempts.Query = AskAsync(batch.Operations[index], outcome.Needed.Query, attempts.Queries);
                log.WakeAfter(attempts.Query);
                return null;
        }
    }

    private static bool ConcernsAllSlots(Query query) => query is Query.MoreKeys or Query.AllKeys or Query.Counts;

    // Counts the records that changes would write. A short request may create or delete a collection with a million.
    private static long RecordsOf(Keyspace keys, int firstChange)
    {
        long records = keys.Journal.Count - firstChange;
        for (var index = firstChange; index < keys.Journal.Count; index++)
        {
            if (keys.Journal[index] is Change.OfKey(var key, var before) && key.Content.Collection != before.Collection)
            {
                records += (key.Content.Collection?.Count ?? 0) + (before.Collection?.Count ?? 0);
            }
        }

        return records;
    }

    // A pop takes from the first of its keys that exists.
    private bool IsItsTurn(Operation pop, PlaceInLine place) =>
        pop.FindAwaited().Keys.Where(key => Keys.TypeOf(key) != KeyType.None).Take(1).All(key => waiters.IsFirst(key, place));

    // All keys are asked for before any is waited for, so that they come together.
    private bool TryOpenKeys(Operation operation, Attempts? attempts, out Reply? failure)
    {
        var areOpen = true;
        var bytesBound = 0L; // a key may be named many times
        failure = null;
        foreach (var key in operation.Keys)
        {
            areOpen &= TryOpen(key, ref failure);
            bytesBound += operation.Keys.Length > 1 ? BytesOf(key) : 0;
        }

        foreach (var key in attempts?.Found ?? Enumerable.Empty<Key>())
        {
            if (!workspace.TryOpen(key, out var problem) && problem is not null)
            {
                attempts!.Found.Remove(key);
                attempts.Unloaded[key] = problem;
                continue;
            }

            areOpen &= Keys.IfOpen(key) is not null;
            bytesBound += BytesOf(key);
        }

        failure ??= bytesBound > openBytesMax ? ExcessOf(operation, attempts) : null;
        if (!areOpen && failure is null)
        {
            workspace.Await([.. operation.Keys, .. attempts?.Found ?? []]);
        }

        return areOpen && failure is null;
    }

    private bool TryOpen(Key key, ref Reply? failure)
    {
        var problem = ElementKeys.Has(key.Span) ? Errors.ReservedKey : null;
        var isOpen = problem is null && workspace.TryOpen(key, out problem);
        failure ??= problem;
        return isOpen;
    }

    private Reply.Error? ExcessOf(Operation operation, Attempts? attempts)
    {
        if (attempts?.Found.Count > Keyspace.KeysMax)
        {
            return SizeErrors.Of($"A command, a transaction or a script may use at most {Keyspace.KeysMax} keys.");
        }

        HashSet<Key> used = [.. operation.Keys, .. attempts?.Found ?? []];
        return used.Sum(BytesOf) > openBytesMax
            ? Errors.Of(
                ErrorCause.TooLarge,
                $"A command, a transaction or a script may use at most {openBytesMax >> 20} MiB of keys; nothing was done. Split it."
            )
            : null;
    }

    private long BytesOf(Key key) => Keys.IfOpen(key)?.Found is { } found ? found.String?.Bytes.Length ?? found.Collection?.Size ?? 0 : 0;

    // Returns the reply of a run, or undoes its changes and returns the reason why they cannot stay.
    private Reply Checked(Keyspace keys, int firstChange, Reply reply)
    {
        var refusal =
            keys.Journal.Count > firstChange && OperationCodec.SizeBound(reply) > OperationCodec.BytesMax ? OperationCodec.TooLarge : null;
        for (var index = firstChange; behind.MayRefuse && index < keys.Journal.Count; index++)
        {
            var change = keys.Journal[index];
            if (((change as Change.OfKey)?.Key ?? (change as Change.OfElement)?.Key) is { } changed)
            {
                refusal ??= behind.RefusalIn(Slot.Of(changed.Key), needsRoom: !change.NeedsNoRoom);
            }
        }

        if (refusal is not null)
        {
            keys.UndoTo(firstChange);
        }

        return refusal ?? reply;
    }

    private void BeginLong(Batch batch, int index, Attempts attempts)
    {
        if (!longRuns.IsBusy)
        {
            Keys.Until = (batch.Deadline.Timestamp, time);
            longRuns.Begin(batch, index, [.. batch.Operations[index].Keys, .. attempts.Found], (keys, reply) => Checked(keys, 0, reply));
        }
    }

    // Runs the batch's later operations as if the missing keys did not exist, and undoes them. The scripts of a job queue each use a few
    // keys without naming them, and would otherwise wait for their loads one after the other.
    private void Scout(Batch batch, int first, ulong seed)
    {
        var later = batch.Operations.Index().Skip(first).Where(each => batch.IsOpen(each.Index) && !RecordCommands.Has(each.Item));
        var operations = later.Take(ScoutedMax).Select(static each => each.Item).ToList();
        operations.RemoveAll(operation => operation.OnlySlot is { } slot && !workspace.Holds(slot)); // another log will run it
        if (operations.Count == 1)
        {
            return;
        }

        operations.ForEach(operation => TryOpenKeys(operation, attempts: null, out _));
        var before = Keys.Journal.Count;
        try
        {
            Keys.Guessing(() =>
                Reply.Of(operations.TrueForAll(operation => execution.Run(Keys, operation, seed, results: null, isBrief: true).HasReplied))
            );
        }
        catch (KeysNeededException needed)
        {
            foreach (var key in needed.Keys)
            {
                workspace.TryLoad(key, out _);
            }
        }
        catch (QueryNeededException)
        {
            // Each operation runs its own queries.
        }
        finally
        {
            Keys.UndoTo(before);
            _ = Keys.TakeRefusals();
        }
    }

    private async Task<Reply?> AskAsync(Operation operation, Query query, QueryState state)
    {
        // Listings and counts read the copies, so those must first get all that memory has.
        if (ConcernsAllSlots(query))
        {
            workspace.Flush();
            if (await allSlots.FlushAsync() is { } refusal)
            {
                return refusal;
            }
        }
        else if (query is Query.UpToDate)
        {
            workspace.Flush();
            behind.SealAll();
            await behind.WhenStoredAsync();
        }

        await Task.Yield();
        return await queries.RunAsync(operation, query, state, Deadline.After(limits.Timeout, time));
    }
}
