using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Reads ranges of this node's keys one after the other, ideally in ascending order. Ranges that lie close together are read as one page.
/// Pages grow while most of their records are wanted, and shrink while they are not, so that one record of a large slot costs little more
/// than itself.
/// </summary>
internal sealed class RangeReader(IStore store)
{
    private const int RecordsMin = 2;
    private const int RecordsMax = 512;
    private const int BytesMax = 1 << 20;

    private IReadOnlyList<StoreRecord> _records = [];
    private int _next; // index in the page
    private int _taken; // number of records used from the page
    private int _recordsMax = RecordsMin;
    private Slot _until; // the slot where the page would have ended at the latest
    private bool _isLast; // true if no records are left between the page and that slot
    private (Slot Slot, KeyHash Hash)? _passed; // records up to this position are no longer in the page

    /// <summary>
    /// Reads the records of a slot from one hash to another. <paramref name="until"/>: the last slot of which records will be wanted next,
    /// provided that all between are wanted as well. <paramref name="bytesMax"/>: the number of bytes that are wanted in all, or more.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<List<StoreRecord>> ReadAsync(
        Slot slot,
        KeyHash first,
        KeyHash last,
        Slot until,
        int bytesMax,
        CancellationToken cancellationToken
    )
    {
        var found = new List<StoreRecord>();
        if (_passed is var (passed, at) && Compare(slot, first, passed, at) <= 0)
        {
            DropPage();
        }

        while (_next < _records.Count && PlaceOf(_next) is var (before, key) && Compare(before, key, slot, first) < 0)
        {
            _next++;
        }

        _passed = (slot, last);
        var start = (ScanStart)first;
        while (true)
        {
            for (; _next < _records.Count; _next++, _taken++)
            {
                var (place, hash) = PlaceOf(_next);
                if (Compare(place, hash, slot, last) > 0)
                {
                    return found;
                }

                found.Add(_records[_next]);
                start = (ScanStart)_records[_next].Key.Key;
            }

            if (_isLast && slot.Index <= _until.Index)
            {
                return found;
            }

            await TurnPageAsync(slot, start, until, Math.Clamp(bytesMax, 1, BytesMax), cancellationToken);
        }
    }

    private (Slot Slot, KeyHash Hash) PlaceOf(int record) => (_records[record].Key.Slot, StoreOrder.HashOf(_records[record].Key.Key));

    private static int Compare(Slot slot, KeyHash hash, Slot otherSlot, KeyHash otherHash) =>
        slot == otherSlot ? hash.CompareTo(otherHash) : slot.Index - otherSlot.Index;

    private async ValueTask TurnPageAsync(Slot slot, ScanStart start, Slot until, int bytesMax, CancellationToken cancellationToken)
    {
        if (_records.Count > 0)
        {
            _recordsMax = 2 * _taken >= _records.Count ? Math.Min(RecordsMax, 4 * _recordsMax) : Math.Max(RecordsMin, _recordsMax / 4);
        }

        DropPage();
        var page = await store.ScanAsync(StoreArea.Data, slot, start, until, _recordsMax, bytesMax, cancellationToken);
        _records = page.Records;
        _isLast = page.Complete;
        _until = until;
    }

    private void DropPage()
    {
        _records = [];
        _next = 0;
        _taken = 0;
        _isLast = false;
    }
}
