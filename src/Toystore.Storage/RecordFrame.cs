using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.CompilerServices;

namespace Toystore.Storage;

/// <summary>
/// The frame around every stored record. RocksDB has checksums of its own, for blocks. This one also detects a record that lies under
/// another key, and a store that returned the wrong bytes.
/// <code>
/// u8 kind and version | u8 flags | u64 checksum, little endian | payload
/// checksum = XXH3-64(payload, seed = XXH3-64(key, seed = XXH3-64(area | target, of hints | slot, seed = kind and version | flags &lt;&lt;
/// 8)))
/// </code>
/// </summary>
internal static class RecordFrame
{
    /// <summary>The number of bytes before the payload.</summary>
    public const int HeaderLength = 10;

    /// <summary>Writes the header in front of a payload that is already in place.</summary>
    public static void Seal(in StoreKey key, byte kind, byte flags, Span<byte> record)
    {
        record[0] = kind;
        record[1] = flags;
        BinaryPrimitives.WriteUInt64LittleEndian(record[2..], Checksum(key.Place, key.Key.Span, kind, flags, record[HeaderLength..]));
    }

    /// <summary>
    /// Reads the payload and flags of a record. Returns false if it is of another kind, or if the checksum is wrong for this key.
    /// </summary>
    public static bool TryOpen(in StoreKey key, byte kind, ReadOnlyMemory<byte> record, out byte flags, out ReadOnlyMemory<byte> payload)
    {
        var opens = TryOpen(key.Place, key.Key.Span, kind, record.Span, out flags);
        payload = opens ? record[HeaderLength..] : default;
        return opens;
    }

    /// <summary>
    /// Reads the flags of a record without slicing it: the payload begins after <see cref="HeaderLength"/> bytes. Returns false if the
    /// record is of another kind, or if the checksum is wrong for this key.
    /// </summary>
    public static bool TryOpen(in StorePlace place, ReadOnlySpan<byte> key, byte kind, ReadOnlySpan<byte> record, out byte flags)
    {
        var opens =
            record.Length >= HeaderLength
            && record[0] == kind
            && BinaryPrimitives.ReadUInt64LittleEndian(record[2..]) == Checksum(place, key, kind, record[1], record[HeaderLength..]);
        flags = opens ? record[1] : (byte)0;
        return opens;
    }

    private static ulong Checksum(in StorePlace place, ReadOnlySpan<byte> key, byte kind, byte flags, ReadOnlySpan<byte> payload)
    {
        // The place is hashed in two steps, prefix and key, so that a long key is not copied.
        var prefix = default(InlineArray16<byte>); // a method with stackalloc is never inlined, and copies its arguments
        var length = StoreKeyBytes.WritePrefix(place, place.Slot.Index, prefix);
        var named = XxHash3.HashToUInt64(key, (long)XxHash3.HashToUInt64(prefix[..length], kind | (flags << 8)));
        return XxHash3.HashToUInt64(payload, (long)named);
    }
}
