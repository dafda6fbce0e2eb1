using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node.Insight;

/// <summary>
/// Reads one page of a size scan from this node's store, without using the collection cache. For one use.
/// </summary>
/// <remarks>
/// Element records are scattered over their slot, and one slot may hold millions of collections. So elements are skipped where the scan
/// meets them, and looked up by name when it reaches their key. Only one collection is unfinished at a time.
/// </remarks>
internal sealed class SizePageReader(
    CurrentCluster current,
    IStore store,
    Replica replica,
    TimeProvider time,
    SizeQuery query,
    Permit permit
)
{
    private const int PageRecords = 2048;
    private const int ReadRecords = 512;
    private const int ReadBytes = 4 << 20;
    private const int ReadCost = 4; // each call to the store counts as this many records

    private readonly SizeTotals _totals = new();
    private readonly UnixTime _now = UnixTime.From(time.GetUtcNow());
    private SizeCursor? _cursor = query.From;
    private int _recordsLeft = PageRecords;

    /// <summary>Reads the page.</summary>
    public async Task<SizePage> ReadAsync(CancellationToken cancellationToken)
    {
        var slots = query.Slots.Select(static index => new Slot((ushort)index)).TakeWhile(HasAllDataOf).ToList();
        var finished = 0;
        var refusal = slots.Count == 0 ? "Their data is still being moved or repaired." : null;
        try
        {
            while (finished < slots.Count && _recordsLeft > 0)
            {
                if (await AdvanceAsync(slots[finished], cancellationToken))
                {
                    _cursor = null;
                    finished++;
                }
            }
        }
        catch (StoreException problem)
        {
            refusal = problem.Message;
        }

        // A slot that has moved away meanwhile may have been half dropped. The sender asks again.
        return slots.TrueForAll(HasAllDataOf)
            ? new SizePage(_totals.ToReport(finished, SizeTotals.PrefixesMax), _cursor, refusal)
            : new SizePage(new SizeTotals().ToReport(slotsScanned: 0, rows: 0), query.From, Refusal: null);
    }

    private static long SizeOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record) =>
        (long)key.Length + record.Length + LargeRecord.MissingLengthOf(record);

    private bool HasAllDataOf(Slot slot) => current.Now.Whole.PositionToRead(slot) >= 0 && (replica.Known?.Knows(slot) ?? true);

    // Counts the next keys of a slot. Returns true at its end.
    private async ValueTask<bool> AdvanceAsync(Slot slot, CancellationToken cancellationToken)
    {
        if (!await TryFinishCollectionAsync(cancellationToken))
        {
            return false;
        }

        if (store.Trees.IsReady(slot) && store.Trees.KeysOf(slot) == 0)
        {
            return true;
        }

        var place = new StorePlace(StoreArea.Data, slot);
        var after = _cursor is null ? default(Key?) : Key.From(_cursor.After);
        var found = new List<(byte[] Key, byte[] Record)>();
        _recordsLeft -= ReadCost;
        var last = await store.ShowAsync(place, after, place, ReadRecords, ReadBytes, Visit, cancellationToken);
        foreach (var (key, record) in found)
        {
            _cursor = new SizeCursor(key, await CountAsync(key, record, cancellationToken));
            if (!await TryFinishCollectionAsync(cancellationToken))
            {
                return false;
            }
        }

        _cursor = last is { } reached ? new SizeCursor(reached.Key.Span.ToArray(), Collection: null) : null;
        return last is null;

        void Visit(in StorePlace _, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
        {
            Spend(record);
            if (!ElementKeys.Has(key) && Databases.NameOf(key).StartsWith(query.Prefix) && permit.Shows(key))
            {
                found.Add((key.ToArray(), record.ToArray()));
            }
        }
    }

    // Counts a key if it is live. For a collection whose elements have records of their own, returns a cursor at the first of them instead.
    private async ValueTask<CollectionCursor?> CountAsync(byte[] key, byte[] record, CancellationToken cancellationToken)
    {
        var place = StoreKey.Data(Key.From(key));
        var container = await DecodeAsync(place, record, cancellationToken);
        var head = CollectionHead.Of(container, _now);
        if (!(head?.IsAlive(_now) ?? HasValue(place.Key, container)))
        {
            return null;
        }

        var type = (head?.Type ?? KeyType.String).Name();
        if (head is { HasRecords: true })
        {
            return new CollectionCursor(type, head.RecordGenerations, From: [], SizeOf(key, record));
        }

        AddToTotals(key, type, SizeOf(key, record));
        return null;
    }

    private void AddToTotals(byte[] key, string type, long bytes)
    {
        var isEvictable = current.Now.Topology.Settings.Caches.WouldJoin(key, query.Prefix.Length);
        _totals.Add(key, type, bytes, query.Prefix.Length, isEvictable);
    }

    // A scan omits the values of a large record. Only those of a head or a counter are needed.
    private async ValueTask<Container> DecodeAsync(StoreKey place, byte[] record, CancellationToken cancellationToken)
    {
        if (RecordFormat.TryDecode(place, record, out var container, out _))
        {
            return container;
        }

        if (!RecordFormat.TryDecodeWithoutValues(place, record, out container, out _))
        {
            throw new StoreException($"A record in slot {place.Slot} is damaged.");
        }

        return container.Has(ValueKind.Collection) || container.Has(ValueKind.Counter)
            ? (await replica.ReadRecordAsync(place.Key, cancellationToken)).Container
            : container;
    }

    private bool HasValue(Key key, Container container) =>
        Presentation.Values(container, current.Now.Topology.PolicyFor(key), _now).Length > 0;

    // Adds up the elements of the cursor's collection, if it has one. Returns false if the page is full before their end.
    private async ValueTask<bool> TryFinishCollectionAsync(CancellationToken cancellationToken)
    {
        while (_cursor is (var key, { } collection))
        {
            if (_recordsLeft <= 0)
            {
                return false;
            }

            var names = await store.NamesAsync(ElementKeys.PrefixOf(Key.From(key)), collection.From, ReadRecords, cancellationToken)
                ?? throw new StoreException("The index of key names is still being built.");
            var bytes = collection.Bytes + await SizeOfElementsAsync(names, collection.Generations, cancellationToken);
            if (names.Count == ReadRecords)
            {
                _cursor = new SizeCursor(key, collection with { From = KeyGroups.After(names[^1]), Bytes = bytes });
            }
            else
            {
                AddToTotals(key, collection.Type, bytes);
                _cursor = new SizeCursor(key, Collection: null);
            }
        }

        return true;
    }

    private async ValueTask<long> SizeOfElementsAsync(IReadOnlyList<Key> names, ulong[] generations, CancellationToken cancellationToken)
    {
        var bytes = 0L;
        _recordsLeft -= 2 * ReadCost;
        await store.ShowKeysAsync(names, Visit, cancellationToken);
        return bytes;

        void Visit(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
        {
            Spend(record);
            if (IsLiveElement(new StoreKey(place.Area, place.Slot, Key.From(key.ToArray())), record, generations))
            {
                bytes += SizeOf(key, record);
            }
        }
    }

    // An element is live if its generation is one that the collection's head lists. The generation is stored in the value, and a large
    // value is not read just for that, so a large element counts until it is purged.
    private static bool IsLiveElement(in StoreKey place, ReadOnlySpan<byte> record, ulong[] generations)
    {
        if (!RecordFormat.TryDecode(place, record.ToArray(), out var container, out _))
        {
            return RecordFormat.TryDecodeWithoutValues(place, record, out container, out _) && container.Has(ValueKind.Element);
        }

        foreach (var version in container.Siblings)
        {
            if (ElementRecords.GenerationOf(version) is { } generation && generations.Contains(generation))
            {
                return true;
            }
        }

        return false;
    }

    private void Spend(ReadOnlySpan<byte> record) => _recordsLeft -= 1 + (record.Length / (ReadBytes / PageRecords));
}
