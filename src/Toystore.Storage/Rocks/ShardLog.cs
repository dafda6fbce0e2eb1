using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;
using static Toystore.Storage.Rocks.LogFormat;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The log of a shard. Every change is appended here, and reaches the database later or at once, but never through RocksDB's own log. The
/// files have the format and the names of that one, so RocksDB replays them when it opens the database: in any release of the store, and on
/// a disk that takes no writes, too (docs/decisions/0016-a-log-that-rocksdb-replays.md).
/// </summary>
/// <remarks>
/// Files and changes are numbered far ahead of RocksDB's own. So a running database leaves the files alone, and whatever is replayed counts
/// as later than anything in a sorted file. One thread at a time appends or switches files; any thread may sync.
/// </remarks>
/// <param name="directory">The directory of the database, which has just been opened.</param>
/// <param name="lastChange">The number of the last change in the database.</param>
internal sealed class ShardLog(string directory, ulong lastChange) : IDisposable
{
    /// <summary>The lead of the numbers of the log's files over those of the database: more than it makes while it is open.</summary>
    public const ulong FilesAhead = 1UL << 32;

    private const ulong ChangesAhead = 1UL << 30; // more than the files of a log ever have together

    private const int ZerosAheadBytes = 8 * BlockBytes;

    private static readonly byte[] Zeros = new byte[ZerosAheadBytes];

    private readonly byte[] _buffer = GC.AllocateUninitializedArray<byte>(8 * BlockBytes);
    private readonly Lock _syncing = new(); // one sync at a time, since the system reports a failure to one caller only
    private Segment? _current; // null before the first change
    private ulong _written = lastChange + ChangesAhead; // the number of the last change
    private ulong _synced; // the number of the last change on the disk; 0 for none
    private long _length;
    private long _lengthBefore; // the last batch
    private long _lengthSynced;
    private long _zerosEnd; // the file's length, if that is more than what its records take
    private NativeError _refusal; // of an append, which may have left a part of its record
    private NativeError _failure; // of a sync; a later one would succeed without having written the same bytes

    /// <summary>The length of the current file.</summary>
    public long Length => Volatile.Read(ref _length);

    /// <summary>The path of the file before the current one; null if there is none.</summary>
    public string? Full
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>The number of bytes that the next sync has to write, roughly.</summary>
    public long UnsyncedBytes => Length - Volatile.Read(ref _lengthSynced);

    /// <summary>Appends the bytes of a native batch. After an error, all later batches are refused with it.</summary>
    public NativeError Append(ReadOnlySpan<byte> batch)
    {
        if (_refusal.Kind != NativeErrorKind.None)
        {
            return _refusal;
        }

        var count = BinaryPrimitives.ReadUInt32LittleEndian(batch[sizeof(ulong)..]);
        Span<byte> start = stackalloc byte[StartBytes];
        BinaryPrimitives.WriteUInt64LittleEndian(start, _written + 1);
        BinaryPrimitives.WriteUInt32LittleEndian(start[sizeof(ulong)..], count);
        start[NumbersBytes] = LogData;
        start[NumbersBytes + 1] = sizeof(ulong);
        BinaryPrimitives.WriteUInt64LittleEndian(start[(NumbersBytes + 2)..], Volatile.Read(ref _synced));
        try
        {
            _current ??= CreateNext();
            _lengthBefore = _length;
            Write(start, batch[NumbersBytes..]);
            Volatile.Write(ref _written, _written + count);
            return default;
        }
        catch (Exception problem) when (IsOfDisk(problem))
        {
            _refusal = NativeError.Of(problem.Message, directory);
            return _refusal;
        }
    }

    /// <summary>Removes the last batch for good. Returns false if it may still be there. Nothing more may be appended.</summary>
    public bool TryTakeBack()
    {
        try
        {
            _zerosEnd = 0;
            RandomAccess.SetLength(_current!.File, _lengthBefore);
            FileSync.SyncData(_current.File, _current.Path);
            return true;
        }
        catch (Exception problem) when (IsOfDisk(problem))
        {
            return false;
        }
    }

    /// <summary>
    /// Writes zeros ahead of the records if the last batch is small and all before it are synced, so that the next ones are likely to be
    /// the same. A sync takes half the time if it changes neither the length of the file nor its list of blocks. For the thread that
    /// appends only.
    /// </summary>
    public void PrepareForSyncs()
    {
        if (_length < _zerosEnd || _length - _lengthBefore > BlockBytes || UnsyncedBytes > _length - _lengthBefore)
        {
            return;
        }

        _zerosEnd = (_length + ZerosAheadBytes) / BlockBytes * BlockBytes;
        try
        {
            RandomAccess.Write(_current!.File, Zeros.AsSpan(0, (int)(_zerosEnd - _length)), _length);
        }
        catch (Exception problem) when (IsOfDisk(problem))
        {
            // The records need no zeros. If the disk refuses them as well, their own write says so.
        }
    }

    /// <summary>Brings all changes that were appended to the disk.</summary>
    public NativeError Sync()
    {
        lock (_syncing)
        {
            var length = Length;
            var written = Volatile.Read(ref _written);
            if (_current is null || written == _synced || _failure.Kind != NativeErrorKind.None)
            {
                return _failure;
            }

            try
            {
                FileSync.SyncData(_current.File, _current.Path);
                Volatile.Write(ref _synced, written);
                Volatile.Write(ref _lengthSynced, length);
            }
            catch (IOException problem)
            {
                _failure = NativeError.Of(problem.Message, directory) with { WroteNothing = false };
            }

            return _failure;
        }
    }

    /// <summary>Creates the file that follows the current one, and syncs its name.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public Segment CreateNext()
    {
        var number = _current is null ? Directory.EnumerateFiles(directory).Max(NumberOf) + FilesAhead : NumberOf(_current.Path) + 1;
        var path = Path.Combine(directory, FormattableString.Invariant($"{number}.log"));
        var file = File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        try
        {
            LogMarker.Create(directory);
            DirectorySync.Sync(directory);
            return new Segment(path, file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Goes on in the next file. The current one has to be synced, so that no crash leaves a gap.</summary>
    public void SwitchTo(Segment next)
    {
        lock (_syncing)
        {
            var full = _current!;
            _current = next;
            _length = 0;
            _lengthSynced = 0;
            _zerosEnd = 0;
            full.File.Dispose();
            Full = full.Path;
        }
    }

    /// <summary>
    /// Deletes <see cref="Full"/> for good: if a power cut brought it back, its changes would be replayed over later ones.
    /// </summary>
    /// <exception cref="IOException">The disk refused.</exception>
    public void DeleteFull()
    {
        File.Delete(Full!);
        DirectorySync.Sync(directory);
        Full = null;
    }

    /// <summary>True if an exception reports what the system refused. A file over the limit of the process is out of range.</summary>
    public static bool IsOfDisk(Exception problem) => problem is IOException or UnauthorizedAccessException or ArgumentOutOfRangeException;

    /// <summary>Closes the file.</summary>
    public void Dispose() => _current?.File.Dispose();

    // Writes one record, whose payload is the two spans together, with one call of the system unless it is long.
    private void Write(ReadOnlySpan<byte> start, ReadOnlySpan<byte> changes)
    {
        var filled = 0;
        var isLast = false;
        for (var isFirst = true; !isLast; isFirst = false)
        {
            var left = BlockBytes - (int)((_length + filled) % BlockBytes);
            if (left < HeaderBytes)
            {
                _buffer.AsSpan(filled, left).Clear();
                filled += left;
                left = BlockBytes;
            }

            var piece = _buffer.AsSpan(filled, (int)Math.Min(left, (long)HeaderBytes + start.Length + changes.Length));
            Move(ref changes, piece[(HeaderBytes + Move(ref start, piece[HeaderBytes..]))..]);
            isLast = start.IsEmpty && changes.IsEmpty;
            piece[6] = (byte)(isFirst ? (isLast ? Kind.Full : Kind.First) : (isLast ? Kind.Last : Kind.Middle));
            BinaryPrimitives.WriteUInt16LittleEndian(piece[4..], (ushort)(piece.Length - HeaderBytes));
            BinaryPrimitives.WriteUInt32LittleEndian(piece, ChecksumOf(piece[6..]));
            filled += piece.Length;
            if (isLast || _buffer.Length - filled < BlockBytes)
            {
                RandomAccess.Write(_current!.File, _buffer.AsSpan(0, filled), _length);
                Volatile.Write(ref _length, _length + filled);
                filled = 0;
            }
        }
    }

    private static int Move(ref ReadOnlySpan<byte> from, scoped Span<byte> to)
    {
        var length = Math.Min(from.Length, to.Length);
        from[..length].CopyTo(to);
        from = from[length..];
        return length;
    }

    /// <summary>One file of the log.</summary>
    internal sealed record Segment(string Path, SafeFileHandle File);
}
