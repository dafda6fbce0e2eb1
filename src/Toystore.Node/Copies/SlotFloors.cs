using Microsoft.Extensions.Logging;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The floors of this node's slots (docs/protocols/floors.md). A slot's <em>floor</em> is the clock reading up to which every owner durably
/// held each write, or knew it to be superseded, so that older tombstones can be purged. Floors only rise, and are on the disk before they
/// are visible: the next process must not mistake a purged write for a new one.
/// </summary>
/// <remarks>
/// The disk stores 8 bytes for each slot. A floor that the disk has lost is unknown, not 0: what was purged under it would be absent
/// without a floor, and old copies of it would be accepted again. Such a slot is lost (<see cref="IsLost"/>) until it gets a floor from
/// other owners. All slots are lost if the floors could not be read.
/// </remarks>
internal sealed class SlotFloors(IStore store, DotMint mint, TimeProvider time, ILogger logger)
{
    private static readonly HybridTime FloorIsLost = new(FloorRecords.Lost);

    private readonly TaskCompletionSource _loaded = new();
    private readonly TurnOrder _turns = new();
    private bool _hasStaleRows; // true while the disk has floors that were discarded
    private View _view = new(new SlotReadings(), new SlotSet(), false); // the content of the disk; replaced in turn, never modified

    /// <summary>
    /// Raised with the slots whose floor has risen, once the new floors are visible. Runs on the thread that raised them.
    /// </summary>
    public event Action<SlotSet>? Rose;

    /// <summary>The counters that rise before floors do; null if there are none.</summary>
    public ShardCounters? Counters { get; init; }

    /// <summary>
    /// The task that completes when the disk has been read. Until then the floors, and so the meaning of an absent key, are unknown.
    /// </summary>
    public Task Loaded => _loaded.Task;

    /// <summary>True once the disk has been read.</summary>
    public bool IsLoaded => _loaded.Task.IsCompleted;

    /// <summary>The floor of a slot; 0 if it has none yet, or has lost it.</summary>
    public HybridTime this[Slot slot] => Volatile.Read(ref _view).Floors[slot];

    /// <summary>The current floors of all slots. Must not be modified.</summary>
    public SlotReadings All => Volatile.Read(ref _view).Floors;

    /// <summary>The slots whose floor is lost at the moment. Must not be modified.</summary>
    public SlotSet Lost => Volatile.Read(ref _view).Lost;

    /// <summary>
    /// True if the slot had a floor that the disk does not return any more. A key that is absent here may then exist elsewhere.
    /// </summary>
    public bool IsLost(Slot slot) => Volatile.Read(ref _view) is { AnyLost: true } view && view.Lost.Contains(slot);

    /// <summary>
    /// Reads the floors from the disk; call it once. That may be slow, and all who need a floor wait for <see cref="Loaded"/>.
    /// </summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var floors = new SlotReadings();
        var ofRow = new ulong[FloorRecords.SlotsOfARow];
        for (var row = 0; row < FloorRecords.Rows; row++)
        {
            var read = await SystemReads.ReadAsync(store, FloorRecords.PlaceOf(row), time, cancellationToken);
            if (!FloorRecords.TryRead(row, read, ofRow))
            {
                Log.FloorsLost(logger, row * FloorRecords.SlotsOfARow, ((row + 1) * FloorRecords.SlotsOfARow) - 1, read.Status);
            }

            floors.SetRow(row, ofRow);
        }

        var lost = floors.SlotsAt(FloorIsLost);
        floors.Take(lost, new SlotReadings());
        Volatile.Write(ref _view, new View(floors, lost, lost.Count > 0));
        mint.Raise(floors.Highest);
        _loaded.SetResult();
    }

    /// <summary>Ends the wait for <see cref="Loaded"/> when the node stops first. All floors count as lost, but only in memory.</summary>
    public void AbandonLoading()
    {
        if (!IsLoaded)
        {
            Volatile.Write(ref _view, new View(new SlotReadings(), SlotSet.All(), true));
            _loaded.SetResult();
        }
    }

    /// <summary>
    /// Starts without floors, like a new disk. Call it instead of <see cref="LoadAsync"/> if the store has lost records, which the floors
    /// would make look deleted. <paramref name="isLossStored"/>: true if the disk says that no slot is known. Returns true if the next
    /// process need not hear of the loss, because the floors are gone from the disk too.
    /// </summary>
    public async Task<bool> DiscardAsync(bool isLossStored)
    {
        _hasStaleRows = !await WriteAsync(SlotSet.All(), _view);
        var isOver = !_hasStaleRows && isLossStored && await RaiseCountersAsync();
        _loaded.SetResult();
        return isOver;
    }

    /// <summary>Raises the counters for the floors that were loaded, since older releases raise floors without them.</summary>
    public async Task CountLoadedAsync()
    {
        using var turn = _turns.Take();
        await turn.Begun;
        if (All.Highest != default)
        {
            await RaiseCountersAsync();
        }
    }

    /// <summary>
    /// Raises the floors of some slots: on the disk first, all or nothing, then visibly. A floor that is not above the current one is
    /// ignored; a lost floor is replaced by any, even by none. Returns false if the disk did not store the floors; then nothing has
    /// changed.
    /// </summary>
    public async ValueTask<bool> RaiseAsync(SlotSet slots, SlotReadings floors)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        await Loaded;
        return await RaiseInTurnAsync(slots, floors);
    }

    /// <summary>
    /// Removes the floors of slots that this node no longer owns and is about to drop: without its data, a floor would claim to know what
    /// is not here. They are removed from the disk first. Returns false if that write fails. <paramref name="find"/>: selects the slots;
    /// called while no other change of floors can run, so that a slot which this node has gained again meanwhile gets its new floor after
    /// the removal.
    /// </summary>
    public async ValueTask<bool> ForgetAsync(Func<SlotSet> find)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        await Loaded;
        var slots = find();
        var next = new View(_view.Floors.Copy(), _view.Lost.Copy(), false);
        next.Floors.Take(slots, new SlotReadings());
        next.Lost.ExceptWith(slots);
        next = next with { AnyLost = next.Lost.Count > 0 };
        if (!await WriteAsync(slots, next))
        {
            return false;
        }

        Volatile.Write(ref _view, next);
        return true;
    }

    private async ValueTask<bool> RaiseInTurnAsync(SlotSet slots, SlotReadings floors)
    {
        var risen = floors.Above(_view.Floors);
        risen.UnionWith(_view.Lost);
        risen.IntersectWith(slots);
        risen.ExceptWith(floors.SlotsAt(FloorIsLost));
        if (risen.Count == 0)
        {
            return true;
        }

        var next = new View(_view.Floors.Copy(), _view.Lost.Copy(), false);
        next.Floors.Take(risen, floors);
        next.Lost.ExceptWith(risen);
        next = next with { AnyLost = next.Lost.Count > 0 };

        // The clock comes first, so that a writer who has read under a new floor mints above it.
        mint.Raise(floors.Within(risen).Highest);
        if (!await RaiseCountersAsync())
        {
            return false;
        }

        if (!await WriteAsync(risen, next))
        {
            return false;
        }

        Volatile.Write(ref _view, next);
        Rose?.Invoke(risen);
        return true;
    }

    // A shard's lower counter may be the only sign that the floors on the disk are invalid. So discarded floors are erased before the
    // counters rise.
    private async ValueTask<bool> RaiseCountersAsync()
    {
        if (_hasStaleRows && !await WriteAsync(SlotSet.All(), _view))
        {
            return false;
        }

        _hasStaleRows = false;
        return Counters is null || await Counters.RaiseAsync();
    }

    private ValueTask<bool> WriteAsync(SlotSet risen, View next) => SystemWrites.SyncAsync(store, BatchOf(risen, next));

    private static StoreBatch BatchOf(SlotSet risen, View next)
    {
        var batch = new StoreBatch();
        Span<ulong> floors = stackalloc ulong[FloorRecords.SlotsOfARow];
        for (var row = 0; row < FloorRecords.Rows; row++)
        {
            if (risen[row] == 0)
            {
                continue;
            }

            next.Floors.CopyRow(row, floors);
            for (var slot = 0; slot < floors.Length && next.AnyLost; slot++)
            {
                if ((next.Lost[row] >> slot & 1) != 0)
                {
                    floors[slot] = FloorRecords.Lost;
                }
            }

            batch.Put(FloorRecords.PlaceOf(row), FloorRecords.Encode(row, floors));
        }

        return batch;
    }

    private sealed record View(SlotReadings Floors, SlotSet Lost, bool AnyLost);
}
