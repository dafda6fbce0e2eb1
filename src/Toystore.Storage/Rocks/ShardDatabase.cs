namespace Toystore.Storage.Rocks;

/// <summary>
/// The RocksDB database of a shard, and its log. A thread enters the <see cref="Gate"/> to use them, and the writer thread closes the gate
/// before it closes them.
/// </summary>
internal sealed unsafe class ShardDatabase(string directory, Tuning tuning, RecordTable records, ShardHealth health) : IDisposable
{
    private const long UnsyncedBytesFew = 32 << 10;
    private const int SyncsAhead = 4;

    private volatile ShardLog? _log;

    /// <summary>The directory of the database.</summary>
    public string Directory => directory;

    /// <summary>The gate that keeps the database open while a thread is inside.</summary>
    public UseGate Gate { get; } = new();

    /// <summary>The handle of RocksDB's database; 0 while it is closed.</summary>
    public nint Handle { get; private set; }

    /// <summary>True if the database is open, at least for reading.</summary>
    public bool IsOpen => Handle != 0;

    /// <summary>The log; null unless the database is open for writing.</summary>
    public ShardLog? Log => _log;

    /// <summary>True if a sync of the log would take long.</summary>
    public bool HasMuchUnsynced => _log?.UnsyncedBytes > UnsyncedBytesFew && health.Trouble is null;

    /// <summary>Opens the database for writing, or for reading if the disk is full or read-only.</summary>
    /// <param name="isNew">True if the directory has no database yet.</param>
    public NativeError Open(bool isNew)
    {
        byte* text = null;
        var options = FlushListener.AddTo(tuning.Database, SyncLog);
        Handle = Native.rocksdb_open(options, directory, &text);
        Native.rocksdb_options_destroy(options);
        var error = NativeError.Take(text, directory);
        health.ClearTrouble();
        if (IsOpen)
        {
            _log = new ShardLog(directory, Native.rocksdb_get_latest_sequence_number(Handle));
            if (isNew && Native.rocksdb_get_latest_sequence_number(Handle) == 0)
            {
                records.BeginEmpty();
            }
        }
        else if (error.Kind is NativeErrorKind.NoSpace or NativeErrorKind.ReadOnly)
        {
            _ = OpenForReading();
            health.NoteFailedOpening(error);
        }

        return error;
    }

    /// <summary>Opens the database for reading only.</summary>
    public NativeError OpenForReading()
    {
        byte* text = null;
        Handle = Native.rocksdb_open_for_read_only(tuning.Database, directory, 0, &text);
        return NativeError.Take(text, directory);
    }

    /// <summary>Syncs the log, and closes it and the database, which may be opened again. Release all snapshots first.</summary>
    public void Dispose()
    {
        _ = _log?.Sync();
        Native.rocksdb_close(Handle);
        _log?.Dispose();
        records.Clear(); // the log gives the unsaved records back, and their names
        Handle = 0;
        _log = null;
    }

    /// <summary>Keeps the database open until the lease is disposed.</summary>
    /// <exception cref="StoreException">The database could not be reopened after a failure of the disk.</exception>
    public Lease Use()
    {
        Gate.Enter();
        if (!IsOpen)
        {
            Gate.Exit();
            throw new StoreException(health.Trouble?.Sentence ?? $"{directory} is not open.");
        }

        return new Lease(this);
    }

    /// <summary>
    /// Runs work on a thread of its own, unless the shard takes no writes. The work has to clear the flag and to leave the gate.
    /// </summary>
    public void RunInBackground(ref bool isRunning, ThreadStart work)
    {
        if (health.Trouble is null && Gate.TryEnter())
        {
            isRunning = true;
            try
            {
                new Thread(work) { IsBackground = true, Name = "toystore-save" }.UnsafeStart();
            }
            catch (OutOfMemoryException)
            {
                isRunning = false; // the system has no thread to spare: the next write tries again
                Gate.Exit();
            }
        }
    }

    /// <summary>Reads a record into a buffer. A record that does not fit is not copied; only its length is returned.</summary>
    public NativeErrorKind Get(ReadOnlySpan<byte> bytes, nint options, Span<byte> into, out int length, out bool isThere)
    {
        byte* text = null;
        nuint found = 0;
        byte isFound = 0;
        fixed (
            byte* start = bytes,
                to = into
        )
        {
            Native.rocksdb_get_into_buffer(Handle, options, start, (nuint)bytes.Length, to, (nuint)into.Length, &found, &isFound, &text);
        }

        length = checked((int)found);
        isThere = isFound != 0;
        return text is null ? NativeErrorKind.None : NativeError.Take(text, directory).Kind;
    }

    /// <summary>True unless the filters in memory exclude the key. The disk is not read.</summary>
    public bool MayBeThere(ReadOnlySpan<byte> key) =>
        Get(key, tuning.ReadMemory, [], out _, out var isThere) != NativeErrorKind.None || isThere;

    /// <summary>Returns one of RocksDB's numeric properties; 0 if it cannot be read.</summary>
    public long Property(string name)
    {
        ulong value;
        return Native.rocksdb_property_int(Handle, name, &value) == 0 ? (long)value : 0;
    }

    /// <summary>Writes a batch to the database, but not to the log. An empty batch is skipped.</summary>
    public NativeError Write(NativeBatch batch)
    {
        byte* text = null;
        if (batch.Bytes.Length > LogFormat.NumbersBytes)
        {
            Native.rocksdb_write(Handle, tuning.Write, batch.Handle, &text);
        }

        return NativeError.Take(text, directory);
    }

    /// <summary>Writes RocksDB's write buffer to a sorted file, and waits for that.</summary>
    public NativeError Flush()
    {
        byte* text = null;
        var options = Native.rocksdb_flushoptions_create(); // it waits by default
        Native.rocksdb_flush(Handle, options, &text);
        Native.rocksdb_flushoptions_destroy(options);
        return NativeError.Take(text, directory);
    }

    /// <summary>
    /// Syncs the log. Also runs before each sorted file is written: if that had later changes than the log after a power cut, a replay
    /// would undo some.
    /// </summary>
    public void SyncLog() => health.NoteOutcomeOfSync(_log?.Sync() ?? default);

    /// <summary>Syncs the log while writes go on, to leave little for a sync that they have to wait for.</summary>
    public void SyncAhead()
    {
        if (!Gate.TryEnter())
        {
            return;
        }

        try
        {
            for (var syncs = 0; syncs < SyncsAhead && HasMuchUnsynced; syncs++)
            {
                SyncLog();
            }
        }
        finally
        {
            Gate.Exit();
        }
    }

    private void NoteDamage() => records.ForgetSaved();

    /// <summary>Keeps a shard's database open. Dispose it exactly once.</summary>
    public readonly struct Lease(ShardDatabase database) : IDisposable
    {
        /// <summary>The handle of the database.</summary>
        public nint Database => database.Handle;

        /// <summary>
        /// Makes all reads go to the database again, because a part of it cannot be read: otherwise nobody would notice which.
        /// </summary>
        public void NoteDamage() => database.NoteDamage();

        /// <summary>Allows the database to be closed again.</summary>
        public void Dispose() => database.Gate.Exit();
    }
}
