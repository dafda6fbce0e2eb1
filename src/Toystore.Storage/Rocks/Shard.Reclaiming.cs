using System.Globalization;

namespace Toystore.Storage.Rocks;

// Gives back the room of removed records by merging all files: soon on a full disk, otherwise when the ReclaimPolicy says so. RocksDB
// merges files when writes have piled up, and a full disk gets none.
internal sealed unsafe partial class Shard
{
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

    /// <summary>Notes a removal, and has all files merged in the background if that is worth it. Requires the pen.</summary>
    /// <param name="isUrgent">True if the disk is full.</param>
    /// <param name="reclaiming">The limits of the merge.</param>
    public void Reclaim(bool isUrgent, Reclaiming reclaiming)
    {
        lock (_reclaiming)
        {
            _isUrgent |= isUrgent;
            if (!_isReclaiming && !_hasFailedToReclaim)
            {
                Begin(ref _isReclaiming, () => ReclaimAll(reclaiming));
            }
        }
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
            _gate.Exit();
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
        var used = Property(SortedBytes) + _log!.Length;
        return used >= _tuning.LogBytesMin / 16 && reclaiming.Policy.IsDue(used) && reclaiming.SpareBytes() >= used;
    }

    // Shards take turns, since they share the room.
    private void MergeAll(Reclaiming reclaiming)
    {
        if (!_tuning.Reclaiming.TryEnter())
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
            if (TryEmptyLog(tombstones) && TrySetStep(reclaiming.StepBytes))
            {
                _hasFailedToReclaim = !TryMerge(null, null, MergeLastLevelIfNeeded);
                _ = TrySetStep(StepBytesUsual);
                reclaiming.Policy.NoteMerged(Property(SortedBytes));
            }
        }
        finally
        {
            _tuning.Reclaiming.Exit();
        }
    }

    private bool TrySetStep(long bytes)
    {
        byte* text = null;
        Native.rocksdb_set_options(_db, 1, ["max_compaction_bytes"], [bytes.ToString(CultureInfo.InvariantCulture)], &text);
        return NativeError.Take(text, _directory).Kind == NativeErrorKind.None;
    }

    // A pass may take hours, and has to leave the gate first.
    private void CloseGate(bool forGood)
    {
        lock (_reclaiming)
        {
            _isClosing = true;
            Monitor.Pulse(_reclaiming);
            if (_isReclaiming)
            {
                Native.rocksdb_disable_manual_compaction(_db);
            }
        }

        _gate.Close(forGood);
        _isClosing = false;
    }
}

/// <summary>The conditions under which a shard merges all its files.</summary>
/// <param name="Policy">The judge of merges that are not urgent.</param>
/// <param name="StepBytes">The size of the files that one step may merge. Their room is needed a second time until it ends.</param>
/// <param name="SpareBytes">Returns the free space of the disk beyond its reserve.</param>
/// <param name="Time">The clock that measures a pass.</param>
internal sealed record Reclaiming(ReclaimPolicy Policy, long StepBytes, Func<long> SpareBytes, TimeProvider Time);
