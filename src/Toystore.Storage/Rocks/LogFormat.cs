using System.Globalization;
using Toystore.Core;

namespace Toystore.Storage.Rocks;

/// <summary>The format of RocksDB's logs (db/log_format.h), which <see cref="ShardLog"/> writes and <see cref="LogCheck"/> reads.</summary>
/// <remarks>
/// <code>
/// block of 32 KiB    | header, payload | header, payload | ... |    a record that does not fit is cut into First, Middle.., Last
/// header             checksum of the rest, u32 | length of the payload, u16 | kind, u8
/// payload of a log   number of the first change, u64 | how many changes, u32 | changes
/// mark               before the changes, and not counted: 3 | 8 | number of the last change on disk, u64
/// </code>
/// </remarks>
internal static class LogFormat
{
    /// <summary>The length of a block.</summary>
    public const int BlockBytes = 32 << 10;

    /// <summary>The length of a header.</summary>
    public const int HeaderBytes = 7;

    /// <summary>The length of the two numbers with which a payload begins.</summary>
    public const int NumbersBytes = sizeof(ulong) + sizeof(uint);

    /// <summary>The first byte of a mark (db/dbformat.h, kTypeLogData).</summary>
    public const byte LogData = 3;

    /// <summary>The length of the numbers and the mark together.</summary>
    public const int StartBytes = NumbersBytes + 2 + sizeof(ulong);

    /// <summary>The part of a record that follows a header.</summary>
    public enum Kind : byte
    {
        Full = 1,
        First = 2,
        Middle = 3,
        Last = 4,
    }

    /// <summary>Returns the checksum of a kind and its payload: rotated and shifted, because payloads may contain checksums.</summary>
    public static uint ChecksumOf(ReadOnlySpan<byte> bytes) => uint.RotateRight(Crc32C.Of(bytes), 15) + 0xA282EAD8;

    /// <summary>Returns the number in the name of a log or a sorted file; 0 for other files.</summary>
    public static ulong NumberOf(string path) =>
        ulong.TryParse(Path.GetFileNameWithoutExtension(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
}
