using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Completes repaired records, sweeps obsolete data, and drops slots.</summary>
internal sealed partial class Replica
{
    private const int SweptAtOnce = 512; // clients' writes wait behind them, but on a busy node each batch waits for a sync

    /// <summary>
    /// Marks this node's copy of a key as whole again, durably, after everything that it may have lacked was merged into it. Returns false
    /// if something may have been lost again since, or if that cannot be stored.
    /// </summary>
    /// <remarks>
    /// A record that is still unreadable did not receive the other copies. Trees hash only the heads of records, so anti-entropy does not
    /// notice a damaged body. Such a record is replaced by an empty one marked as incomplete, which the next run fills.
    /// </remarks>
    public async ValueTask<bool> CompleteAsync(Key key)
    {
        var place = StoreKey.Data(key);
        var turn = await Turns.EnterAsync(place);
        HeldContainer? written = null;
        long number;
        bool isLost;
        ValueTask<StoreWrite> storing;
        WriteTrace trace;
        try
        {
            var underway = Turns.Latest(turn);
            var current = underway ?? await ReadToChangeAsync(place);
            if (current.Trouble == RecordTrouble.Unreadable || Known?.IsCompleting(key) == false)
            {
                return false;
            }

            isLost = current.Trouble == RecordTrouble.Garbled;
            var next = new HeldContainer(current.Container, Unknowing: isLost);
            if (underway is null && IsOnDisk(current, next, Durability.Fsync))
            {
                return true;
            }

            storing = Begin(place, current, next, Durability.Fsync, out trace);
            written = next;
        }
        finally
        {
            number = Turns.Leave(turn, written);
        }

        return await FinishAsync(turn, number, storing, default, trace) == StoreWrite.Done && !isLost;
    }

    /// <summary>
    /// Notes that a scan has left a damaged record out of its slot's tree. A write that read the record before the damage would subtract it
    /// from the tree a second time, so the slot is scanned again after such a write, whether it is under way or has ended since the scan
    /// began.
    /// </summary>
    public void NoteLeftOut(Key key)
    {
        var place = StoreKey.Data(key);
        Turns.NoteRotted(place);
        if (TryReadToReplace(place, 0, out _))
        {
            Store.Trees.Suspect(place.Slot);
        }
    }

    /// <summary>Begins to watch for writes, before records are read for <see cref="SweepAsync"/>.</summary>
    public WriteWatch WatchWrites() => Turns.Watch();

    /// <summary>
    /// Removes the data that the floors have made obsolete from some records (<see cref="Container.Swept"/>), and deletes records that end
    /// up empty. Records that need not be read again are written in batches. The writes are not synced: anything that comes back after a
    /// power loss is swept again.
    /// </summary>
    /// <param name="sweeps">The keys.</param>
    /// <param name="watch">A watch that began before any <see cref="KeySweep.Seen"/> was read.</param>
    /// <param name="removed">Called for each record of which nothing is left.</param>
    /// <returns>
    /// For each key the outcome of its write, or a failure if the disk gives no answer about the record. Null if there was nothing to do,
    /// or if the record cannot be judged until it is written again.
    /// </returns>
    public async ValueTask<StoreWrite?[]> SweepAsync(IReadOnlyList<KeySweep> sweeps, WriteWatch watch, Action? removed = null)
    {
        await floors.Loaded;
        var outcomes = new StoreWrite?[sweeps.Count];
        var pending = sweeps.Select(static (sweep, index) => new PendingSweep(sweep, StoreKey.Data(sweep.Key), index));

        // A batch for several parts of the store could be written in one and refused in another.
        foreach (var ofPart in pending.GroupBy(sweep => Store.PartOf(sweep.Place.Slot)))
        {
            for (var left = new Queue<PendingSweep>(ofPart); left.Count > 0; )
            {
                await SweepNextAsync(left, watch, outcomes, removed);
            }
        }

        return outcomes;
    }

    /// <summary>
    /// Removes all keys of these slots. <paramref name="begin"/>: starts the store's removal of one slot, or returns null to leave the slot
    /// alone. Changes of these keys are blocked meanwhile: a change would build on content that is about to go, and an acknowledged write
    /// would go with it.
    /// </summary>
    public async Task<StoreWrite[]> DropAsync(SlotSet slots, Func<Slot, Task<StoreWrite>?> begin, CancellationToken cancellationToken)
    {
        var isClear = Turns.BarAsync(place => slots.Contains(place.Slot), cancellationToken);
        try
        {
            await isClear;
            var dropping = new List<Task<StoreWrite>>();
            foreach (var slot in slots.ToArray())
            {
                if (begin(slot) is { } drop)
                {
                    dropping.Add(ForgetAfterAsync(slot, drop));
                }
            }

            return await Task.WhenAll(dropping);
        }
        finally
        {
            Turns.Lift();
        }
    }

    private async Task<StoreWrite> ForgetAfterAsync(Slot slot, Task<StoreWrite> drop)
    {
        var outcome = await drop;
        if (outcome == StoreWrite.Done)
        {
            untidy.Forget(slot);
        }

        return outcome;
    }

    // Only the first key waits for its turn and for the disk. The next ones join it while they need neither, so no turn is held for long.
    private async ValueTask SweepNextAsync(Queue<PendingSweep> left, WriteWatch watch, StoreWrite?[] outcomes, Action? removed)
    {
        var first = left.Dequeue();
        List<PendingSweep> taken = [first];
        first.Turn = await Turns.EnterAsync(first.Place);

        // A full disk accepts a batch only if every change in it frees space.
        var freeing = new StoreBatch { Expected = Math.Min(SweptAtOnce, left.Count + 1) };
        var others = new StoreBatch();
        ValueTask<StoreWrite> storingFreeing;
        ValueTask<StoreWrite> storingOthers;
        try
        {
            if (Turns.Latest(first.Turn) is null) // otherwise the write under way notes what is left to sweep
            {
                var floor = FloorOf(first.Place.Slot);
                var current = StillAsSeen(first.Wanted, watch)
                    ?? await FinishReadAsync(first.Place, default, Get(first.Place, CancellationToken.None));
                outcomes[first.Index] = current.Trouble == RecordTrouble.Unreadable ? StoreWrite.Failed : null;
                Plan(first, floor, current, freeing, others);
            }

            while (taken.Count < SweptAtOnce && left.TryPeek(out var next) && Turns.TryEnter(next.Place, out var turn, out var underway))
            {
                if (underway is not null || StillAsSeen(next.Wanted, watch) is not { } current)
                {
                    Turns.Leave(turn, null);
                    break;
                }

                next.Turn = turn;
                taken.Add(left.Dequeue());
                Plan(next, FloorOf(next.Place.Slot), current, freeing, others);
            }

            storingFreeing = freeing.Changes.IsEmpty ? default : Write(freeing, Durability.Os);
            storingOthers = others.Changes.IsEmpty ? default : Write(others, Durability.Os);
        }
        finally
        {
            foreach (var sweep in taken)
            {
                sweep.Number = Turns.Leave(sweep.Turn, sweep.Next);
            }
        }

        var ofFreeing = await OutcomeOfAsync(storingFreeing);
        var ofOthers = await OutcomeOfAsync(storingOthers);
        foreach (var sweep in taken.Where(static sweep => sweep.Next is not null))
        {
            outcomes[sweep.Index] = Finish(sweep.Turn, sweep.Number, sweep.MakesRoom ? ofFreeing : ofOthers, default, sweep.Trace);
            if (outcomes[sweep.Index] == StoreWrite.Done && sweep.Next is { Container.IsEmpty: true })
            {
                removed?.Invoke();
            }
        }
    }

    // Returns the record that the caller has read, unless it may have changed since. The key's turn is held, and no write is under way.
    private static HeldContainer? StillAsSeen(KeySweep sweep, WriteWatch watch) =>
        sweep.Seen is { } seen && !watch.MayHaveChanged(sweep.Key) ? new HeldContainer(seen, Unknowing: false) : null;

    // Adds the change of a record to one of the batches, if a sweep makes it smaller.
    private void Plan(PendingSweep sweep, SlotFloor floor, HeldContainer current, StoreBatch freeing, StoreBatch others)
    {
        var (_, _, lastWriteWins, isOrphan) = sweep.Wanted;
        var known = current.Container.Under(floor.Time);
        var swept = (isOrphan is null ? known : known.Without(isOrphan)).Swept(floor.Time.Physical, lastWriteWins);
        if (floor.IsLost || current.Unknowing || current.Trouble != RecordTrouble.None || !IsSmaller(swept, current.Container, floor.Time))
        {
            return;
        }

        var next = new HeldContainer(swept, Unknowing: false);
        var change = ToChange(sweep.Place, current, next, out var makesRoom, out var trace);
        (makesRoom ? freeing : others).Add(change, makesRoom);

        if (swept.Siblings.IsEmpty && known.LastWrite is { ExpiresAt: not null, Kind: not ValueKind.Counter })
        {
            counters.CountExpired();
        }

        var origin = ValuesOfElement(swept) == ValuesOfElement(current.Container) ? ChangeOrigin.Swept : ChangeOrigin.Purged;
        sweep.Next = next;
        sweep.MakesRoom = makesRoom;
        sweep.Trace = trace.From(origin);
    }

    private static int ValuesOfElement(Container record)
    {
        var values = 0;
        foreach (var version in record.Siblings)
        {
            values += version.Kind == ValueKind.Element ? 1 : 0;
        }

        return values;
    }

    private static bool IsSmaller(Container swept, Container whole, HybridTime floor) =>
        swept.Siblings.Length < whole.Siblings.Length
        || swept.Packed.Count < whole.Packed.Count
        || swept.Context.Entries.Length < whole.Context.Entries.Length
        || (swept.IsEmpty && swept.Context.Floor <= floor);

    // A sweep on its way into a batch. Index: its position in the caller's list.
    private sealed record PendingSweep(KeySweep Wanted, StoreKey Place, int Index)
    {
        public KeyTurns<HeldContainer>.Turn Turn { get; set; } = null!;

        public HeldContainer? Next { get; set; } // null if the record stays as it is

        public bool MakesRoom { get; set; }

        public WriteTrace Trace { get; set; }

        public long Number { get; set; }
    }
}

/// <summary>A key whose record is to be swept.</summary>
/// <param name="Key">The key.</param>
/// <param name="Seen">The whole record with its values, as the caller has read it; null if it has to be read.</param>
/// <param name="LastWriteWins">True if the last write wins under the key.</param>
/// <param name="IsOrphan">Selects the versions of an element whose collection has ended. Those below the floor are removed too.</param>
internal readonly record struct KeySweep(Key Key, Container? Seen, bool LastWriteWins, Predicate<Sibling>? IsOrphan = null);
