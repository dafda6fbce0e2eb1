using System.Buffers.Binary;
using System.Globalization;
using static Toystore.Storage.Rocks.LogFormat;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Tells a damaged log from one that a crash has torn. RocksDB takes an unreadable record for the end of the log if its length leads beyond
/// the file, or if its header is zeros. It then silently drops everything that follows, synced writes included. So this class reads the
/// files before RocksDB opens them.
/// </summary>
/// <remarks>
/// A crash may tear everything that was written since the last sync ended. Each sector of that was written or was not, in any order; one
/// that was not reads as zeros, or lies beyond the end of the file. So there is damage if a record cannot have come about in this way, or
/// if a record is missing that a later mark says was on disk. A log without marks cannot prove the latter. A value may be a copy of such a
/// log, so bytes after a torn header count as a record only if its number can come next.
/// <para>The list of a database's files (<c>MANIFEST</c>) has the same format, without the numbers.</para>
/// </remarks>
internal sealed class LogCheck
{
    private const int SectorBytes = 512;

    private readonly byte[] _block = new byte[BlockBytes];
    private readonly byte[] _start = new byte[StartBytes]; // the start of a record: its numbers, and perhaps a mark
    private readonly bool _isNumbered;
    private readonly bool _allowsGaps;
    private LogDamage? _endBefore; // of the file before this one
    private string _file = "";
    private long _end; // of the whole records in the file
    private long _bytesBefore; // in the files before this one
    private int _startRead;
    private bool _isInRecord;
    private ulong? _next; // the number of the next change; of the first missing one, if any is missing
    private LogDamage? _torn; // the place where the whole records end
    private long _tornAt; // the number of bytes before that place, in all files

    private LogCheck(bool isNumbered, bool allowsGaps)
    {
        _isNumbered = isNumbered;
        _allowsGaps = allowsGaps;
    }

    /// <summary>
    /// Returns the place where a database's logs are damaged; null if they are not. Logs with a number below <paramref name="oldest"/> are
    /// not read. <paramref name="allowsGaps"/>: true if changes may be missing between two logs, since the first one was cut on purpose.
    /// </summary>
    public static LogDamage? FindInLogs(string directory, ulong oldest = 0, bool allowsGaps = false) =>
        Find(new LogCheck(isNumbered: true, allowsGaps), () =>
            Directory.EnumerateFiles(directory, "*.log").Where(path => NumberOf(path) >= Math.Max(1, oldest)).OrderBy(NumberOf)
        );

    /// <summary>Returns the place where the list of a database's files is damaged; null if it is not.</summary>
    public static LogDamage? FindInManifest(string directory) =>
        Find(new LogCheck(isNumbered: false, allowsGaps: true), () =>
            File.Exists(Path.Combine(directory, "CURRENT"))
                ? [Path.Combine(directory, File.ReadAllText(Path.Combine(directory, "CURRENT")).Trim())]
                : []
        );

    private static LogDamage? Find(LogCheck check, Func<IEnumerable<string>> files)
    {
        try
        {
            return files().Any(file => !check.Read(file)) ? check._torn : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null; // RocksDB will meet the same problem, and reports it
        }
    }

    // Returns false if there is damage, as the methods below do; it is then at the end of the whole records.
    private bool Read(string path)
    {
        if (NumberOf(path) >= NumberOf(_file) + ShardLog.FilesAhead)
        {
            _next = null;
            _torn = null; // a new process has begun here, with numbers of its own
        }

        _endBefore = new LogDamage(_file, _end);
        _file = path;
        _end = 0;
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        var length = RandomAccess.GetLength(file);
        for (var at = 0L; at < length; at += BlockBytes)
        {
            var block = _block.AsSpan(0, (int)Math.Min(BlockBytes, length - at));
            if (!ReadBlock(block[..RandomAccess.Read(file, block, at)], at, isLast: length - at <= BlockBytes))
            {
                return false;
            }
        }

        if (_isInRecord)
        {
            Tear();
        }

        _bytesBefore += length;
        return true;
    }

    private bool ReadBlock(ReadOnlySpan<byte> block, long at, bool isLast)
    {
        while (block.Length >= HeaderBytes)
        {
            if (!TryRead(block, out var kind, out var payload))
            {
                var isDamage = (_torn is null || !_isNumbered) && !IsTorn(block, at, isLast);
                Tear();
                var next = isDamage ? 0 : FindNext(block, at);
                if (next == 0)
                {
                    return !isDamage;
                }

                at += next;
                block = block[next..];
                continue;
            }

            if (!Take(kind, payload, at))
            {
                return false;
            }

            at += HeaderBytes + payload.Length;
            block = block[(HeaderBytes + payload.Length)..];
        }

        if (isLast && block.ContainsAnyExcept((byte)0))
        {
            Tear();
        }

        return true;
    }

    private void Tear()
    {
        if (_torn is null)
        {
            _torn = new LogDamage(_file, _end);
            _tornAt = _bytesBefore + _end;
        }

        _isInRecord = false;
    }

    private bool Take(Kind kind, ReadOnlySpan<byte> payload, long at)
    {
        if (kind is Kind.Full or Kind.First)
        {
            if (_isInRecord)
            {
                Tear();
            }

            _isInRecord = true;
            _startRead = 0;
        }
        else if (!_isInRecord)
        {
            Tear(); // the rest of a torn record
            return true;
        }

        if (_torn is not null && !_isNumbered)
        {
            return false;
        }

        var start = payload[..Math.Min(payload.Length, _start.Length - _startRead)];
        start.CopyTo(_start.AsSpan(_startRead));
        _startRead += start.Length;
        var number = BinaryPrimitives.ReadUInt64LittleEndian(_start);
        if (at == 0 && !_allowsGaps && _torn is null && number > _next)
        {
            _torn = _endBefore;
            _tornAt = _bytesBefore; // the file before was cut short
        }

        if (_next is null && _startRead >= sizeof(ulong))
        {
            _next = _torn is null ? number : number - 1; // all changes before this one are missing, and number - 1 is the last of them
        }

        if (
            _torn is not null
            && _startRead == _start.Length
            && _start[NumbersBytes] == LogData
            && _start[NumbersBytes + 1] == sizeof(ulong)
        )
        {
            var synced = BinaryPrimitives.ReadUInt64LittleEndian(_start.AsSpan(NumbersBytes + 2));
            if (synced < number && synced >= _next)
            {
                return false;
            }
        }

        if (kind is Kind.Full or Kind.Last)
        {
            _isInRecord = false;
            if (_torn is null || number == _next)
            {
                // The torn records may be followed by another log that goes on with the next number. Then nothing is missing between the
                // two.
                _torn = null;
                _end = at + HeaderBytes + payload.Length;
                _next = number + BinaryPrimitives.ReadUInt32LittleEndian(_start.AsSpan(sizeof(ulong)));
            }
        }

        return true;
    }

    /// <summary>
    /// True if a crash can have left a record like this: cut off by the end of the file, or with a sector that was not written.
    /// </summary>
    private static bool IsTorn(ReadOnlySpan<byte> rest, long at, bool isLast)
    {
        var end = HeaderBytes + BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
        if (HasOnlyAWrongLength(rest))
        {
            return false;
        }

        if (isLast && end > rest.Length)
        {
            return true;
        }

        var sector = SectorBytes - (int)(at % SectorBytes);
        for (var i = 0; i < Math.Min(end, rest.Length); i += sector, sector = SectorBytes)
        {
            if (!rest.Slice(i, Math.Min(sector, rest.Length - i)).ContainsAnyExcept((byte)0))
            {
                return true;
            }
        }

        return false;
    }

    // True if the last record is whole at another length than its header says. It ends with the file, or among the zeros that follow it.
    private static bool HasOnlyAWrongLength(ReadOnlySpan<byte> rest)
    {
        var written = rest.TrimEnd((byte)0).Length;
        for (var end = Math.Max(written, HeaderBytes); written > 0 && end <= Math.Min(rest.Length, written + SectorBytes); end++)
        {
            if (ChecksumOf(rest[6..end]) == ChecksumIn(rest))
            {
                return true;
            }
        }

        return written > 0 && ChecksumOf(rest[6..]) == ChecksumIn(rest);
    }

    /// <summary>Returns the distance to the next record behind one of unknown length; 0 if the block has none.</summary>
    private int FindNext(ReadOnlySpan<byte> rest, long at)
    {
        // If no number is expected yet, expect that of the torn record itself, if it is still there.
        if (
            _next is null
            && at == 0
            && rest.Length >= HeaderBytes + sizeof(ulong)
            && BinaryPrimitives.ReadUInt64LittleEndian(rest[HeaderBytes..]) is > 0 and var own
        )
        {
            _next = own;
        }

        var changesMax = (ulong)(_bytesBefore + at - _tornAt);
        for (var i = 1; rest.Length - i >= HeaderBytes; i++)
        {
            if (
                (Kind)rest[i + 6] is Kind.Full or Kind.First
                && TryRead(rest[i..], out _, out var payload)
                && (!_isNumbered || CanFollow(payload, changesMax + (ulong)i))
            )
            {
                return i;
            }
        }

        return 0;
    }

    private bool CanFollow(ReadOnlySpan<byte> payload, ulong changesMax) =>
        payload.Length >= sizeof(ulong)
        && (_next is not { } lost || BinaryPrimitives.ReadUInt64LittleEndian(payload) - lost - 1 < changesMax);

    private static bool TryRead(ReadOnlySpan<byte> rest, out Kind kind, out ReadOnlySpan<byte> payload)
    {
        var end = HeaderBytes + BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
        kind = (Kind)rest[6];
        payload = default;
        if (kind == 0 || end > rest.Length || ChecksumOf(rest[6..end]) != ChecksumIn(rest))
        {
            return false;
        }

        payload = rest[HeaderBytes..end];
        return true;
    }

    private static uint ChecksumIn(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32LittleEndian(header);
}

/// <summary>The place of the damage in a log.</summary>
/// <param name="File">The path of the damaged log.</param>
/// <param name="At">The offset at which the damaged record begins.</param>
internal sealed record LogDamage(string File, long At)
{
    /// <summary>Truncates the log before the damage.</summary>
    public void Cut()
    {
        using var file = new FileStream(File, FileMode.Open, FileAccess.Write);
        file.SetLength(At);
        DurableFile.Sync(file);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"Corruption: there is a damaged record in {Path.GetFileName(File)}, at byte {At}");
}
