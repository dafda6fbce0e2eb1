using Toystore.Core.Placement;

namespace Toystore.Storage;

/// <summary>Scans and drops slots in areas that are ordered by slot alone, which are all but <see cref="StoreArea.Hints"/>.</summary>
internal static class StoreScans
{
    /// <summary>Returns a page of an area from one slot to another, as <see cref="IStore.ScanAsync"/> does.</summary>
    public static ValueTask<StorePage> ScanAsync(
        this IStore store,
        StoreArea area,
        Slot first,
        ScanStart start,
        Slot last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) => store.ScanAsync(new StorePlace(area, first), start, new StorePlace(area, last), recordsMax, bytesMax, cancellationToken);

    /// <summary>Returns a page of an area from one slot to another, as <see cref="IStoreSnapshot.ScanAsync"/> does.</summary>
    public static ValueTask<StorePage> ScanAsync(
        this IStoreSnapshot snapshot,
        StoreArea area,
        Slot first,
        ScanStart start,
        Slot last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) => snapshot.ScanAsync(new StorePlace(area, first), start, new StorePlace(area, last), recordsMax, bytesMax, cancellationToken);

    /// <summary>Returns the first of some records, up to the one that reaches either limit.</summary>
    public static StorePage PageOf(IEnumerable<StoreRecord> records, int recordsMax, int bytesMax)
    {
        var page = new List<StoreRecord>();
        var bytes = 0L;
        foreach (var record in records)
        {
            page.Add(record);
            bytes += record.Key.Key.Length + record.Bytes.Length;
            if (page.Count >= recordsMax || bytes >= bytesMax)
            {
                return new StorePage(page, Complete: false);
            }
        }

        return new StorePage(page, Complete: true);
    }

    /// <summary>Removes every record of a slot in an area, as <see cref="IStore.DropSlotAsync"/> does.</summary>
    public static ValueTask<StoreWrite> DropSlotAsync(this IStore store, StoreArea area, Slot slot, CancellationToken cancellationToken) =>
        store.DropSlotAsync(new StorePlace(area, slot), cancellationToken);
}
