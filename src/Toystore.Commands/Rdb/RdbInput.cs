using System.Buffers.Binary;

namespace Toystore.Commands.Rdb;

/// <summary>
/// Reads the lengths, numbers and strings of an RDB file, and adds up its checksum. A length is believed only if the rest of the file can
/// hold that much. Every member throws <see cref="InvalidDataException"/>, with the offset, if the file is damaged.
/// <code>
/// 00nnnnnn                a length of 6 bits     0xC0, 0xC1, 0xC2   a string that is an integer of 1, 2 or 4 bytes
/// 01nnnnnn nnnnnnnn       of 14 bits             0xC3               a string in LZF: two lengths, and the packed bytes
/// 0x80, 0x81              of 4 or 8 bytes that follow, the highest first
/// </code>
/// </summary>
internal sealed class RdbInput(Stream file, int pieceBytesMax)
{
    private const byte Integer8 = 0xC0;
    private const byte Packed = 0xC3;

    private readonly long _length = file.Length;
    private readonly byte[] _number = new byte[sizeof(ulong)];

    /// <summary>The number of bytes that were read.</summary>
    public long Offset { get; private set; }

    /// <summary>The number of bytes that are left.</summary>
    public long Left => _length - Offset;

    /// <summary>The checksum of the bytes that were read.</summary>
    public ulong Checksum { get; private set; }

    /// <summary>Returns the refusal of a file.</summary>
    public static InvalidDataException Damage(long offset, string problem) => new($"at byte {offset}: {problem}");

    /// <summary>Reads a byte.</summary>
    public byte Byte() => Number(1)[0];

    /// <summary>Reads the beginning of a record.</summary>
    public RdbCode Code(bool isValkey)
    {
        var code = (RdbCode)Byte();
        return isValkey && code is > RdbCode.StreamWithActiveTimes and < RdbCode.SlotSizes ? code + 256 : code;
    }

    /// <summary>Reads a signed number of 1 to 8 bytes, the lowest first.</summary>
    public long Integer(int bytes) => Packs.Signed(Number(bytes));

    /// <summary>Reads so many bytes.</summary>
    public byte[] Bytes(int count)
    {
        Need(Offset, (ulong)count);
        var bytes = new byte[count];
        Fill(bytes);
        return bytes;
    }

    /// <summary>Reads a length, or another number in that form.</summary>
    public ulong Length() => Length(Byte());

    /// <summary>Reads the number of things that follow, each of a byte at least.</summary>
    public long Count()
    {
        var start = Offset;
        var count = Length();
        Need(start, count);
        return (long)count;
    }

    /// <summary>Reads a string of up to <c>pieceBytesMax</c>.</summary>
    public byte[] String()
    {
        var start = Offset;
        return StringOfAtMost(pieceBytesMax)
            ?? throw Damage(
                start,
                $"A name or an element has more than {pieceBytesMax >> 20} MiB, the most that this process has memory for. Delete its key in Redis, and save again."
            );
    }

    /// <summary>Skips a string.</summary>
    public void SkipString() => StringOfAtMost(0);

    /// <summary>Reads a string. Skips one that is longer than <paramref name="bytesMax"/>, and returns null.</summary>
    public byte[]? StringOfAtMost(int bytesMax)
    {
        var start = Offset;
        var first = Byte();
        if (first is >= Integer8 and < Packed)
        {
            return Packs.Digits(Integer(1 << (first - Integer8)));
        }

        var stored = first == Packed ? Length() : Length(first);
        var length = first == Packed ? Length() : stored;
        Need(start, stored);
        if (length > stored * Lzf.RatioMax)
        {
            throw Damage(start, "The length of a compressed string is damaged.");
        }

        if (Math.Max(length, stored) > (ulong)bytesMax)
        {
            Skip((long)stored);
            return null;
        }

        var bytes = Bytes((int)stored);
        if (first != Packed)
        {
            return bytes;
        }

        var plain = new byte[length];
        return Lzf.TryUnpack(bytes, plain) ? plain : throw Damage(start, "A compressed string is damaged.");
    }

    private ulong Length(byte first) =>
        first switch
        {
            < 0x40 => first,
            < 0x80 => (ulong)(((first & 0x3F) << 8) | Byte()),
            0x80 => BinaryPrimitives.ReadUInt32BigEndian(Number(sizeof(uint))),
            0x81 => BinaryPrimitives.ReadUInt64BigEndian(Number(sizeof(ulong))),
            _ => throw Damage(Offset - 1, "A length is damaged."),
        };

    private ReadOnlySpan<byte> Number(int bytes)
    {
        Need(Offset, (ulong)bytes);
        Fill(_number.AsSpan(0, bytes));
        return _number.AsSpan(0, bytes);
    }

    private void Skip(long count)
    {
        var buffer = new byte[Math.Min(count, 1 << 16)];
        for (var end = Offset + count; Offset < end; )
        {
            Fill(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - Offset)));
        }
    }

    private void Need(long start, ulong bytes)
    {
        if (bytes > (ulong)Left)
        {
            throw Damage(start, $"The file ends at byte {_length}, before the end of what begins here: it is cut short, or damaged.");
        }
    }

    private void Fill(Span<byte> bytes)
    {
        if (file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) < bytes.Length)
        {
            throw Damage(Offset, "The file is cut short.");
        }

        Offset += bytes.Length;
        Checksum = Crc64.Add(Checksum, bytes);
    }
}
