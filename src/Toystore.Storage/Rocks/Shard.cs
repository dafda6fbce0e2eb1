using System.Runtime.CompilerServices;

namespace Toystore.Storage.Rocks;

/// <summary>
/// One RocksDB database with a share of the slots. Any thread may read; only the shard's writer thread writes, closes and reopens it. After
/// a write to a full or read-only disk has failed, the database is opened read-only until the disk takes writes again: RocksDB's C
/// interface has no way to resume a database that failed to write, but closing and opening it does.
/// </summary>
internal sealed unsafe partial class Shard : IDisposable
{
    private readonly string _directory;
    private readonly Tuning _tuning;
    private readonly UseGate _gate = new();

    // Guards itself and the handles inside, because snapshots are taken and released on any thread.
    private readonly HashSet<ShardSnapshot> _snapshots = [];
    private nint _db;
    private volatile ShardLog? _log; // null unless the database is open for writing

    private Shard(string directory, Tuning tuning)
    {
        _directory = directory;
        _tuning = tuning;
        Records = new RecordTable(tuning.RecordBytesOfShard);
        _names = new UnsavedNames(Records, _saving, WriteNames);
    }

    /// <summary>The small records that were written or read lately.</summary>
    public RecordTable Records { get; }

    /// <summary>The reason why the shard takes no writes; null if it does. Cleared by the writer thread alone.</summary>
    public ShardTrouble? Trouble
    {
        get;
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>Opens a shard. If the disk takes no writes, the shard is read-only and <see cref="Trouble"/> is set.</summary>
    /// <exception cref="StoreException">The shard cannot be opened.</exception>
    public static Shard Open(string directory, Tuning tuning)
    {
        var shard = new Shard(directory, tuning);
        var error = shard.OpenDatabase();
        return error.Kind switch
        {
            NativeErrorKind.None or NativeErrorKind.NoSpace or NativeErrorKind.ReadOnly when shard._db != 0 => shard,
            NativeErrorKind.Locked => throw new StoreException(
                $"{directory} is in use by another process, or by another store in this one. A directory belongs to one node at a time: stop the other one, or give this one a directory of its own. ({error.Message})"
            ),
            NativeErrorKind.NoSpace => throw new StoreException(
                $"{directory} cannot be opened, even for reading, because its disk is full. Free some space and start again. ({error.Message})"
            ),
            NativeErrorKind.ReadOnly => throw new StoreException(
                $"{directory} cannot be opened because its file system is mounted read-only. Mount it writable and start again. ({error.Message})"
            ),
            NativeErrorKind.Denied => throw new StoreException(
                $"{directory} cannot be opened because this process lacks the permission for some of its files. Start the node as their owner, or change their owner (chown -R). ({error.Message})"
            ),
            NativeErrorKind.Corrupt or NativeErrorKind.Missing => throw new StoreException(
                $"{directory} cannot be opened: its files are damaged, or do not belong to a store. {Layout.Advice(Path.GetDirectoryName(directory)!)} ({error.Message})"
            )
            {
                IsDamage = true,
            },
            _ => throw new StoreException(
                $"{directory} cannot be opened, but no damage was found in its files. Check the disk and the limits of the process, and start again. ({error.Message})"
            ),
        };
    }

    /// <summary>Reads the record of a key from memory; false if the disk would have to be read.</summary>
    public bool TryGetFromMemory(in StoreKey key, out StoreRead read)
    {
        read = default;
        if (!_gate.TryEnter())
        {
            return false;
        }

        try
        {
            return Get(key, _tuning.ReadMemory, out read) != NativeErrorKind.Incomplete;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>
    /// Copies the record of a key from memory to the caller's buffer. <paramref name="length"/> is the length of the record, 0 if there is
    /// none. Returns false if the disk would have to be read, if the record does not fit, or if anything is wrong.
    /// </summary>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length) =>
        (Records.TryRead(key, into, out length, out var since) || TryPeekInDatabase(key, into, since, out length)) && length <= into.Length;

    /// <summary>Returns the record of a key. May block on the disk.</summary>
    public StoreRead Get(in StoreKey key)
    {
        _gate.Enter();
        try
        {
            Get(key, _tuning.Read, out var read);
            return read;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Keeps the database open until the lease is disposed.</summary>
    /// <exception cref="StoreException">The database could not be reopened after a failure of the disk.</exception>
    public Lease Use()
    {
        _gate.Enter();
        if (_db == 0)
        {
            _gate.Exit();
            throw new StoreException(Trouble?.Sentence ?? $"{_directory} is not open.");
        }

        return new Lease(this);
    }

    /// <summary>Takes a snapshot that has all completed writes to some slots, to be released with <see cref="Release"/>.</summary>
    /// <exception cref="StoreException">The database is not open, or cannot take the records that it lacks.</exception>
    public ShardSnapshot TakeSnapshot(params ReadOnlySpan<SlotRange> slots)
    {
        using var lease = Use();
        return Register(CreateSnapshot(slots, withVotes: true));
    }

    /// <summary>
    /// Takes a snapshot for one page of a scan, to be released with <see cref="Release"/>. Together with the unsaved records that are
    /// returned, it has all completed writes that the page can show.
    /// </summary>
    /// <exception cref="StoreException">The database is not open, or cannot take the records that it lacks.</exception>
    public (ShardSnapshot Snapshot, IReadOnlyList<UnsavedRecord> Unsaved) TakeSnapshotOfPage(in ScanRange range)
    {
        using var lease = Use();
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
                Native.rocksdb_release_snapshot(_db, snapshot.Handle);
                snapshot.Handle = 0;
            }
        }
    }

    /// <summary>
    /// Returns an estimate of the bytes that the shard takes up on disk and in unwritten records, the bytes in the block cache that all
    /// shards share, and whether it slows down writes until it has merged files. Returns zeros if that cannot be told now.
    /// </summary>
    public (long BytesUsed, long BlockCacheBytes, bool IsBehind) Measure()
    {
        if (!_gate.TryEnter())
        {
            return default;
        }

        try
        {
            return _db == 0
                ? default
                : (
                    Property("rocksdb.live-sst-files-size") + Property("rocksdb.cur-size-all-mem-tables") + Records.UnsavedBytes,
                    Property("rocksdb.block-cache-usage"),
                    Property("rocksdb.actual-delayed-write-rate") + Property("rocksdb.is-write-stopped") > 0
                );
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>
    /// Closes the database and opens it again, for writing if that is wanted and the disk allows it. Readers wait in the meantime;
    /// snapshots are lost. For the writer thread only.
    /// </summary>
    public void Reopen(bool forWriting)
    {
        CloseGate(forGood: false);
        CloseDatabase();
        var error = forWriting ? OpenDatabase() : OpenForReading();
        if (_db == 0)
        {
            Trouble = ShardTrouble.From(error, _directory);
        }

        _gate.Open();
    }

    /// <summary>Flushes the log to sorted files and closes the database for good. For the writer thread only.</summary>
    public void Dispose()
    {
        CloseGate(forGood: true);
        FlushLog();
        CloseDatabase();
        Native.rocksdb_writebatch_destroy(_batch);
        Native.rocksdb_writebatch_destroy(_saved);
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

    private bool TryPeekInDatabase(in StoreKey key, Span<byte> into, int since, out int length)
    {
        length = 0;
        if (!_gate.TryEnter())
        {
            return false;
        }

        try
        {
            var isFound =
                _db != 0
                && GetAndKeep(key, _tuning.ReadMemory, into, since, out length, out var isThere) == NativeErrorKind.None
                && isThere == length > 0;
            if (!Records.TryRead(key, into, out var held, out _))
            {
                return isFound;
            }

            length = held; // the table counts, as in Get
            return true;
        }
        finally
        {
            _gate.Exit();
        }
    }

    [SkipLocalsInit]
    private NativeErrorKind Get(in StoreKey key, nint options, out StoreRead read)
    {
        read = new StoreRead(StoreReadStatus.Unreadable, default);
        if (_db == 0)
        {
            return NativeErrorKind.Broken;
        }

        // Most records are small, and one call copies them here.
        Span<byte> small = stackalloc byte[RecordTable.RecordBytesMax];
        if (!Records.TryRead(key, small, out var length, out var since))
        {
            var kind = GetAndKeep(key, options, small, since, out length, out var isThere);
            if (kind == NativeErrorKind.None && IsLarge(key, small, length))
            {
                kind = GetLarge(key, options, ref read);
            }
            else if (kind == NativeErrorKind.None)
            {
                read = isThere ? new StoreRead(StoreReadStatus.Found, small[..length].ToArray()) : default;
            }

            // If the key has entered the table meanwhile, that counts: the database may show a write that the next reader would not see.
            if (!Records.TryRead(key, small, out length, out _))
            {
                if (kind == NativeErrorKind.Corrupt)
                {
                    read = new StoreRead(StoreReadStatus.Garbled, default);
                }

                return kind;
            }
        }

        read = length == 0 ? default : new StoreRead(StoreReadStatus.Found, small[..length].ToArray());
        return NativeErrorKind.None;
    }

    [SkipLocalsInit]
    private NativeErrorKind GetAndKeep(in StoreKey key, nint options, Span<byte> into, int since, out int length, out bool isThere)
    {
        if (key.Area == StoreArea.Votes && !TrySaveVotes())
        {
            length = 0;
            isThere = false;
            return NativeErrorKind.Broken;
        }

        var kind = Get(StoreKeyBytes.Write(key, stackalloc byte[StoreKeyBytes.LengthMax]), options, into, out length, out isThere);
        if (kind == NativeErrorKind.None && isThere == length > 0 && !IsLarge(key, into, length))
        {
            Records.Add(key, into[..length], since);
        }

        return kind;
    }

    private static bool IsLarge(in StoreKey key, ReadOnlySpan<byte> buffer, int length) =>
        length > buffer.Length || (key.Area == StoreArea.Data && LargeRecord.MissingLengthOf(buffer[..length]) > 0);

    // Reads a record into a buffer. A record that does not fit is not copied; only its length is returned.
    private NativeErrorKind Get(ReadOnlySpan<byte> bytes, nint options, Span<byte> into, out int length, out bool isThere)
    {
        byte* text = null;
        nuint found = 0;
        byte isFound = 0;
        fixed (
            byte* start = bytes,
                to = into
        )
        {
            Native.rocksdb_get_into_buffer(_db, options, start, (nuint)bytes.Length, to, (nuint)into.Length, &found, &isFound, &text);
        }

        length = checked((int)found);
        isThere = isFound != 0;
        return text is null ? NativeErrorKind.None : NativeError.Take(text, _directory).Kind;
    }

    private NativeError OpenDatabase()
    {
        if (ShardCheck.Run(_directory, _tuning) is { Kind: not NativeErrorKind.None } refusal)
        {
            return refusal;
        }

        var before = _tuning.AcceptsDamagedLogs ? "" : ManifestName(); // a cut log may bring back records whose names are gone
        byte* text = null;
        var options = FlushListener.AddTo(_tuning.Database, SyncLog);
        _db = Native.rocksdb_open(options, _directory, &text);
        Native.rocksdb_options_destroy(options);
        var error = NativeError.Take(text, _directory);
        Trouble = null;
        if (_db != 0)
        {
            _log = new ShardLog(_directory, Native.rocksdb_get_latest_sequence_number(_db));
            if (before is null && Native.rocksdb_get_latest_sequence_number(_db) == 0)
            {
                Records.BeginEmpty();
            }
        }
        else if (error.Kind is NativeErrorKind.NoSpace or NativeErrorKind.ReadOnly)
        {
            _ = OpenForReading();
            Trouble = ShardTrouble.From(error, _directory);
        }

        if (_db != 0)
        {
            LookForBodies();
            LookForNames(before);
        }

        return error;
    }

    private NativeError OpenForReading()
    {
        byte* text = null;
        _db = Native.rocksdb_open_for_read_only(_tuning.Database, _directory, 0, &text);
        return NativeError.Take(text, _directory);
    }

    private void CloseDatabase()
    {
        if (_db == 0)
        {
            return;
        }

        lock (_snapshots)
        {
            foreach (var snapshot in _snapshots)
            {
                Native.rocksdb_release_snapshot(_db, snapshot.Handle);
                snapshot.Handle = 0;
            }

            _snapshots.Clear();
        }

        _ = _log?.Sync();
        Native.rocksdb_close(_db);
        _log?.Dispose();
        Records.Clear(); // the log gives the unsaved records back, and their names
        _votes.Clear();
        _db = 0;
        _log = null;
        _names = new UnsavedNames(Records, _saving, WriteNames);
        _isStuck = false;
        _hasLostNames = false;
        _isLogInDoubt = false;
    }

    private long Property(string name)
    {
        ulong value;
        return Native.rocksdb_property_int(_db, name, &value) == 0 ? (long)value : 0;
    }

    /// <summary>Keeps a shard's database open. Dispose it exactly once.</summary>
    public readonly struct Lease(Shard shard) : IDisposable
    {
        /// <summary>The handle of the database.</summary>
        public nint Database => shard._db;

        /// <summary>
        /// Makes all reads go to the database again, because a part of it cannot be read: otherwise nobody would notice which.
        /// </summary>
        public void NoteDamage() => shard.Records.ForgetSaved();

        /// <summary>Allows the database to be closed again.</summary>
        public void Dispose() => shard._gate.Exit();
    }
}

/// <summary>A native snapshot. Its handle is 0 once the database has been closed.</summary>
internal sealed class ShardSnapshot
{
    /// <summary>The handle of RocksDB's snapshot.</summary>
    public nint Handle { get; set; }
}
