namespace Toystore.Storage.Rocks;

/// <summary>Takes the snapshots of a shard, and tracks them until they are released or the database is closed.</summary>
internal sealed class ShardSnapshots(ShardDatabase database, RecordTable records, RecordSaver saver, ShardVotes votes)
{
    private const int ShortScanSlots = 1024;
    private const int ShortScanRecords = 1024;

    // Guards itself and the handles inside, because snapshots are taken and released on any thread.
    private readonly HashSet<ShardSnapshot> _snapshots = [];

    /// <summary>Takes a snapshot that has all completed writes to some slots, to be released with <see cref="Release"/>.</summary>
    /// <exception cref="StoreException">The database is not open, or cannot take the records that it lacks.</exception>
    public ShardSnapshot Take(params ReadOnlySpan<SlotRange> slots)
    {
        using var lease = database.Use();
        return Register(CreateSnapshot(slots, withVotes: true));
    }

    /// <summary>
    /// Takes a snapshot for one page of a scan, to be released with <see cref="Release"/>. Together with the unsaved records that are
    /// returned, it has all completed writes that the page can show.
    /// </summary>
    /// <exception cref="StoreException">The database is not open, or cannot take the records that it lacks.</exception>
    public (ShardSnapshot Snapshot, IReadOnlyList<UnsavedRecord> Unsaved) TakeOfPage(in ScanRange range)
    {
        using var lease = database.Use();
        var (handle, unsaved) = CreateSnapshotOfPage(range);
        return (Register(handle), unsaved);
    }

    /// <summary>Releases a snapshot. Harmless if the database was closed since it was taken.</summary>
    public void Release(ShardSnapshot snapshot)
    {
        // Under the lock, the snapshot is either still in the set and the database still open, or closing has already released it.
        lock (_snapshots)
        {
            if (_snapshots.Remove(snapshot))
            {
                Native.rocksdb_release_snapshot(database.Handle, snapshot.Handle);
                snapshot.Handle = 0;
            }
        }
    }

    /// <summary>Releases all snapshots, before the database is closed.</summary>
    public void ReleaseAll()
    {
        lock (_snapshots)
        {
            foreach (var snapshot in _snapshots)
            {
                Native.rocksdb_release_snapshot(database.Handle, snapshot.Handle);
                snapshot.Handle = 0;
            }

            _snapshots.Clear();
        }
    }

    private ShardSnapshot Register(nint handle)
    {
        var snapshot = new ShardSnapshot { Handle = handle };
        lock (_snapshots)
        {
            _snapshots.Add(snapshot);
        }

        return snapshot;
    }

    // The first pass lets writes in between. The second one has little left to do, and takes each slot at one moment, so that
    // the snapshot has all of a batch or nothing.
    private nint CreateSnapshot(ReadOnlySpan<SlotRange> slots, bool withVotes)
    {
        saver.Save(mayCut: true, slots);
        lock (saver.Saving)
        {
            saver.Save(mayCut: false, slots);
            if (withVotes)
            {
                votes.Save();
            }

            return Native.rocksdb_create_snapshot(database.Handle);
        }
    }

    // A short scan copies the unsaved records of its page, so that anti-entropy does not bring tombstones to the database. A long one saves
    // them, since it would copy the same ones for many pages.
    private (nint Snapshot, IReadOnlyList<UnsavedRecord> Unsaved) CreateSnapshotOfPage(in ScanRange range)
    {
        var slots = SlotRange.Of(range.First, range.Last);
        if (range.First.Area != StoreArea.Data || slots.Last - slots.First >= ShortScanSlots || range.RecordsMax > ShortScanRecords)
        {
            return (CreateSnapshot([slots], withVotes: range.First.Area == StoreArea.Votes), []);
        }

        lock (saver.Saving)
        {
            var unsaved = records.CopyUnsaved(range);
            return (Native.rocksdb_create_snapshot(database.Handle), unsaved);
        }
    }
}

/// <summary>A native snapshot. Its handle is 0 once the database has been closed.</summary>
internal sealed class ShardSnapshot
{
    /// <summary>The handle of RocksDB's snapshot.</summary>
    public nint Handle { get; set; }

    /// <summary>True if the snapshot has the names of all its records.</summary>
    public bool HasNames { get; set; }
}
