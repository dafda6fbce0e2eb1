using System.Globalization;

namespace Toystore.Storage.Rocks;

// Gives back the room of removed records on a full disk. RocksDB merges files when writes have piled up, and a full disk gets none.
internal sealed unsafe partial class Shard
{
    private const long StepBytesUsual = 25L * (64 << 20); // rocksdb/advanced_options.h, max_compaction_bytes
    private const int PausesPerPass = 4; // each pass may write all files again
    private static readonly TimeSpan PauseLeast = TimeSpan.FromSeconds(1);

    private readonly object _reclaiming = new(); // guards the two fields below
    private bool _hasRemoved;
    private bool _isReclaiming;
    private volatile bool _isClosing;
    private volatile bool _hasFailedToReclaim; // a pass has filled the disk to its last byte, and the next one would as well

    /// <summary>Notes that the disk has its reserve again.</summary>
    public void NoteRoom() => _hasFailedToReclaim = false;

    /// <summary>Notes a removal on a full disk, and has all files merged in the background. Requires the pen.</summary>
    /// <param name="stepBytes">The size of the files that one step may merge. Their room is needed a second time until it ends.</param>
    /// <param name="time">The clock that measures a pass.</param>
    public void Reclaim(long stepBytes, TimeProvider time)
    {
        lock (_reclaiming)
        {
            _hasRemoved = true;
            if (!_isReclaiming && !_hasFailedToReclaim)
            {
                Begin(ref _isReclaiming, () => ReclaimAll(stepBytes, time));
            }
        }
    }

    private void ReclaimAll(long stepBytes, TimeProvider time)
    {
        try
        {
            for (var pause = PauseLeast; IsWantedAfter(pause); )
            {
                var began = time.GetTimestamp();
                MergeAll(stepBytes);
                pause = PauseLeast + (PausesPerPass * time.GetElapsedTime(began));
            }
        }
        finally
        {
            _gate.Exit();
        }
    }

    private bool IsWantedAfter(TimeSpan pause)
    {
        lock (_reclaiming)
        {
            _isReclaiming = !_isClosing && !Monitor.Wait(_reclaiming, pause) && !_isClosing && _hasRemoved && !_hasFailedToReclaim;
            _hasRemoved = false;
            return _isReclaiming;
        }
    }

    // Shards take turns, since they share the room.
    private void MergeAll(long stepBytes)
    {
        if (!_tuning.Reclaiming.TryEnter())
        {
            lock (_reclaiming)
            {
                _hasRemoved = true;
            }

            return;
        }

        try
        {
            if (TryEmptyLog() && TrySetStep(stepBytes))
            {
                _hasFailedToReclaim = !TryMerge(null, null, MergeLastLevelIfNeeded);
                _ = TrySetStep(StepBytesUsual);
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
