using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Collections;

/// <summary>Reads this node's records of a collection's elements.</summary>
internal sealed class LocalElements(IStore store, Replica replica, SlotFloors floors)
{
    /// <summary>The bytes of values that end a page. Each load that waits for room holds a page or two.</summary>
    public const int PageBytes = 512 << 10;

    private const int PageRecords = 2048;
    private const int FewRecords = 64;
    private const int ScannedForLookup = 32; // a scan passes about so many records in the time of one lookup

    /// <summary>
    /// Returns the next keys of records that begin with a prefix, from a key on, and the key from which to go on; null at the end.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<(IReadOnlyList<Key> Keys, byte[]? Next)> KeysAsync(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from)
    {
        var keys = await store.NamesAsync(prefix, from, PageRecords, CancellationToken.None) ?? throw NoNames();
        return (keys, keys.Count < PageRecords ? null : KeyGroups.After(keys[^1]));
    }

    /// <summary>
    /// Reads the records of a collection that have an element, or may have one, page by page and in no particular order. A record may come
    /// twice. A collection that is a large part of its slot is read by a scan, any other by a lookup for each name.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async Task ReadPagesAsync(Key collection, Func<List<HeldKey>, ValueTask> take)
    {
        var prefix = ElementKeys.PrefixOf(collection);
        var slot = Slot.Of(collection);
        var (keys, next) = await KeysAsync(prefix, default);
        if (
            next is not null
            && await IsMuchOfSlotAsync(prefix, next, slot)
            && await TryScanAsync(name => name.StartsWith(prefix), slot, slot, take)
        )
        {
            return;
        }

        await LookUpAsync(keys, take);
        while (next is not null)
        {
            (keys, next) = await KeysAsync(prefix, next);
            await LookUpAsync(keys, take);
        }
    }

    /// <summary>
    /// Reads the records of many collections, as the other overload does for one. Slots that have few other records are scanned, neighbours
    /// together. Each page is read after the one before has been taken.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async Task ReadPagesAsync(IReadOnlyList<Key> collections, Func<List<HeldKey>, ValueTask> take)
    {
        var scans = new List<(Slot First, Slot Last, HashSet<Key> Keys)>();
        var others = new List<Key>();
        foreach (var ofSlot in collections.GroupBy(static key => Slot.Of(key)).OrderBy(static group => group.Key.Index))
        {
            var slot = ofSlot.Key;
            var recordsMax = ofSlot.Count() * ScannedForLookup;
            if (scans is [.., var scan] && HaveAtMost(scan.Last.Index + 1, slot, recordsMax))
            {
                scan.Keys.UnionWith(ofSlot);
                scans[^1] = scan with { Last = slot };
            }
            else if (HaveAtMost(slot.Index, slot, recordsMax))
            {
                scans.Add((slot, slot, [.. ofSlot]));
            }
            else
            {
                others.AddRange(ofSlot);
            }
        }

        foreach (var (first, last, keys) in scans)
        {
            if (!await TryScanAsync(name => IsElementOf(name, keys), first, last, take))
            {
                others.AddRange(keys);
            }
        }

        await LookUpAllAsync(others, take);
    }

    /// <summary>
    /// Returns the next records of a collection for the log's leader, and the key from which to go on; null at the end. They are those with
    /// an element, and the removals that the log may lack. A record may come again in the next page.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    public async ValueTask<(List<HeldKey> Records, byte[]? Next)> LoadPageAsync(Key collection, ReadOnlyMemory<byte> from)
    {
        var floor = floors[Slot.Of(collection)];
        var (keys, next) = await KeysAsync(ElementKeys.PrefixOf(collection), from);
        var left = new Queue<Key>(keys);
        var page = new Page(isWanted: null) { RemovalsAbove = floor };
        await store.ShowKeysAsync(page.UntilFull(left), page.See, CancellationToken.None);
        var records = await page.NextAsync(replica);
        if (page.HasUnread)
        {
            records.AddRange(await page.NextAsync(replica)); // so that each page gets further
        }

        records = records.ConvertAll(held => held with { Container = held.Container.Under(floor) });
        records.RemoveAll(static held =>
            !held.Unknowing && !held.Container.Has(ValueKind.Element) && !OutsideVersions.AreIn(held.Container)
        );
        return (
            records,
            page.HasUnread ? page.FirstUnread.Span.ToArray()
            : left.TryPeek(out var key) ? key.Span.ToArray()
            : next
        );
    }

    private static StoreException NoNames() => new("This node is still building its index of key names, as it does after an upgrade.");

    private static bool IsElementOf(ReadOnlySpan<byte> name, HashSet<Key> collections) =>
        ElementKeys.Has(name) && ElementKeys.TryGetCollection(Key.From(name.ToArray()), out var key) && collections.Contains(key);

    // True if the slots from one to another are known to have no more than so many records.
    private bool HaveAtMost(int first, Slot last, int records)
    {
        for (var index = first; index <= last.Index && records >= 0; index++)
        {
            var slot = new Slot((ushort)index);
            records = store.Trees.IsReady(slot) ? records - store.Trees.KeysOf(slot) : -1;
        }

        return records >= 0;
    }

    // The small collections share their pages, and their waits for the store.
    private async ValueTask LookUpAllAsync(List<Key> collections, Func<List<HeldKey>, ValueTask> take)
    {
        var listings = collections.ConvertAll(collection =>
            store.NamesAsync(ElementKeys.PrefixOf(collection), default, FewRecords, CancellationToken.None).AsTask()
        );
        await StoreReads.UntilEndedAsync(listings);
        var ofSmall = new List<Key>();
        foreach (var (collection, listed) in collections.Zip(await Task.WhenAll(listings)))
        {
            var keys = listed ?? throw NoNames();
            if (keys.Count < FewRecords)
            {
                ofSmall.AddRange(keys);
            }
            else
            {
                await ReadPagesAsync(collection, take);
            }
        }

        if (ofSmall.Count > 0)
        {
            await LookUpAsync(ofSmall, take);
        }
    }

    // `from`: the name after the first page.
    private async ValueTask<bool> IsMuchOfSlotAsync(byte[] prefix, byte[] from, Slot slot)
    {
        for (var names = PageRecords; names < store.Trees.KeysOf(slot) / ScannedForLookup; names += PageRecords)
        {
            if (await KeysAsync(prefix, from) is not (_, { } next))
            {
                return false;
            }

            from = next;
        }

        return true;
    }

    // Returns false if a block is damaged. It ends a scan, while a lookup says which records are lost with it.
    private async ValueTask<bool> TryScanAsync(
        Func<ReadOnlySpan<byte>, bool> isWanted,
        Slot first,
        Slot last,
        Func<List<HeldKey>, ValueTask> take
    )
    {
        var place = new StorePlace(StoreArea.Data, first);
        var end = new StorePlace(StoreArea.Data, last);
        try
        {
            for (Key? after = null; ; )
            {
                var page = new Page(isWanted);
                var seen = await store.ShowAsync(place, after, end, PageRecords, PageBytes, page.See, CancellationToken.None);
                await PassOnAsync(page, take);
                if (seen is not { } reached)
                {
                    return true;
                }

                place = reached.Place;
                after = reached.Key;
            }
        }
        catch (StoreException)
        {
            return false;
        }
    }

    private async ValueTask LookUpAsync(IReadOnlyList<Key> keys, Func<List<HeldKey>, ValueTask> take)
    {
        var left = new Queue<Key>(keys);
        do
        {
            var page = new Page(isWanted: null);
            await store.ShowKeysAsync(page.UntilFull(left), page.See, CancellationToken.None);
            await PassOnAsync(page, take);
        } while (left.Count > 0);
    }

    private async ValueTask PassOnAsync(Page page, Func<List<HeldKey>, ValueTask> take)
    {
        do
        {
            await take(await page.NextAsync(replica));
        } while (page.HasUnread);
    }

    // Collects the shown records that have an element, or may have one. `isWanted` selects them by key; null takes all.
    private sealed class Page(Func<ReadOnlySpan<byte>, bool>? isWanted)
    {
        private readonly Queue<Key> _unread = []; // large or damaged
        private List<HeldKey> _found = [];
        private long _bytes; // of the values that were found

        // The floor above which tombstones are collected too; null for none. All owners have those below it.
        public HybridTime? RemovalsAbove { get; init; }

        public bool HasUnread => _unread.Count > 0;

        public Key FirstUnread => _unread.Peek();

        // Takes keys from a queue as long as the page has room for their records.
        public IEnumerable<Key> UntilFull(Queue<Key> keys)
        {
            while (_bytes < PageBytes && keys.TryDequeue(out var key))
            {
                yield return key;
            }
        }

        public void See(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> bytes)
        {
            if (isWanted?.Invoke(name) == false)
            {
                return;
            }

            var key = new StoreKey(place.Area, place.Slot, Key.From(name.ToArray()));
            if (!RecordFormat.TryDecode(key, bytes.ToArray(), out var container, out var flags) || flags != RecordFlags.None)
            {
                _unread.Enqueue(key.Key);
            }
            else if (container.Has(ValueKind.Element) || (RemovalsAbove is { } floor && ((VersionView)container).Listed > floor))
            {
                Add(new HeldKey(key.Key, container, Unknowing: false));
            }
        }

        // Returns what was found, and as many of the unread records as the page has room for. The page is empty afterwards.
        public async ValueTask<List<HeldKey>> NextAsync(Replica replica)
        {
            foreach (var key in UntilFull(_unread))
            {
                var held = await replica.ReadRecordAsync(key, CancellationToken.None);
                Add(new HeldKey(key, held.Container, held.Unknowing));
            }

            var found = _found;
            _found = [];
            _bytes = 0;
            return found;
        }

        private void Add(HeldKey held)
        {
            _found.Add(held);
            foreach (var version in held.Container.Siblings)
            {
                _bytes += version.Value.Length;
            }
        }
    }
}
