using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Toystore.Commands.Rdb;

/// <summary>
/// Reads the four forms in which Redis packs the elements of a small collection into one string. Each yields its elements as text, and
/// throws <see cref="InvalidDataException"/> if the string is damaged. An instance reads one string, once.
/// </summary>
internal sealed class Packs
{
    private const byte End = 0xFF;
    private const byte LongLength = 0xFE;
    private const int Uncounted = ushort.MaxValue;

    private readonly long _offset;
    private readonly byte[] _bytes;
    private int _at;

    /// <summary>Takes the next string of a file.</summary>
    public Packs(RdbInput input)
    {
        _offset = input.Offset;
        _bytes = input.String();
    }

    /// <summary>Returns a signed number of 1 to 8 bytes, the lowest first.</summary>
    public static long Signed(ReadOnlySpan<byte> bytes)
    {
        long number = (sbyte)bytes[^1];
        for (var index = bytes.Length - 2; index >= 0; index--)
        {
            number = (number << 8) | bytes[index];
        }

        return number;
    }

    /// <summary>Returns a number as decimal text.</summary>
    public static byte[] Digits(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the refusal of this string.</summary>
    public InvalidDataException Damage() => RdbInput.Damage(_offset, "The packed elements that begin here are damaged.");

    /// <summary>
    /// Reads a listpack: <c>u32 bytes, u16 count, entries, 0xFF</c>. An entry is its encoding, its content, and the length of both for
    /// reading backwards.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Listpack()
    {
        Require(Unsigned(4) == _bytes.Length);
        var count = Unsigned(2);
        var found = 0L;
        for (; Byte() is not End and var first; found++)
        {
            var start = _at - 1;
            yield return first switch
            {
                < 0x80 => Digits(first),
                < 0xC0 => Take(first & 0x3F),
                < 0xE0 => Digits((((first & 0x1F) << 8) | Byte()) << 19 >> 19),
                < 0xF0 => Take(((first & 0x0F) << 8) | Byte()),
                0xF0 => Take(Unsigned(4)),
                <= 0xF3 => Integer(first - 0xF1 + 2),
                0xF4 => Integer(8),
                _ => throw Damage(),
            };

            // Seven bits a byte, the highest first. Redis begins with a zero where the length just fills its bytes.
            var length = _at - start;
            var back = (long)Byte();
            while (back < length)
            {
                back = (back << 7) | (Byte() & 0x7FL);
            }

            Require(back == length);
        }

        Require(_at == _bytes.Length && (count == found || count == Uncounted));
    }

    /// <summary>
    /// Reads a ziplist: <c>u32 bytes, u32 offset of the last entry, u16 count, entries, 0xFF</c>. An entry is the length of the one before,
    /// its encoding, and its content.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Ziplist()
    {
        Require(Unsigned(4) == _bytes.Length);
        Take(4);
        var count = Unsigned(2);
        var found = 0L;
        for (; Byte() is not End and var before; found++)
        {
            Take(before == LongLength ? 4 : 0);
            var first = Byte();
            yield return first switch
            {
                < 0x40 => Take(first),
                < 0x80 => Take(((first & 0x3F) << 8) | Byte()),
                0x80 => Take(BinaryPrimitives.ReadUInt32BigEndian(Take(4).Span)),
                0xC0 => Integer(2),
                0xD0 => Integer(4),
                0xE0 => Integer(8),
                0xF0 => Integer(3),
                0xFE => Integer(1),
                > 0xF0 and < 0xFE => Digits(first - 0xF1),
                _ => throw Damage(),
            };
        }

        Require(_at == _bytes.Length && (count == found || count == Uncounted));
    }

    /// <summary>Reads an intset: <c>u32 bytes of a number, u32 count, numbers</c>.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Intset()
    {
        var width = Unsigned(4);
        var count = Unsigned(4);
        Require(width is 2 or 4 or 8 && width * count == _bytes.Length - _at);
        while (_at < _bytes.Length)
        {
            yield return Integer((int)width);
        }
    }

    /// <summary>Reads a zipmap: <c>u8 count, (length, name, length, u8 unused, value, unused bytes)..., 0xFF</c>.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Zipmap()
    {
        Take(1);
        while (Byte() is not End and var first)
        {
            yield return Take(Length(first));
            var length = Length(Byte());
            var unused = Byte();
            yield return Take(length);
            Take(unused);
        }

        Require(_at == _bytes.Length);

        long Length(byte first) => first == LongLength ? Unsigned(4) : first;
    }

    private byte Byte() => Take(1).Span[0];

    private long Unsigned(int bytes) => Signed(Take(bytes).Span) & ((1L << (8 * bytes)) - 1);

    private ReadOnlyMemory<byte> Integer(int bytes) => Digits(Signed(Take(bytes).Span));

    private ReadOnlyMemory<byte> Take(long count)
    {
        Require(count <= _bytes.Length - _at);
        _at += (int)count;
        return _bytes.AsMemory(_at - (int)count, (int)count);
    }

    private void Require(bool holds)
    {
        if (!holds)
        {
            throw Damage();
        }
    }
}
