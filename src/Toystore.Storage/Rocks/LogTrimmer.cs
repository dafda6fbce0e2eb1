using System.Runtime.CompilerServices;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Keeps the log of a shard short. When a file of the log is full, all unsaved records are saved in the background. That file is deleted
/// once the database has them in sorted files, or the next file has them again.
/// </summary>
/// <remarks>
/// The segments of a replicated log are removed within seconds. A full file with many of them waits for that, unless the next file fills up
/// first. Otherwise nearly every entry would be sorted, compressed and compacted on its way to being deleted.
/// <para>The lock <c>writing</c> is held by <see cref="GroupWriter"/> for each group, and here to act between two groups.</para>
/// </remarks>
internal sealed class LogTrimmer(
    ShardDatabase database,
    Tuning tuning,
    RecordTable records,
    RecordSaver saver,
    NameSaver names,
    ShardVotes votes,
    ShardHealth health,
    Lock writing
)
{
    private const int CarriedAtOnce = 1024;
    private const long LogBytesMost = 256 << 20;

    private readonly Lock _trimming = new(); // guards the set of the log's files, and _carried
    private readonly LogBatch _carried = new(); // spared tombstones, on their way to the next file
    private bool _isSavingAll;
    private volatile bool _isCopied;

    /// <summary>False while the database is being copied, or the log is at twice its limit. Requires the lock <c>writing</c>.</summary>
    public bool AllowsDeferring => !_isCopied && database.Log!.Length < 2 * LogBytesMax;

    // The more keys are in use, the longer it takes until they are written again, which is what deferring saves. A start has to replay it.
    private long LogBytesMax => Math.Max(tuning.LogBytesMin, Math.Min(LogBytesMost, 4 * records.UnsavedBytes));

    // True while the full file has so many segments that it is better to wait for their removal than to save them.
    private bool AwaitsRemovals => votes.OlderBytes > tuning.LogBytesMin / 16;

    /// <summary>Begins to save all records in the background if the file of the log is full, or the table is crowded.</summary>
    public void SaveIfDue()
    {
        var log = database.Log!;
        if (log.Length >= LogBytesMax || records.IsCrowded || (log.Full is not null && !AwaitsRemovals))
        {
            BeginToSave(TryTakeNextStep);
        }
    }

    /// <summary>Gives back the room that the log takes, unless that is little. For the thread that holds the write lock only.</summary>
    public void TrimLog()
    {
        if (database.Log is { } log && (log.Length >= tuning.LogBytesMin / 16 || log.Full is not null))
        {
            BeginToSave(() => TryTrimLog(Tombstones.Save));
        }
    }

    /// <summary>Runs an action while the database has all completed writes, and no file of the log comes or goes.</summary>
    /// <exception cref="StoreException">The database takes no writes.</exception>
    public void WhileAllIsSaved(Action<nint> copy)
    {
        using var lease = database.Use();
        lock (_trimming)
        {
            lock (writing)
            {
                _isCopied = true;
            }

            try
            {
                if (!TrySaveAll(Tombstones.Save) || !votes.TrySave())
                {
                    throw new StoreException(health.Trouble!.Sentence);
                }

                copy(database.Handle);
            }
            finally
            {
                _isCopied = false;
            }
        }
    }

    /// <summary>
    /// Empties the log at a clean stop, so that nothing depends on the files *.log. If the disk refuses, the log stays, and the next start
    /// replays it.
    /// </summary>
    public void FlushLog()
    {
        try
        {
            if (database.Log is not null && TryEmptyLog(Tombstones.Save))
            {
                LogMarker.Remove(database.Directory);
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            // A marker that stays does no harm while the empty log is there.
        }
    }

    /// <summary>Trims the log on this thread, unless it is empty. False if the shard takes no writes, or the disk refuses.</summary>
    public bool TryEmptyLog(Tombstones tombstones)
    {
        try
        {
            lock (_trimming)
            {
                return health.Trouble is null && TryTrimLog(tombstones);
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            return !health.Fails(NativeError.Of(problem.Message, database.Directory));
        }
    }

    private void BeginToSave(Func<bool> save)
    {
        if (!Volatile.Read(ref _isSavingAll))
        {
            database.RunInBackground(ref _isSavingAll, () => Save(save));
        }
    }

    private void Save(Func<bool> save)
    {
        try
        {
            lock (_trimming)
            {
                _ = save();
            }
        }
        catch (Exception problem) when (ShardLog.IsOfDisk(problem))
        {
            _ = health.Fails(NativeError.Of(problem.Message, database.Directory));
        }
        finally
        {
            Volatile.Write(ref _isSavingAll, false);
            database.Gate.Exit();
        }
    }

    // The names come first, because they are saved faster in their own order than with their records.
    private bool TrySaveAll(Tombstones tombstones) =>
        names.TrySaveAll(tombstones) && saver.TrySave(SlotRange.All, mayCut: true, tombstones);

    private bool TryTakeNextStep()
    {
        var log = database.Log!;
        if (log.Full is null && log.Length < tuning.LogBytesMin)
        {
            return TrySaveAll(Tombstones.Save);
        }

        if (log.Full is null && !TrySwitchLog())
        {
            return false;
        }

        var mayWait = AwaitsRemovals && log.Length < LogBytesMax && !records.IsCrowded;
        return mayWait || TryDeleteFull(Tombstones.Spare);
    }

    private bool TryTrimLog(Tombstones tombstones)
    {
        var log = database.Log!;
        return (log.Full is null || TryDeleteFull(tombstones)) && (log.Length == 0 || (TrySwitchLog() && TryDeleteFull(tombstones)));
    }

    private bool TryDeleteFull(Tombstones tombstones)
    {
        // Carried records are in no sorted file, and neither are the removals that have made it needless to save others. So the log is
        // synced even if there is nothing to flush.
        Func<bool>[] steps =
        [
            () => TrySaveAll(tombstones),
            votes.TrySaveOlder,
            TryCarrySpared,
            () => !health.Fails(database.Flush()),
            TrySyncLog,
        ];
        foreach (var step in steps)
        {
            tuning.BetweenTrimSteps?.Invoke();
            if (!step())
            {
                return false;
            }
        }

        tuning.BetweenTrimSteps?.Invoke();
        database.Log!.DeleteFull();
        tuning.BetweenTrimSteps?.Invoke();
        return true;
    }

    private bool TrySwitchLog()
    {
        var next = database.Log!.CreateNext();
        database.SyncAhead();
        lock (writing)
        {
            database.SyncLog();
            if (health.Trouble is null)
            {
                database.Log.SwitchTo(next);
                lock (saver.Saving)
                {
                    votes.NoteNextFile();
                }

                return true;
            }
        }

        next.File.Dispose();
        return false;
    }

    // Logs the tombstones that were spared again. No group is under way meanwhile, so the log gets the latest record of each key.
    private bool TryCarrySpared()
    {
        for (var slot = 0; slot < Slot.Count; )
        {
            lock (writing)
            {
                if (health.Trouble is not null)
                {
                    return false;
                }

                lock (saver.Saving)
                {
                    slot = records.Carry(slot, CarriedAtOnce, LogAgain);
                }

                health.NoteOutcomeOfLog(_carried.IsEmpty ? default : database.Log!.Append(_carried.Bytes));
                _carried.Clear();
            }
        }

        return health.Trouble is null;
    }

    [SkipLocalsInit]
    private void LogAgain(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        var bytes = StoreKeyBytes.Write(place, key, stackalloc byte[StoreKeyBytes.LengthMax]);
        _carried.Put(bytes, record);
        _carried.PutName(bytes, delete: false);
    }

    private bool TrySyncLog()
    {
        database.SyncLog();
        return health.Trouble is null;
    }
}
