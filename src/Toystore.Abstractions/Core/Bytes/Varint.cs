using System.Numerics;

namespace Toystore.Core.Bytes;

/// <summary>
/// The encoding of numbers in as few bytes as they need (LEB128): seven bits a byte, the lowest first; all but the last byte have their
/// highest bit set. 1 to 10 bytes.
/// </summary>
internal static class Varint
{
    /// <summary>The longest encoding, in bytes.</summary>
    public const int BytesMax = 10;

    /// <summary>Returns the number of bytes that <see cref="Write"/> writes.</summary>
    public static int Size(ulong value) => ((BitOperations.Log2(value | 1) * 9) + 73) / 64;

    /// <summary>Writes a number, and returns its length in bytes.</summary>
    public static int Write(Span<byte> to, ulong value)
    {
        var at = 0;
        for (; value >= 0x80; value >>= 7)
        {
            to[at++] = (byte)(value | 0x80);
        }

        to[at++] = (byte)value;
        return at;
    }

    /// <summary>
    /// Reads a number and moves <paramref name="at"/> behind it. False if the encoding is cut short, too large, or longer than necessary:
    /// each number has one encoding.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> from, ref int at, out ulong value)
    {
        value = 0;
        for (var shift = 0; shift < 7 * BytesMax && at < from.Length; shift += 7)
        {
            var part = from[at++];
            value |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
            {
                return (part != 0 || shift == 0) && (part <= 1 || shift < 63);
            }
        }

        return false;
    }
}
