using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Commands.Streams;

/// <summary>
/// The parts of which a stream's elements are made; docs/redis/streams.md has the whole form. Reading never fails: what is cut short reads
/// as zeros or as a shorter string, and bytes after the last known part are left for later releases.
/// </summary>
internal static class StoredBytes
{
    /// <summary>The length of a number, in bytes.</summary>
    public const int NumberBytes = sizeof(long);

    /// <summary>The first byte in the name of a consumer.</summary>
    public const byte Consumer = (byte)'c';

    /// <summary>The first byte in the name of an entry.</summary>
    public const byte Entry = (byte)'e';

    /// <summary>The name of the stream's own figures.</summary>
    public const byte Figures = (byte)'f';

    /// <summary>The first byte in the name of a group.</summary>
    public const byte Group = (byte)'g';

    /// <summary>The first byte in the name of a pending entry.</summary>
    public const byte Pending = (byte)'p';

    private const int LengthBits = 7;
    private const int LengthGoesOn = 1 << LengthBits;
    private const int LengthBytesMax = 5;

    /// <summary>Returns a number, with its highest byte first.</summary>
    public static byte[] Of(long number)
    {
        var bytes = new byte[NumberBytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    /// <summary>Reads the number at an offset.</summary>
    public static long NumberAt(ReadOnlySpan<byte> bytes, int offset)
    {
        Span<byte> number = stackalloc byte[NumberBytes];
        var rest = bytes[Math.Min(offset, bytes.Length)..];
        rest[..Math.Min(rest.Length, NumberBytes)].CopyTo(number);
        return BinaryPrimitives.ReadInt64BigEndian(number);
    }

    /// <summary>Returns strings in a row, each after its length in LEB128: 7 bits a byte, the lowest first.</summary>
    public static byte[] Counted(params ReadOnlySpan<ReadOnlyMemory<byte>> strings)
    {
        var bytes = new List<byte>();
        Span<byte> length = stackalloc byte[Varint.BytesMax];
        foreach (var text in strings)
        {
            bytes.AddRange(length[..Varint.Write(length, (ulong)text.Length)]);
            bytes.AddRange(text.Span);
        }

        return [.. bytes];
    }

    /// <summary>Reads the string of <see cref="Counted"/> at an offset, and moves the offset past it.</summary>
    public static ReadOnlyMemory<byte> TakeCounted(ReadOnlyMemory<byte> bytes, ref int offset)
    {
        var start = Math.Min(offset, bytes.Length);
        var length = 0L;
        var goesOn = true;
        for (var read = 0; goesOn && read < LengthBytesMax && start < bytes.Length; read++)
        {
            var part = bytes.Span[start++];
            length |= (long)(part % LengthGoesOn) << (read * LengthBits);
            goesOn = part >= LengthGoesOn;
        }

        offset = (int)Math.Min(start + length, bytes.Length);
        return bytes[start..offset];
    }
}
