using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Reads and merges this node's records for anti-entropy.</summary>
internal sealed class SlotReader(IStore store, Replica replica, CurrentCluster cluster)
{
    private const int MergesAtOnce = 64;

    /// <summary>Lists the records of some leaves, in the order of the leaves; null for a leaf that could not be read.</summary>
    public async ValueTask<IReadOnlyList<IReadOnlyList<ListedRecord>?>> ListAsync(
        IReadOnlyList<LeafRange> leaves,
        Predicate<Slot> isMine,
        CancellationToken cancellationToken
    )
    {
        var lists = new IReadOnlyList<ListedRecord>?[leaves.Count];
        var reader = new RangeReader(store);
        Slot? until = null;
        for (var i = 0; i < lists.Length; i++)
        {
            var leaf = leaves[i];
            if (until is null || leaf.Slot.Index > until.Value.Index)
            {
                until = EndOfRun(leaves, i, static leaf => leaf.Slot);
            }

            var all = isMine(leaf.Slot)
                ? await ReadAsync(
                    reader,
                    leaf.Slot,
                    leaf.First,
                    leaf.Last,
                    until.Value,
                    int.MaxValue,
                    static (hash, key, held) => ListedRecord.Of(hash, key, held),
                    cancellationToken
                )
                : null;
            lists[i] = all?.FindAll(record => !record.Versions.IsNothing);
        }

        return lists;
    }

    /// <summary>
    /// Reads the wanted records in their order, until they have <paramref name="bytesMax"/> bytes, but always the first; null for those
    /// that could not be read.
    /// </summary>
    public async ValueTask<IReadOnlyList<IReadOnlyList<HeldRecord>?>> FetchAsync(
        IReadOnlyList<WantedRecords> wanted,
        int bytesMax,
        Predicate<Slot> isMine,
        CancellationToken cancellationToken
    )
    {
        var found = new List<IReadOnlyList<HeldRecord>?>();
        var reader = new RangeReader(store);
        Slot? until = null;
        for (var bytes = 0L; found.Count < wanted.Count && bytes < bytesMax; )
        {
            var next = wanted[found.Count];
            if (until is null || next.Slot.Index > until.Value.Index)
            {
                until = EndOfRun(wanted, found.Count, static want => want.Slot);
            }

            var records = isMine(next.Slot)
                ? await ReadAsync(
                    reader,
                    next.Slot,
                    next.Key.First,
                    next.Key.Last,
                    until.Value,
                    (int)(bytesMax - bytes),
                    static (_, key, held) => new HeldRecord(key, held),
                    cancellationToken
                )
                : null;
            found.Add(records);
            bytes += records?.Sum(record => record.Key.Length + (long)ContainerCodec.SizeOf(record.Container)) ?? 0;
        }

        return found;
    }

    /// <summary>Merges records durably. Returns the resulting content of each key; null where it could not be stored.</summary>
    public async ValueTask<IReadOnlyList<Container?>> MergeAsync(IReadOnlyList<HeldRecord> records, Predicate<Slot> isMine)
    {
        var results = new Container?[records.Count];
        for (var first = 0; first < results.Length; first += MergesAtOnce)
        {
            var merging = Enumerable
                .Range(first, Math.Min(MergesAtOnce, results.Length - first))
                .Select(i => MergeAsync(records[i], isMine))
                .ToList();
            for (var i = 0; i < merging.Count; i++)
            {
                results[first + i] = await merging[i];
            }
        }

        return results;
    }

    /// <summary>Marks damaged records as whole, since their slots are refilled. Returns the keys for which that is on the disk.</summary>
    public async ValueTask<IReadOnlyList<Key>> CompleteAsync(IReadOnlyList<Key> damaged)
    {
        var whole = new List<Key>();
        foreach (var key in damaged)
        {
            if (await replica.CompleteAsync(key))
            {
                whole.Add(key);
            }
        }

        return whole;
    }

    private async Task<Container?> MergeAsync(HeldRecord record, Predicate<Slot> isMine)
    {
        // Reads the number of the slot's last change before it checks the ownership: if the slot changes before the merge, the merge is
        // refused.
        var slot = Slot.Of(record.Key);
        var since = cluster.Now.Topology.SinceOf(slot);
        if (!isMine(slot))
        {
            return null;
        }

        var local = await replica.MergeAsync(
            record.Key,
            record.Container,
            Durability.Fsync,
            completes: false,
            new Arrival { Since = since }
        );
        return await local.Stored == StoreWrite.Done && local.Refusal == CopyRefusal.None ? local.Result : null;
    }

    private async ValueTask<List<T>?> ReadAsync<T>(
        RangeReader reader,
        Slot slot,
        KeyHash first,
        KeyHash last,
        Slot until,
        int bytesMax,
        Func<KeyHash, Key, Container, T> take,
        CancellationToken cancellationToken
    )
    {
        var found = new List<T>();
        try
        {
            foreach (var record in await reader.ReadAsync(slot, first, last, until, bytesMax, cancellationToken))
            {
                // A damaged record counts as absent: the other owner lists the key as well, and sends its record.
                if (replica.Decode(record) is { Trouble: RecordTrouble.None } held)
                {
                    found.Add(take(StoreOrder.HashOf(record.Key.Key), record.Key.Key, held.Container));
                }
            }

            return found;
        }
        catch (Exception problem) when (problem is StoreException or ObjectDisposedException)
        {
            return null;
        }
    }

    // Slots that follow each other without a gap are read together.
    private static Slot EndOfRun<T>(IReadOnlyList<T> items, int from, Func<T, Slot> slotOf)
    {
        var end = slotOf(items[from]);
        for (var i = from + 1; i < items.Count && slotOf(items[i]).Index - end.Index is 0 or 1; i++)
        {
            end = slotOf(items[i]);
        }

        return end;
    }
}
