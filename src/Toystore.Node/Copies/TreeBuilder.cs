using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Builds the hash trees that anti-entropy compares (<see cref="SlotTrees"/>), by scanning slots: all of them after a start, while the node
/// already serves requests; later those whose tree is outgrown or suspect. Slots are scanned in batches called <em>lots</em>, which are
/// larger if the slots hold little. Each lot is read from one snapshot, which is released before it could hold up compaction.
/// </summary>
/// <remarks>
/// <code>
/// writers   [..|begin 0-255|......|finish 0-255, begin 256-511|......|finish 256-511, ...]
/// builder               [scan 0-255]                          [scan 256-511]
/// </code>
/// Records are counted where the store shows them, on its own thread, without copying them. A slot that cannot be read (a damaged block)
/// is skipped for a while; the others of its lot are scanned again without it.
/// </remarks>
internal sealed class TreeBuilder(IStore store, UntidySlots untidy, TimeProvider time, ILogger logger) : BackgroundLoop
{
    private const int SlotsAtOnceMin = 256;
    private const int SlotsAtOnceMax = 4096;
    private const int KeysAtOnce = 1 << 16;
    private const int PageRecords = 16 << 10;
    private const int PageBytes = 4 << 20;
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterFirstFailure = TimeSpan.FromSeconds(15); // the fault may pass, and others may need the slot
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);

    private readonly TaskCompletionSource _built = new();
    private readonly Dictionary<Slot, long> _notBefore = []; // the next attempt for each slot that could not be read
    private readonly ConcurrentQueue<Slot> _repairedSlots = []; // unreadable slots in which a record was restored since
    private readonly HashSet<Slot> _scanSingly = []; // slots to be scanned one by one: a lot with one of them could not be read

    // The lots (batches of slots) whose scans the next visit to the store finishes or abandons.
    private List<Lot> _ended = [];
    private int _slotsAtOnce = SlotsAtOnceMin; // more if there are few keys: each visit holds up all writers for a moment
    private int _from;
    private int _scannedSingly; // slots that were scanned one by one since the last failure
    private long _keys;
    private long _nextTry; // the next attempt for any slot that could not be read

    /// <summary>The versions that the cluster's log may lack, which the scans find again after a restart; null if it has none.</summary>
    public OutsideVersions? Outside { get; init; }

    /// <summary>Raised for each damaged record: true if the record is lost, false if it is marked as incomplete.</summary>
    public event Action<Key, bool>? FoundDamaged;

    /// <summary>The task that completes when every readable slot has been scanned once.</summary>
    public Task Built => _built.Task;

    /// <summary>The slots whose last scan has failed. The set is replaced, never changed.</summary>
    public SlotSet Unreadable
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    } = new();

    /// <summary>Notes that a record of a slot was repaired, so that the slot may be readable again.</summary>
    public void TryAgain(Slot slot) => _repairedSlots.Enqueue(slot);

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        var began = time.GetTimestamp();
        while (true)
        {
            var calls = store.Trees.Calls;

            // The slots of an abandoned lot ask for a new scan only once a visit has ended that lot, so that visit gets an empty lot.
            var lot = _ended.Exists(of => of.IsAbandoned) ? new Lot([]) : NextLot();
            if (lot.Slots.Count > 0 || _ended.Exists(of => of.Slots.Count > 0))
            {
                await ScanLotAsync(lot);
                continue;
            }

            if (!_built.Task.IsCompleted)
            {
                Log.Scanned(logger, Slot.Count, _keys, time.GetElapsedTime(began).TotalSeconds);
                _built.SetResult();
            }

            do
            {
                await Task.Delay(BetweenLooks, time, Stopping);
            } while (store.Trees.Calls == calls && time.GetTimestamp() < _nextTry && _repairedSlots.IsEmpty);
        }
    }

    private Lot NextLot()
    {
        while (_repairedSlots.TryDequeue(out var slot))
        {
            _notBefore.Remove(slot);
        }

        var lot = LotFrom(_from);
        if (lot.Count == 0 && _from > 0)
        {
            lot = LotFrom(0);
        }

        _from = lot.Count == 0 ? 0 : lot[^1].Index + 1;
        return new Lot(lot);
    }

    private List<Slot> LotFrom(int from)
    {
        var now = time.GetTimestamp();
        var lot = new List<Slot>();
        _nextTry = long.MaxValue;
        for (
            var index = from;
            index < Slot.Count && lot.Count < _slotsAtOnce && store.Trees.FirstWanting(new Slot((ushort)index)) is { } slot;
            index++
        )
        {
            index = slot.Index;
            if (_notBefore.Count > 0 && _notBefore.TryGetValue(slot, out var next) && next > now)
            {
                _nextTry = Math.Min(_nextTry, next);
                continue;
            }

            if (_scanSingly.Count == 0 || !_scanSingly.Contains(slot))
            {
                lot.Add(slot);
            }
            else if (lot.Count == 0)
            {
                return [slot];
            }
        }

        return lot;
    }

    private async Task ScanLotAsync(Lot lot)
    {
        var ended = _ended;
        var visited = new SlotSet();
        foreach (var of in ended.Append(lot))
        {
            visited.UnionWith(of.Set);
        }

        IStoreSnapshot snapshot;
        try
        {
            snapshot = await store.VisitAsync(visited.ToArray(), Visit, Stopping);
        }
        catch (StoreException)
        {
            // Nothing can be read now. Scans that have begun are void; finished ones may have been published or not.
            lot.IsAbandoned = true;
            _ended = lot.HasBegun ? [.. ended, lot] : ended;
            await Task.Delay(BetweenLooks, time, Stopping);
            return;
        }

        _ended = [lot];
        using (snapshot)
        {
            var before = _keys;
            try
            {
                foreach (var run in Runs(lot.Slots))
                {
                    await ScanAsync(snapshot, run, lot);
                }

                NoteReadable(lot.Slots);
                lot.Slots.ForEach(slot => _notBefore.Remove(slot));
                Unreadable = Unreadable.Except(lot.Set);
                AdaptLotSize(lot.Slots.Count, _keys - before);
            }
            catch (StoreException problem)
            {
                lot.IsAbandoned = true;
                IsolateFailure(lot.Slots, problem);
            }
        }

        void Visit(Slot slot)
        {
            foreach (var of in ended)
            {
                of.End(slot, store.Trees);
            }

            lot.Begin(slot, store.Trees);
        }
    }

    private void AdaptLotSize(int slots, long keys)
    {
        if (slots > 0)
        {
            if (keys > KeysAtOnce)
            {
                _slotsAtOnce = Math.Max(_slotsAtOnce / 2, SlotsAtOnceMin);
            }
            else if (keys < KeysAtOnce / 4)
            {
                _slotsAtOnce = Math.Min(_slotsAtOnce * 2, SlotsAtOnceMax);
            }
        }
    }

    // A brief disk failure fails every lot. So go back to whole lots after a lot's worth of slots have been read one by one.
    private void NoteReadable(List<Slot> lot)
    {
        if (lot is [var only] && _scanSingly.Remove(only) && ++_scannedSingly == SlotsAtOnceMin)
        {
            _scanSingly.RemoveWhere(slot => !_notBefore.ContainsKey(slot));
        }
    }

    // Narrows a failure down, so that one unreadable slot does not hold up its neighbours: first to a small lot, then to single slots. A
    // slot that fails on its own is retried after a pause.
    private void IsolateFailure(List<Slot> lot, StoreException problem)
    {
        _scannedSingly = 0;
        if (lot.Count > SlotsAtOnceMin)
        {
            _slotsAtOnce = SlotsAtOnceMin;
            _from = lot[0].Index;
            return;
        }

        if (lot.Count > 1)
        {
            _scanSingly.UnionWith(lot);
            return;
        }

        var pause = _notBefore.ContainsKey(lot[0]) ? AfterFailure : AfterFirstFailure;
        _notBefore[lot[0]] = time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);
        Unreadable = Unreadable.Union(new SlotSet(lot));
        Log.NotScanned(logger, lot[0], problem.Message);
    }

    private static IEnumerable<(Slot First, Slot Last)> Runs(List<Slot> slots)
    {
        for (var i = 0; i < slots.Count; i++)
        {
            var first = slots[i];
            while (i + 1 < slots.Count && slots[i + 1].Index == slots[i].Index + 1)
            {
                i++;
            }

            yield return (first, slots[i]);
        }
    }

    private async Task ScanAsync(IStoreSnapshot snapshot, (Slot First, Slot Last) run, Lot lot)
    {
        var last = new StorePlace(StoreArea.Data, run.Last);
        var from = new StorePlace(StoreArea.Data, run.First);
        var start = default(ScanStart);
        while (await snapshot.ShowAsync(from, start, last, PageRecords, PageBytes, Visit, Stopping) is { } shown)
        {
            from = shown.Place;
            start = shown.Key;
        }

        void Visit(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes) => Count(place, key, bytes, lot.Scan);
    }

    private void Count(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes, TreeScan scan)
    {
        // A damaged record counts as absent: the other owners have it, and anti-entropy finds that this node lacks it. A damaged body does
        // not show here (Replica.CompleteAsync).
        var hash = StoreOrder.HashOf(key);
        if (!RecordFormat.TryGlance(place, key, hash, bytes, out var glance, out var flags))
        {
            scan.AddDamaged(place.Slot);
            FoundDamaged?.Invoke(Key.From(key.ToArray()), true);
            return;
        }

        _keys++;
        scan.Add(
            place.Slot,
            hash,
            glance.Versions,
            glance.Shows,
            glance.IsSplit || flags.HasFlag(RecordFlags.Incomplete),
            Databases.Of(key)
        );
        Outside?.NoteFound(place, key, bytes, glance.Listed);
        if (glance.IsTombstone)
        {
            scan.AddTombstone(place.Slot);
        }

        if (flags.HasFlag(RecordFlags.Incomplete))
        {
            FoundDamaged?.Invoke(Key.From(key.ToArray()), false);
        }
        else if (untidy.SweepableAt(place, key, bytes, glance) is { } at)
        {
            untidy.Note(place.Slot, hash, at);
        }
    }

    /// <summary>Slots that are scanned from one snapshot, ascending.</summary>
    private sealed class Lot(List<Slot> slots)
    {
        private volatile bool _hasBegun;

        public List<Slot> Slots => slots;

        /// <summary>The slots as a set.</summary>
        public SlotSet Set { get; } = new(slots);

        /// <summary>The scan of all these slots.</summary>
        public TreeScan Scan { get; } = slots.Count == 0 ? new TreeScan(default, default) : new TreeScan(slots[0], slots[^1]);

        /// <summary>True if the scan could not be completed.</summary>
        public bool IsAbandoned { get; set; }

        /// <summary>True if the scan of one of its slots has begun.</summary>
        public bool HasBegun => _hasBegun;

        /// <summary>
        /// Starts the scan of a slot if the slot is in this lot. Called by the slot's writer, possibly while writers of other slots do the
        /// same.
        /// </summary>
        public void Begin(Slot slot, SlotTrees trees)
        {
            if (Set.Contains(slot))
            {
                trees.Begin(slot, Scan);
                _hasBegun = true;
            }
        }

        /// <summary>
        /// Finishes the scan of a slot if the slot is in this lot, or abandons it with the lot. Called by the slot's writer.
        /// </summary>
        public void End(Slot slot, SlotTrees trees)
        {
            if (!Set.Contains(slot))
            {
                return;
            }

            if (IsAbandoned)
            {
                trees.Abandon(slot, Scan);
            }
            else
            {
                trees.Finish(slot, Scan);
            }
        }
    }
}
