using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>
/// One RocksDB database with a share of the slots. Any thread may read; only the shard's writer thread writes, closes and reopens it. After
/// a write to a full or read-only disk has failed, the database is opened read-only until the disk takes writes again: RocksDB's C
/// interface has no way to resume a database that failed to write, but closing and opening it does.
/// </summary>
/// <remarks>
/// This class connects the parts of a shard, and opens and closes them together. Their locks are taken in this order: that of
/// <see cref="LogTrimmer"/>, the lock <c>writing</c>, that of <see cref="NameSaver"/>, and <see cref="RecordSaver.Saving"/>.
/// </remarks>
internal sealed class Shard : IDisposable
{
    private readonly Tuning _tuning;
    private readonly ShardHealth _health;
    private readonly RecordSaver _saver;
    private readonly ShardVotes _votes;
    private readonly NameSaver _unsavedNames;
    private readonly ShardNames _names;
    private readonly ShardBodies _bodies;
    private readonly ShardReader _reader;
    private readonly ShardSnapshots _snapshots;
    private readonly LogTrimmer _trimmer;
    private readonly Reclaimer _reclaimer;
    private readonly GroupWriter _writer;

    private Shard(string directory, Tuning tuning)
    {
        // Guards appends to the log. Held from the log to the table, so that a file of the log ends between two groups.
        var writing = new Lock();

        _tuning = tuning;
        _health = new ShardHealth(directory);
        Records = new RecordTable(tuning.RecordBytesOfShard);
        Database = new ShardDatabase(directory, tuning, Records, _health);
        _saver = new RecordSaver(Database, Records, _health);
        _votes = new ShardVotes(Database, _saver, _health);
        _unsavedNames = new NameSaver(Database, Records, _saver, _health);
        _names = new ShardNames(Database, tuning, _unsavedNames);
        _bodies = new ShardBodies(Database);
        _reader = new ShardReader(Database, tuning, Records, _votes);
        _snapshots = new ShardSnapshots(Database, Records, _saver, _votes);
        _trimmer = new LogTrimmer(Database, tuning, Records, _saver, _unsavedNames, _votes, _health, writing);
        _reclaimer = new Reclaimer(Database, tuning, _trimmer);
        _writer = new GroupWriter(Database, Records, _saver, _names, _unsavedNames, _votes, _bodies, _trimmer, _health, writing);
    }

    /// <inheritdoc cref="ShardHealth.Stuck"/>
    public event Action? Stuck
    {
        add => _health.Stuck += value;
        remove => _health.Stuck -= value;
    }

    /// <summary>The database, for cursors.</summary>
    public ShardDatabase Database { get; }

    /// <summary>The small records that were written or read lately.</summary>
    public RecordTable Records { get; }

    /// <inheritdoc cref="ShardHealth.Trouble"/>
    public ShardTrouble? Trouble => _health.Trouble;

    /// <inheritdoc cref="ShardHealth.NeedsReplay"/>
    public bool NeedsReplay => _health.NeedsReplay;

    /// <inheritdoc cref="ShardDatabase.HasMuchUnsynced"/>
    public bool HasMuchUnsynced => Database.HasMuchUnsynced;

    /// <summary>True if <see cref="Write"/> can add names that are missing. For the writer thread only.</summary>
    public bool LacksNames => _names.AreMissing && Trouble is null;

    /// <summary>Opens a shard. If the disk takes no writes, the shard is read-only and <see cref="Trouble"/> is set.</summary>
    /// <exception cref="StoreException">The shard cannot be opened.</exception>
    public static Shard Open(string directory, Tuning tuning)
    {
        var shard = new Shard(directory, tuning);
        var error = shard.OpenDatabase();
        return error.Kind switch
        {
            NativeErrorKind.None or NativeErrorKind.NoSpace or NativeErrorKind.ReadOnly when shard.Database.IsOpen => shard,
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

    /// <inheritdoc cref="ShardReader.TryGetFromMemory"/>
    public bool TryGetFromMemory(in StoreKey key, out StoreRead read) => _reader.TryGetFromMemory(key, out read);

    /// <inheritdoc cref="ShardReader.TryPeek"/>
    public bool TryPeek(in StoreKey key, Span<byte> into, out int length) => _reader.TryPeek(key, into, out length);

    /// <inheritdoc cref="ShardReader.Get(in StoreKey)"/>
    public StoreRead Get(in StoreKey key) => _reader.Get(key);

    /// <inheritdoc cref="ShardReader.Show"/>
    public void Show(in StoreKey key, RecordVisitor visitor) => _reader.Show(key, visitor);

    /// <inheritdoc cref="ShardNames.TryRead"/>
    public bool TryReadNames(
        ReadOnlySpan<byte> prefix,
        ReadOnlySpan<byte> from,
        int max,
        List<Key> names,
        ShardSnapshot? snapshot = null
    ) => _names.TryRead(prefix, from, max, names, snapshot);

    /// <inheritdoc cref="ShardSnapshots.Take"/>
    public ShardSnapshot TakeSnapshot(params ReadOnlySpan<SlotRange> slots)
    {
        var hasNames = _names.AreWhole;
        var snapshot = _snapshots.Take(slots);
        snapshot.HasNames = hasNames;
        return snapshot;
    }

    /// <inheritdoc cref="ShardSnapshots.TakeOfPage"/>
    public (ShardSnapshot Snapshot, IReadOnlyList<UnsavedRecord> Unsaved) TakeSnapshotOfPage(in ScanRange range) =>
        _snapshots.TakeOfPage(range);

    /// <inheritdoc cref="ShardSnapshots.Release"/>
    public void Release(ShardSnapshot snapshot) => _snapshots.Release(snapshot);

    /// <inheritdoc cref="GroupWriter.Write"/>
    public NativeError Write(List<WriteRequest> group, ShardSlots share, bool sync, bool addsNames) =>
        _writer.Write(group, share, sync, addsNames);

    /// <inheritdoc cref="ShardDatabase.SyncAhead"/>
    public void SyncAhead() => Database.SyncAhead();

    /// <inheritdoc cref="LogTrimmer.TrimLog"/>
    public void TrimLog() => _trimmer.TrimLog();

    /// <inheritdoc cref="LogTrimmer.WhileAllIsSaved"/>
    public void WhileAllIsSaved(Action<nint> copy) => _trimmer.WhileAllIsSaved(copy);

    /// <inheritdoc cref="Reclaimer.NoteRoom"/>
    public void NoteRoom() => _reclaimer.NoteRoom();

    /// <inheritdoc cref="Reclaimer.Reclaim"/>
    public void Reclaim(bool isUrgent, Reclaiming reclaiming) => _reclaimer.Reclaim(isUrgent, reclaiming);

    /// <inheritdoc cref="Reclaimer.EraseReplacedSystemRecords"/>
    public bool EraseReplacedSystemRecords() => _reclaimer.EraseReplacedSystemRecords();

    /// <summary>
    /// Returns an estimate of the bytes that the shard takes up on disk and in unwritten records, the bytes in the block cache that all
    /// shards share, and whether it slows down writes until it has merged files. Returns zeros if that cannot be told now.
    /// </summary>
    public (long BytesUsed, long BlockCacheBytes, bool IsBehind) Measure()
    {
        if (!Database.Gate.TryEnter())
        {
            return default;
        }

        try
        {
            return !Database.IsOpen
                ? default
                : (
                    Database.Property("rocksdb.live-sst-files-size")
                        + Database.Property("rocksdb.cur-size-all-mem-tables")
                        + Records.UnsavedBytes,
                    Database.Property("rocksdb.block-cache-usage"),
                    Database.Property("rocksdb.actual-delayed-write-rate") + Database.Property("rocksdb.is-write-stopped") > 0
                );
        }
        finally
        {
            Database.Gate.Exit();
        }
    }

    /// <summary>
    /// Closes the database and opens it again, for writing if that is wanted and the disk allows it. Readers wait in the meantime;
    /// snapshots are lost. For the writer thread only.
    /// </summary>
    public void Reopen(bool forWriting)
    {
        _reclaimer.CloseGate(forGood: false);
        CloseDatabase();
        var error = forWriting ? OpenDatabase() : Database.OpenForReading();
        if (!Database.IsOpen)
        {
            _health.NoteFailedOpening(error);
        }

        Database.Gate.Open();
    }

    /// <summary>Flushes the log to sorted files and closes the database for good. For the writer thread only.</summary>
    public void Dispose()
    {
        _reclaimer.CloseGate(forGood: true);
        _trimmer.FlushLog();
        CloseDatabase();
        _writer.Dispose();
        _saver.Dispose();
    }

    private NativeError OpenDatabase()
    {
        if (ShardCheck.Run(Database.Directory, _tuning) is { Kind: not NativeErrorKind.None } refusal)
        {
            return refusal;
        }

        var before = _tuning.AcceptsDamagedLogs ? "" : _names.ManifestName(); // a cut log may bring back records whose names are gone
        var error = Database.Open(isNew: before is null);
        if (Database.IsOpen)
        {
            _bodies.NoteOpened();
            _names.NoteOpened(before);
        }

        return error;
    }

    private void CloseDatabase()
    {
        if (!Database.IsOpen)
        {
            return;
        }

        _snapshots.ReleaseAll();
        Database.Dispose();
        _votes.NoteClosed();
        _unsavedNames.NoteClosed();
        _health.NoteClosed();
    }
}
