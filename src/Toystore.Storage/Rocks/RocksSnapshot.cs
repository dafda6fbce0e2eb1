using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>A snapshot of every shard, or of some. If it is disposed during a scan, it is released when that scan ends.</summary>
internal sealed class RocksSnapshot(Shard[] shards, ShardSnapshot?[] snapshots, DiskThreads scans) : IStoreSnapshot
{
    private const int NamesAtOnce = 512;

    // Guards the two fields below.
    private readonly Lock _lock = new();
    private int _scanning;
    private bool _disposed;

    public ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    )
    {
        var range = new ScanRange(first, start, last, recordsMax, bytesMax);
        return new ValueTask<StorePage>(scans.RunAsync(() => Scan(() => ShardScan.Read(shards, snapshots, range)), cancellationToken));
    }

    public ValueTask<StoreKey?> ShowAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        RecordVisitor visitor,
        CancellationToken cancellationToken
    )
    {
        var range = new ScanRange(first, start, last, recordsMax, bytesMax);
        return new ValueTask<StoreKey?>(
            scans.RunAsync(() => Scan(() => ShardScan.Show(shards, snapshots, range, visitor)), cancellationToken)
        );
    }

    public ValueTask<StorePage> ScanByNameAsync(
        Slot slot,
        ReadOnlyMemory<byte> prefix,
        Key? after,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    ) => new(scans.RunAsync(() => Scan(() => StoreScans.PageOf(ByName(slot, prefix, after), recordsMax, bytesMax)), cancellationToken));

    public void Dispose()
    {
        lock (_lock)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            if (_scanning > 0)
            {
                return;
            }
        }

        Release();
    }

    private IEnumerable<StoreRecord> ByName(Slot slot, ReadOnlyMemory<byte> prefix, Key? after)
    {
        var index = slot.Index % shards.Length;
        for (var from = after; ; )
        {
            var names = new List<Key>();
            byte[] first = from is { } last ? [.. last.Span, 0] : [];
            if (
                snapshots[index] is not { HasNames: true } snapshot
                || !shards[index].TryReadNames(prefix.Span, first, NamesAtOnce, names, snapshot)
            )
            {
                throw new StoreException("The store was still building its index of key names, as it does after an upgrade.");
            }

            foreach (var name in names)
            {
                if (Find(new StoreKey(StoreArea.Data, slot, name)) is { } record)
                {
                    yield return record;
                }
            }

            if (names.Count < NamesAtOnce)
            {
                yield break;
            }

            from = names[^1];
        }
    }

    // A name may have outlived its record, and several names may have one hash.
    private StoreRecord? Find(StoreKey key)
    {
        var hash = StoreOrder.HashOf(key.Key);
        var range = new ScanRange(key.Place, hash, key.Place, RecordsMax: 1, BytesMax: 1);
        while (ShardScan.Read(shards, snapshots, range).Records is [var record] && StoreOrder.HashOf(record.Key.Key) == hash)
        {
            if (record.Key.Key == key.Key)
            {
                return record;
            }

            range = range with { Start = (Key?)record.Key.Key };
        }

        return null;
    }

    private T Scan<T>(Func<T> read)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _scanning++;
        }

        try
        {
            return read();
        }
        finally
        {
            bool last;
            lock (_lock)
            {
                last = --_scanning == 0 && _disposed;
            }

            if (last)
            {
                Release();
            }
        }
    }

    private void Release()
    {
        for (var i = 0; i < shards.Length; i++)
        {
            if (snapshots[i] is { } snapshot)
            {
                shards[i].Release(snapshot);
            }
        }
    }
}
