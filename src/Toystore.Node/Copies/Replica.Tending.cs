using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Keeps the copy whole and small.</summary>
internal sealed partial class Replica
{
    /// <summary>
    /// Marks this node's copy of a key as whole again, durably, after everything that it may have lacked was merged into it. Returns false
    /// if something may have been lost again since, or if that cannot be stored.
    /// </summary>
    /// <remarks>
    /// A record that still cannot be read did not get the others' copies: trees are made of heads, so if only the body of a record is
    /// damaged no exchange has found a difference. An empty record that says that something is missing then takes its place, and the next
    /// exchange brings what the others have.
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
    /// Notes that a scan has left a damaged record out of its slot's tree. A write that had read the record whole takes it out once more,
    /// so the slot is scanned again after such a write, whether it is under way or has ended since the scan began.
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

    /// <summary>
    /// Removes from the record of a key what the floor of its slot has made superfluous (<see cref="Container.Swept"/>), and the record
    /// itself if nothing is left. The write is not synced: anything that comes back after a power loss is swept again.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="lastWriteWins">True if the last write wins under the key.</param>
    /// <returns>
    /// The outcome of the write, or a failure if the disk gives no answer about the record. Null if there was nothing to do, or if the
    /// record cannot be judged until it is written again.
    /// </returns>
    public ValueTask<StoreWrite?> SweepAsync(Key key, bool lastWriteWins) => SweepAsync(key, lastWriteWins, null);

    /// <summary>
    /// Sweeps the record of an element, and removes the versions below the floor that belong to a collection which has ended.
    /// </summary>
    public ValueTask<StoreWrite?> PurgeAsync(Key key, Predicate<Sibling> isOrphan) => SweepAsync(key, lastWriteWins: false, isOrphan);

    private async ValueTask<StoreWrite?> SweepAsync(Key key, bool lastWriteWins, Predicate<Sibling>? isOrphan)
    {
        await floors.Loaded;
        var place = StoreKey.Data(key);
        var turn = await Turns.EnterAsync(place);
        HeldContainer? written = null;
        long number;
        ValueTask<StoreWrite> storing;
        WriteTrace trace;
        try
        {
            var floor = FloorOf(place.Slot);
            if (Turns.Latest(turn) is not null || floor.IsLost)
            {
                return null; // the write under way notes what is left to sweep
            }

            var current = await FinishReadAsync(place, default, Get(place, CancellationToken.None));
            var known = current.Container.Under(floor.Time);
            var swept = (isOrphan is null ? known : known.Without(isOrphan)).Swept(floor.Time.Physical, lastWriteWins);
            if (current.Unknowing || current.Trouble != RecordTrouble.None || !IsSmaller(swept, current.Container, floor.Time))
            {
                return current.Trouble == RecordTrouble.Unreadable ? StoreWrite.Failed : null;
            }

            var next = new HeldContainer(swept, Unknowing: false);
            storing = Begin(place, current, next, Durability.Os, out trace);
            written = next;

            // A sweep that drops no value of an element changes nothing in its collection, which thousands of arrivals would evict.
            if (ElementKeys.Has(key.Span) && ValuesOfElement(swept) == ValuesOfElement(current.Container))
            {
                trace = trace with { OfCollection = default };
            }
        }
        finally
        {
            number = Turns.Leave(turn, written);
        }

        return await FinishAsync(turn, number, storing, default, trace);

        static int ValuesOfElement(Container record)
        {
            var values = 0;
            foreach (var version in record.Siblings)
            {
                values += version.Kind == ValueKind.Element ? 1 : 0;
            }

            return values;
        }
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
            return await Task.WhenAll(slots.ToArray().Select(begin).OfType<Task<StoreWrite>>().ToList());
        }
        finally
        {
            Turns.Lift();
        }
    }

    private static bool IsSmaller(Container swept, Container whole, HybridTime floor) =>
        swept.Siblings.Length < whole.Siblings.Length
        || swept.Context.Entries.Length < whole.Context.Entries.Length
        || (swept.IsEmpty && swept.Context.Floor <= floor);
}
