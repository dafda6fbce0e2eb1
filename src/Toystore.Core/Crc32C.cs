using System.Buffers;
using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Toystore.Core;

/// <summary>The checksum CRC-32C (Castagnoli), computed by the processor's own instruction where it has one.</summary>
internal static class Crc32C
{
    private const int StripeWords = 32;

    // Four tables, one for each byte of a checksum: what that byte has become after a stripe of zeros.
    private static readonly uint[] AfterStripe =
    [
        .. Enumerable.Range(0, 4 * 256).Select(static at => AddZeros((uint)(byte)at << (at / 256 * 8))),
    ];

    /// <summary>Computes the checksum of contiguous bytes.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Add(uint.MaxValue, bytes);

    /// <summary>Computes the checksum of bytes in several segments.</summary>
    public static uint Of(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.IsSingleSegment)
        {
            return Of(bytes.FirstSpan);
        }

        var crc = uint.MaxValue;
        foreach (var segment in bytes)
        {
            crc = Add(crc, segment.Span);
        }

        return ~crc;
    }

    private static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        // The instruction takes three cycles, but another can begin in each. So three stripes are summed side by side, and then joined.
        for (; BitConverter.IsLittleEndian && bytes.Length >= 3 * 8 * StripeWords; bytes = bytes[(3 * 8 * StripeWords)..])
        {
            var words = MemoryMarshal.Cast<byte, ulong>(bytes)[..(3 * StripeWords)];
            var second = 0U;
            var third = 0U;
            for (var at = 0; at < StripeWords; at++)
            {
                crc = BitOperations.Crc32C(crc, words[at]);
                second = BitOperations.Crc32C(second, words[StripeWords + at]);
                third = BitOperations.Crc32C(third, words[(2 * StripeWords) + at]);
            }

            crc = SkipStripe(SkipStripe(crc) ^ second) ^ third;
        }

        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (var b in bytes)
        {
            crc = BitOperations.Crc32C(crc, b);
        }

        return crc;
    }

    private static uint SkipStripe(uint crc) =>
        AfterStripe[(byte)crc]
        ^ AfterStripe[256 + (byte)(crc >> 8)]
        ^ AfterStripe[512 + (byte)(crc >> 16)]
        ^ AfterStripe[768 + (crc >> 24)];

    private static uint AddZeros(uint crc) => Add(crc, stackalloc byte[8 * StripeWords]);
}
