using System.Numerics;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Healing;

/// <summary>
/// One scan of the store through parts of slots that are due for a sweep (<see cref="UntidySlots"/>), page by page. It collects the keys
/// that can be swept now.
/// </summary>
internal sealed class SweepScan
{
    private const int PageRecordsMin = 4;
    private const int PageRecordsMax = 256;
    private const int PageBytes = 1 << 20;
    private const int RecordsForScan = 16; // starting another scan costs about as much as skipping this many records

    private readonly IStore _store;
    private readonly DueKeys _due;
    private readonly SortedList<Slot, ulong> _parts = []; // a bit for each part
    private double _records; // an estimate, of the due parts and the gaps between them
    private (Slot Slot, int Part) _last;
    private (Slot Slot, ScanStart Start) _next;

    private SweepScan(IStore store, SlotFloors floors, UntidySlots untidy, Slot slot, int part)
    {
        _store = store;
        _due = new DueKeys(floors, untidy);
        _next = (slot, UntidySlots.RangeOf(part).First);
        Add(slot, part);
    }

    /// <summary>The parts that are scanned, a bit each, by slot.</summary>
    public IReadOnlyDictionary<Slot, ulong> Parts => _parts;

    /// <summary>The keys of the last page that can be swept.</summary>
    public List<DueKey> Due => _due.Found;

    /// <summary>The size of the next page. A scan cannot be told to end within a slot, so a longer page would be wasted.</summary>
    public int PageRecords => (int)Math.Min(PageRecordsMax, PageRecordsMin + (1.5 * _records));

    /// <summary>
    /// Returns the scans that cover some parts of slots. Parts with few records between them share a scan, even if their slots differ.
    /// </summary>
    public static List<SweepScan> Cover(IEnumerable<(Slot Slot, ulong Parts)> due, IStore store, SlotFloors floors, UntidySlots untidy)
    {
        var scans = new List<SweepScan>();
        foreach (var (slot, parts) in due.OrderBy(static each => each.Slot.Index))
        {
            for (var left = parts; left != 0; left &= left - 1)
            {
                var part = BitOperations.TrailingZeroCount(left);
                if (scans.Count == 0 || !scans[^1].TryExtendTo(slot, part))
                {
                    scans.Add(new SweepScan(store, floors, untidy, slot, part));
                }
            }
        }

        return scans;
    }

    /// <summary>Starts to read the next page. Pass the result to <see cref="GoesOnAfter"/>.</summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public Task<StoreKey?> ReadPageAsync(CancellationToken cancellationToken)
    {
        var first = new StorePlace(StoreArea.Data, _next.Slot);
        var last = new StorePlace(StoreArea.Data, _last.Slot);
        Due.Clear();
        try
        {
            return _store.ShowAsync(first, _next.Start, last, PageRecords, PageBytes, See, cancellationToken).AsTask();
        }
        catch (StoreException problem)
        {
            return Task.FromException<StoreKey?>(problem);
        }
    }

    /// <summary>Moves past a page that ended with this record. Returns false if no due part is left.</summary>
    public bool GoesOnAfter(StoreKey? seen)
    {
        if (seen is not { Slot: var slot, Key: var key })
        {
            return false;
        }

        _next = (slot, key);
        _records = Math.Min(PageRecordsMax, (2 * _records) + PageRecordsMin); // the estimate is far too low while the trees are built
        return slot != _last.Slot || StoreOrder.HashOf(key).CompareTo(UntidySlots.RangeOf(_last.Part).Last) <= 0;
    }

    private bool TryExtendTo(Slot slot, int part)
    {
        var gap = 0.0;
        var from = _last.Part + 1;
        for (var passed = _last.Slot.Index; passed < slot.Index && gap <= RecordsForScan; passed++, from = 0)
        {
            gap += (UntidySlots.Parts - from) * RecordsOfPart(new Slot(passed));
        }

        gap += (part - from) * RecordsOfPart(slot);
        if (gap > RecordsForScan)
        {
            return false;
        }

        _records += gap;
        Add(slot, part);
        return true;
    }

    private void Add(Slot slot, int part)
    {
        _parts[slot] = _parts.GetValueOrDefault(slot) | (1UL << part);
        _records += RecordsOfPart(slot);
        _last = (slot, part);
    }

    private double RecordsOfPart(Slot slot) => (double)_store.Trees.KeysOf(slot) / UntidySlots.Parts;

    private void See(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes)
    {
        if ((_parts.GetValueOrDefault(place.Slot) & UntidySlots.PartOf(StoreOrder.HashOf(key))) != 0)
        {
            _due.See(place, key, bytes);
        }
    }
}
