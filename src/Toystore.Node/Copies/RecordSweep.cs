using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>One call of <see cref="Replica.SweepAsync"/>: removes obsolete data from a list of records, in batches.</summary>
internal sealed class RecordSweep(
    Replica replica,
    KeyTurns<HeldContainer> turns,
    RecordReader reader,
    IStore store,
    SlotFloors floors,
    NodeCounters counters,
    IReadOnlyList<KeySweep> sweeps,
    WriteWatch watch,
    Action? removed
)
{
    private const int SweptAtOnce = 512; // a larger batch delays clients' writes; smaller ones each wait for a sync on a busy node

    private readonly StoreWrite?[] _outcomes = new StoreWrite?[sweeps.Count];

    /// <summary>Sweeps the records, and returns the outcome for each. Cannot be cancelled, because it holds the turns of keys.</summary>
    public async ValueTask<StoreWrite?[]> RunAsync()
    {
        await floors.Loaded;
        var pending = sweeps.Select(static (sweep, index) => new PendingSweep(sweep, StoreKey.Data(sweep.Key), index));

        // A batch for several parts of the store could be written in one and refused in another.
        foreach (var ofPart in pending.GroupBy(sweep => store.PartOf(sweep.Place.Slot)))
        {
            var left = new Queue<PendingSweep>(ofPart);
            while (left.Count > 0)
            {
                await SweepNextAsync(left);
            }
        }

        return _outcomes;
    }

    // Only the first key waits for its turn and for the disk. The next ones join it while they need neither, so no turn is held for long.
    private async ValueTask SweepNextAsync(Queue<PendingSweep> left)
    {
        var first = left.Dequeue();
        List<PendingSweep> taken = [first];
        first.Turn = await turns.EnterAsync(first.Place);

        // A full disk accepts a batch only if every change in it frees space.
        var freeing = new StoreBatch { Expected = Math.Min(SweptAtOnce, left.Count + 1) };
        var others = new StoreBatch();
        ValueTask<StoreWrite> storingFreeing;
        ValueTask<StoreWrite> storingOthers;
        try
        {
            if (turns.Latest(first.Turn) is null) // otherwise the write under way notes what is left to sweep
            {
                var floor = reader.FloorOf(first.Place.Slot);
                var current = StillAsSeen(first.Wanted) ?? await reader.ReadWithoutFloorAsync(first.Place);
                _outcomes[first.Index] = current.Trouble == RecordTrouble.Unreadable ? StoreWrite.Failed : null;
                Plan(first, floor, current, freeing, others);
            }

            while (taken.Count < SweptAtOnce && left.TryPeek(out var next) && turns.TryEnter(next.Place, out var turn, out var underway))
            {
                if (underway is not null || StillAsSeen(next.Wanted) is not { } current)
                {
                    turns.Leave(turn, null);
                    break;
                }

                next.Turn = turn;
                taken.Add(left.Dequeue());
                Plan(next, reader.FloorOf(next.Place.Slot), current, freeing, others);
            }

            storingFreeing = freeing.Changes.IsEmpty ? default : replica.Write(freeing, Durability.Os);
            storingOthers = others.Changes.IsEmpty ? default : replica.Write(others, Durability.Os);
        }
        finally
        {
            foreach (var sweep in taken)
            {
                sweep.Number = turns.Leave(sweep.Turn, sweep.Next);
            }
        }

        var ofFreeing = await Replica.OutcomeOfAsync(storingFreeing);
        var ofOthers = await Replica.OutcomeOfAsync(storingOthers);
        foreach (var sweep in taken.Where(static sweep => sweep.Next is not null))
        {
            _outcomes[sweep.Index] = replica.Finish(sweep.Turn, sweep.Number, sweep.MakesRoom ? ofFreeing : ofOthers, default, sweep.Trace);
            if (_outcomes[sweep.Index] == StoreWrite.Done && sweep.Next is { Container.IsEmpty: true })
            {
                removed?.Invoke();
            }
        }
    }

    // Returns the record that the caller has read, unless it may have changed since. The key's turn is held, and no write is under way.
    private HeldContainer? StillAsSeen(KeySweep sweep) =>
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
        var change = replica.ToChange(sweep.Place, current, next, out var makesRoom, out var trace);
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

        public Replica.WriteTrace Trace { get; set; }

        public long Number { get; set; }
    }
}

/// <summary>A key whose record is to be swept.</summary>
/// <param name="Key">The key.</param>
/// <param name="Seen">The whole record with its values, as the caller has read it; null if it has to be read.</param>
/// <param name="LastWriteWins">True if the last write wins under the key.</param>
/// <param name="IsOrphan">Selects the versions of an element whose collection has ended. Those below the floor are removed too.</param>
internal readonly record struct KeySweep(Key Key, Container? Seen, bool LastWriteWins, Predicate<Sibling>? IsOrphan = null);
