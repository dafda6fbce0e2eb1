using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Toystore.Core.Bytes;

/// <summary>
/// Writes the formats that <see cref="ByteReader"/> reads, little-endian, into a buffer that grows. Each folder adds its own parts as
/// extension methods.
/// </summary>
internal readonly ref struct ByteWriter(IBufferWriter<byte> to)
{
    public void U8(byte value) => Take(1)[0] = value;

    public void Bool(bool value) => U8(value ? (byte)1 : (byte)0);

    public void U16(int value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(2), checked((ushort)value));

    public void U24(uint value)
    {
        var span = Take(3);
        span[0] = (byte)value;
        span[1] = (byte)(value >> 8);
        span[2] = (byte)(value >> 16);
    }

    public void U32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    public void U64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    public void U128(UInt128 value) => BinaryPrimitives.WriteUInt128LittleEndian(Take(16), value);

    /// <summary>Writes a number in as few bytes as it needs (<see cref="Varint"/>).</summary>
    public void Number(ulong value) => to.Advance(Varint.Write(to.GetSpan(Varint.BytesMax), value));

    /// <summary>Writes the number of items that follow.</summary>
    public void Count(int count) => Number((ulong)count);

    /// <summary>Writes a length byte and ASCII text.</summary>
    public void Ascii(string text)
    {
        U8(checked((byte)text.Length));
        Encoding.ASCII.GetBytes(text, Take(text.Length));
    }

    /// <summary>Writes the bytes alone, without their length.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    /// <summary>Returns room for this many bytes, which the caller fills.</summary>
    public Span<byte> Take(int count)
    {
        var span = to.GetSpan(count)[..count];
        to.Advance(count);
        return span;
    }

    /// <summary>Makes room for this many bytes, so that the buffer grows at most once for them.</summary>
    public Span<byte> Reserve(int count) => to.GetSpan(count);

    /// <summary>Counts the first bytes of <see cref="Reserve"/> as written.</summary>
    public void Advance(int count) => to.Advance(count);
}
