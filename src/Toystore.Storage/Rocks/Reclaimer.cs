using System.Globalization;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Gives back the room of removed records by merging all files of a shard: soon on a full disk, otherwise when the
/// <see cref="ReclaimPolicy"/> says so. RocksDB merges files when writes have piled up, and a full disk gets none.
/// </summary>
internal sealed unsafe class Reclaimer(ShardDatabase database, Tuning tuning, LogTrimmer trimmer)
{
    private const byte MergeLastLevelIfNeeded = 0; // rocksdb/options.h, BottommostLevelCompaction::kSkip
    private const byte MergeLastLevelToo = 2; // kForce
    private const long StepBytesUsual = 25L * (64 << 20); // rocksdb/advanced_options.h, max_compaction_bytes
    private const string SortedBytes = "rocksdb.live-sst-files-size";
    private const int PausesPerPass = 4; // each pass may write all files again
    private static readonly TimeSpan PauseLeast = TimeSpan.FromSeconds(1);

    private readonly object _reclaiming = new(); // guards the two fields below
    private bool _isUrgent; // records were removed on a full disk
    private bool _isReclaiming;
    private volatile bool _isClosing;
    private volatile bool _hasFailedToReclaim; // a pass has filled the disk to its last byte, and the next one would as well

    /// <summary>Notes that the disk has its reserve again.</summary>
    public void NoteRoom() => _hasFailedToReclaim = false;

    /// <summary>Notes a removal, and has all files merged in the background if that is worth it. Requires the write lock.</summary>
    /// <param name="isUrgent">True if the disk is full.</param>
    /// <param name="reclaiming">The limits of the merge.</param>
    public void Reclaim(bool isUrgent, Reclaiming reclaiming)
    {
        lock (_reclaiming)
        {
            _isUrgent |= isUrgent;
            if (!_isReclaiming && !_hasFailedToReclaim)
            {
                database.RunInBackground(ref _isReclaiming, () => ReclaimAll(reclaiming));
            }
        }
    }

    /// <summary>
    /// Deletes the log, and merges the sorted files that have records of <see cref="StoreArea.System"/>, so that only the present form of
    /// each is left. Returns false if the disk refused.
    /// </summary>
    public bool EraseReplacedSystemRecords()
    {
        if (!database.Gate.TryEnter())
        {
            return false;
        }

        try
        {
            var first = (byte)StoreArea.System;
            var last = (byte)(StoreArea.System + 1);
            return trimmer.TryEmptyLog(Tombstones.Save) && TryMerge(&first, &last, MergeLastLevelToo);
        }
        finally
        {
            database.Gate.Exit();
        }
    }

    /// <summary>Closes the gate of the database. Cancels the current pass first, which is inside the gate and may take hours.</summary>
    public void CloseGate(bool forGood)
    {
        lock (_reclaiming)
        {
            _isClosing = true;
            Monitor.Pulse(_reclaiming);
            if (_isReclaiming)
            {
                Native.rocksdb_disable_manual_compaction(database.Handle);
            }
        }

        database.Gate.Close(forGood);
        _isClosing = false;
    }

    private void ReclaimAll(Reclaiming reclaiming)
    {
        try
        {
            for (var pause = PauseLeast; IsWantedAfter(pause, reclaiming); )
            {
                var began = reclaiming.Time.GetTimestamp();
                MergeAll(reclaiming);
                pause = PauseLeast + (PausesPerPass * reclaiming.Time.GetElapsedTime(began));
            }
        }
        finally
        {
            database.Gate.Exit();
        }
    }

    private bool IsWantedAfter(TimeSpan pause, Reclaiming reclaiming)
    {
        lock (_reclaiming)
        {
            var mayMerge = Sleeps(pause);
            while (mayMerge && !_isUrgent && reclaiming.Policy.IsRemoving)
            {
                mayMerge = Sleeps(PauseLeast);
            }

            _isReclaiming = mayMerge && (_isUrgent || IsWorthMerging(reclaiming));
            _isUrgent &= _isReclaiming;
            return _isReclaiming;
        }

        bool Sleeps(TimeSpan time) => !_isClosing && !Monitor.Wait(_reclaiming, time) && !_isClosing && !_hasFailedToReclaim;
    }

    // A merge that is not urgent must not fill the disk, even if it writes everything again before it frees anything.
    private bool IsWorthMerging(Reclaiming reclaiming)
    {
        var used = database.Property(SortedBytes) + database.Log!.Length;
        return used >= tuning.LogBytesMin / 16 && reclaiming.Policy.IsDue(used) && reclaiming.SpareBytes() >= used;
    }

    // Shards take turns, since they share the room.
    private void MergeAll(Reclaiming reclaiming)
    {
        if (!tuning.Reclaiming.TryEnter())
        {
            return;
        }

        try
        {
            Tombstones tombstones;
            lock (_reclaiming)
            {
                tombstones = _isUrgent ? Tombstones.Save : Tombstones.Spare;
                _isUrgent = false;
            }

            reclaiming.Policy.NoteMerging();
            if (trimmer.TryEmptyLog(tombstones) && TrySetStep(reclaiming.StepBytes))
            {
                _hasFailedToReclaim = !TryMerge(null, null, MergeLastLevelIfNeeded);
                _ = TrySetStep(StepBytesUsual);
                reclaiming.Policy.NoteMerged(database.Property(SortedBytes));
            }
        }
        finally
        {
            tuning.Reclaiming.Exit();
        }
    }

    private bool TrySetStep(long bytes)
    {
        byte* text = null;
        Native.rocksdb_set_options(database.Handle, 1, ["max_compaction_bytes"], [bytes.ToString(CultureInfo.InvariantCulture)], &text);
        return NativeError.Take(text, database.Directory).Kind == NativeErrorKind.None;
    }

    // Merges the sorted files between two areas; null for no bound. Merging reports no error of its own, but RocksDB counts it.
    private bool TryMerge(byte* first, byte* last, byte lastLevel)
    {
        var errors = database.Property("rocksdb.background-errors");
        var options = Native.rocksdb_compactoptions_create();
        Native.rocksdb_compactoptions_set_bottommost_level_compaction(options, lastLevel);
        Native.rocksdb_compact_range_opt(database.Handle, options, first, 1, last, 1);
        Native.rocksdb_compactoptions_destroy(options);
        return database.Property("rocksdb.background-errors") == errors && !_isClosing; // closing may have cancelled it
    }
}

/// <summary>The conditions under which a shard merges all its files.</summary>
/// <param name="Policy">The judge of merges that are not urgent.</param>
/// <param name="StepBytes">The size of the files that one step may merge. Their room is needed a second time until it ends.</param>
/// <param name="SpareBytes">Returns the free space of the disk beyond its reserve.</param>
/// <param name="Time">The clock that measures a pass.</param>
internal sealed record Reclaiming(ReclaimPolicy Policy, long StepBytes, Func<long> SpareBytes, TimeProvider Time);
