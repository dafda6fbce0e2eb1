using System.Buffers.Binary;

namespace Toystore.Commands.Rdb;

/// <summary>Writes the lengths, numbers and strings of an RDB file, as <see cref="RdbInput"/> reads them. Nothing is compressed.</summary>
internal sealed class RdbOutput(Stream file)
{
    /// <summary>Writes the beginning of a record.</summary>
    public void Code(RdbCode code) => file.WriteByte((byte)((int)code & 0xFF));

    /// <summary>Writes bytes as they are.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes) => file.Write(bytes);

    /// <summary>Writes a number as 8 bytes, the lowest first.</summary>
    public void Integer(long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        file.Write(bytes);
    }

    /// <summary>Writes a length, or any 64 bits in that form.</summary>
    public void Length(long length)
    {
        switch ((ulong)length)
        {
            case < 1 << 6:
                file.WriteByte((byte)length);
                break;
            case < 1 << 14:
                file.Write([(byte)(0x40 | (length >> 8)), (byte)length]);
                break;
            default:
                WideLength(length);
                break;
        }
    }

    /// <summary>Writes a length in 9 bytes, so that any other can take its place later.</summary>
    public void WideLength(long length)
    {
        file.WriteByte(0x81);
        Integer(BinaryPrimitives.ReverseEndianness(length));
    }

    /// <summary>Writes a string.</summary>
    public void String(ReadOnlySpan<byte> text)
    {
        Length(text.Length);
        file.Write(text);
    }
}
