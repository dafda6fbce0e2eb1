using System.Runtime.CompilerServices;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

// Unsaved records, on their way from the table to the database: those of some slots before a long scan, and all of them in the background
// when a file of the log is full. That file is deleted once the database has them in sorted files, or the next file has them again.
internal sealed unsafe partial class Shard
{
    private const int SavedAtOnce = 128;
    private const int CarriedAtOnce = 1024;
    private const int ShortScanSlots = 1024;
    private const int ShortScanRecords = 1024;
    private const long LogBytesMost = 256 << 20;
    private const long UnsyncedBytesFew = 32 << 10;
    private const int SyncsAhead = 4;
    private const byte MergeLastLevelIfNeeded = 0; // rocksdb/options.h, BottommostLevelCompaction::kSkip
    private const byte MergeLastLevelToo = 2; // kForce

    // Locks are taken in this order: _trimming, _writing, _naming, _saving.
    private readonly Lock _trimming = new(); // held while files of the log come and go
    private readonly Lock _saving = new(); // held while records are written to the database, so that no older one follows a newer one
    private nint _saved = Native.rocksdb_writebatch_create();
    private bool _isSavingAll;
    private volatile bool _isCopied;
    private volatile bool _isStuck;

    /// <summary>Raised when <see cref="NeedsReplay"/> may have become true.</summary>
    public event Action? Stuck;

    /// <summary>True if scans fail until the database is opened again: it refuses unsaved records, and can get them from the log.</summary>
    public bool NeedsReplay => _isStuck && !_isLogInDoubt;

    /// <summary>True if a sync of the log would take long.</summary>
    public bool HasMuchUnsynced => _log?.UnsyncedBytes > UnsyncedBytesFew && Trouble is null;

    // The more keys are in use, the longer it takes until they are written again, which is what deferring saves. A start has to replay it.
    private long LogBytesMax => Math.Max(_tuning.LogBytesMin, Math.Min(LogBytesMost, 4 * Records.UnsavedBytes));

    /// <summary>Syncs the log while writes go on, to leave little for a sync that they have to wait for.</summary>
    public void SyncAhead()
    {
        if (!_gate.TryEnter())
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
            _gate.Exit();
        }
    }

    /// <summary>Gives back the room that the log takes, unless that is little. For the thread that holds the pen only.</summary>
    public void TrimLog()
    {
        if (_log?.Length >= _tuning.LogBytesMin / 16)
        {
            BeginToSaveAll(trimsLog: true, Tombstones.Save);
        }
    }

    /// <summary>Runs an action while the database has all completed writes, and no file of the log comes or goes.</summary>
    /// <exception cref="StoreException">The database takes no writes.</exception>
    public void WhileAllIsSaved(Action<nint> copy)
    {
        using var lease = Use();
        lock (_trimming)
        {
            lock (_writing)
            {
                _isCopied = true;
            }

            try
            {
                if (!TrySaveAll(Tombstones.Save) || !TrySaveVotes())
                {
                    throw new StoreException(Trouble!.Sentence);
                }

                copy(_db);
            }
            finally
            {
                _isCopied = false;
            }
        }
    }

    /// <summary>
    /// Deletes the log, and merges the sorted files that have records of <see cref="StoreArea.System"/>, so that only the present form of
    /// each is left. Returns false if the disk refused.
    /// </summary>
    public bool EraseReplacedSystemRecords()
    {
        if (!_gate.TryEnter())
        {
            return false;
        }

        try
        {
            var first = (byte)StoreArea.System;
            var last = (byte)(StoreArea.System + 1);
            return TryEmptyLog(Tombstones.Save) && TryMerge(&first, &last, MergeLastLevelToo);
        }
        finally
        {
            _gate.Exit();
        }
    }

    // After a clean stop nothing depends on the files *.log. If the disk refuses, the log stays, and the next start replays it.
    private void FlushLog()
    {
        try
        {
            if (_log is not null && TryEmptyLog(Tombstones.Save))
            {
                LogMarker.Remove(_directory);
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            // A marker that stays does no harm while the empty log is there.
        }
    }

    private bool TryEmptyLog(Tombstones tombstones)
    {
        try
        {
            lock (_trimming)
            {
                return Trouble is null && (_log!.Length == 0 || TryTrimLog(tombstones));
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            return !Fails(NativeError.Of(problem.Message, _directory));
        }
    }

    // Merges the sorted files between two areas; null for no bound. Merging reports no error of its own, but RocksDB counts it.
    private bool TryMerge(byte* first, byte* last, byte lastLevel)
    {
        var errors = Property("rocksdb.background-errors");
        var options = Native.rocksdb_compactoptions_create();
        Native.rocksdb_compactoptions_set_bottommost_level_compaction(options, lastLevel);
        Native.rocksdb_compact_range_opt(_db, options, first, 1, last, 1);
        Native.rocksdb_compactoptions_destroy(options);
        return Property("rocksdb.background-errors") == errors && !_isClosing; // closing may have cancelled it
    }

    // The first pass lets writes in between. The second one has little left to do, and takes each slot at one moment, so that
    // the snapshot has all of a batch or nothing.
    private nint CreateSnapshot(ReadOnlySpan<SlotRange> slots, bool withVotes)
    {
        Save(mayCut: true, slots);
        lock (_saving)
        {
            Save(mayCut: false, slots);
            if (withVotes)
            {
                SaveVotes();
            }

            return Native.rocksdb_create_snapshot(_db);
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

        lock (_saving)
        {
            var unsaved = Records.CopyUnsaved(range);
            return (Native.rocksdb_create_snapshot(_db), unsaved);
        }
    }

    private void Save(bool mayCut, params ReadOnlySpan<SlotRange> slots)
    {
        foreach (var range in slots)
        {
            if (!TrySave(range, mayCut))
            {
                throw new StoreException(Trouble!.Sentence);
            }
        }
    }

    // Writes wait for each piece, so a slot with many records is cut. If they come faster than they are saved, the rest is one piece.
    private bool TrySave(SlotRange slots, bool mayCut = true, Tombstones tombstones = Tombstones.Save)
    {
        var cuts = mayCut ? 2 * Records.UnsavedBytes / RecordEntry.CostOf(SavedAtOnce, 0) : 0;
        for (var slot = slots.First; slot <= slots.Last && Records.UnsavedBytes > 0; )
        {
            bool fails;
            lock (_saving)
            {
                slot = Records.BeginSaving(slot, slots.Last, SavedAtOnce, mayCut: cuts-- > 0, AddSaved, tombstones);
                fails = Fails(WriteToDatabase(_saved));
                Records.EndSaving(areSaved: !fails);
                Empty(ref _saved);
            }

            if (fails)
            {
                NoteStuck();
                return false;
            }
        }

        return true;
    }

    private void NoteStuck()
    {
        _isStuck = true;
        Stuck?.Invoke();
    }

    [SkipLocalsInit]
    private void AddSaved(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, bool lacksName)
    {
        var bytes = StoreKeyBytes.Write(place, key, stackalloc byte[StoreKeyBytes.LengthMax]);
        Put(_saved, bytes, record, delete: false);
        if (lacksName)
        {
            PutName(_saved, bytes, delete: false);
        }
    }

    private void SaveIfDue()
    {
        if (_log!.Length >= LogBytesMax || Records.IsCrowded)
        {
            BeginToSaveAll(trimsLog: _log.Length >= _tuning.LogBytesMin, Tombstones.Spare);
        }

        SaveNamesIfDue();
    }

    private void BeginToSaveAll(bool trimsLog, Tombstones tombstones)
    {
        if (!Volatile.Read(ref _isSavingAll))
        {
            Begin(ref _isSavingAll, () => SaveAll(trimsLog, tombstones));
        }
    }

    // Runs work on a thread of its own, which has to clear the flag and to leave the gate.
    private void Begin(ref bool isRunning, ThreadStart work)
    {
        if (Trouble is null && _gate.TryEnter())
        {
            isRunning = true;
            try
            {
                new Thread(work) { IsBackground = true, Name = "toystore-save" }.UnsafeStart();
            }
            catch (OutOfMemoryException)
            {
                isRunning = false; // the system has no thread to spare: the next write tries again
                _gate.Exit();
            }
        }
    }

    private void SaveAll(bool trimsLog, Tombstones tombstones)
    {
        try
        {
            lock (_trimming)
            {
                if (trimsLog)
                {
                    TryTrimLog(tombstones);
                }
                else
                {
                    TrySaveAll(Tombstones.Save);
                }
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            _ = Fails(NativeError.Of(problem.Message, _directory));
        }
        finally
        {
            Volatile.Write(ref _isSavingAll, false);
            _gate.Exit();
        }
    }

    // The names come first, because they are saved faster in their own order than with their records.
    private bool TrySaveAll(Tombstones tombstones) => TrySaveAllNames(tombstones) && TrySave(SlotRange.All, mayCut: true, tombstones);

    private bool TryTrimLog(Tombstones tombstones)
    {
        if (SwitchLog() is not { } full)
        {
            return false;
        }

        // Carried records are in no sorted file, and neither are the removals that have made it needless to save others. So the log is
        // synced even if there is nothing to flush.
        Func<bool>[] steps = [() => TrySaveAll(tombstones), TrySaveVotes, TryCarrySpared, () => !Fails(Flush()), TrySyncLog];
        foreach (var step in steps)
        {
            _tuning.BetweenTrimSteps?.Invoke();
            if (!step())
            {
                return false;
            }
        }

        _tuning.BetweenTrimSteps?.Invoke();
        _log!.Delete(full);
        _tuning.BetweenTrimSteps?.Invoke();
        return true;
    }

    private bool TrySyncLog()
    {
        SyncLog();
        return Trouble is null;
    }

    // Logs the tombstones that were spared again. No group is under way meanwhile, so the log gets the latest record of each key.
    private bool TryCarrySpared()
    {
        for (var slot = 0; slot < Slot.Count; )
        {
            lock (_writing)
            {
                if (Trouble is not null)
                {
                    return false;
                }

                lock (_saving)
                {
                    slot = Records.Carry(slot, CarriedAtOnce, LogAgain);
                }

                NoteOutcomeOfLog(_deferred.IsEmpty ? default : _log!.Append(_deferred.Bytes));
                _deferred.Clear();
            }
        }

        return Trouble is null;
    }

    [SkipLocalsInit]
    private void LogAgain(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        var bytes = StoreKeyBytes.Write(place, key, stackalloc byte[StoreKeyBytes.LengthMax]);
        _deferred.Put(bytes, record);
        LogName(bytes, delete: false);
    }

    // Returns the path of the file that is full; null after a failure.
    private string? SwitchLog()
    {
        var next = _log!.CreateNext();
        SyncAhead();
        lock (_writing)
        {
            SyncLog();
            if (Trouble is null)
            {
                return _log.SwitchTo(next);
            }
        }

        next.File.Dispose();
        return null;
    }

    // Also runs before each sorted file is written. If that had later changes than the log after a power cut, a replay would undo some.
    private void SyncLog()
    {
        if (Fails(_log?.Sync() ?? default))
        {
            _isLogInDoubt = true;
        }
    }

    private NativeError Flush()
    {
        byte* text = null;
        var options = Native.rocksdb_flushoptions_create(); // it waits by default
        Native.rocksdb_flush(_db, options, &text);
        Native.rocksdb_flushoptions_destroy(options);
        return NativeError.Take(text, _directory);
    }
}
