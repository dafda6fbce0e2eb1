using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <content>Completes repaired records, sweeps obsolete data, and drops slots.</content>
internal sealed partial class Replica
{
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
        if (TryReadToReplace(place, out _))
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
    public ValueTask<StoreWrite?[]> SweepAsync(IReadOnlyList<KeySweep> sweeps, WriteWatch watch, Action? removed = null) =>
        new RecordSweep(this, Turns, _reader, Store, floors, counters, sweeps, watch, removed).RunAsync();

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
}
