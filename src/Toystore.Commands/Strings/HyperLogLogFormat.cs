using System.Buffers.Binary;

namespace Toystore.Commands;

/// <summary>
/// A <see cref="HyperLogLog"/> as the string that Redis makes of it, so that one can be copied between the two with <c>GET</c> and
/// <c>SET</c>. The header is <c>HYLL</c>, a byte that is 0 for dense and 1 for sparse, three unused bytes, and a cached count of 64 bits,
/// little-endian, which is stale if it is negative. Dense registers have 6 bits each, lowest bit first. Sparse ones are runs:
/// <code>
/// 00nnnnnn            n + 1 empty registers
/// 01nnnnnn nnnnnnnn   n + 1 empty registers
/// 1vvvvvnn            n + 1 registers of the value v + 1
/// </code>
/// </summary>
internal static class HyperLogLogFormat
{
    private const int HeaderBytes = 16;
    private const int EncodingAt = 4;
    private const int CountAt = 8;
    private const int DenseBytes = HeaderBytes + (HyperLogLog.RegisterCount / 4 * 3);
    private const int SparseBytesMax = 3000; // the default of Redis's hll-sparse-max-bytes
    private const int SparseValueMax = 32;

    /// <summary>True if a string has the header of the format, and the length that it calls for.</summary>
    public static bool IsValid(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes && bytes.StartsWith("HYLL"u8) && (IsDense(bytes) ? bytes.Length == DenseBytes : bytes[EncodingAt] == 1);

    /// <summary>True if a valid string has the dense encoding.</summary>
    public static bool IsDense(ReadOnlySpan<byte> bytes) => bytes[EncodingAt] == 0;

    /// <summary>Returns the count that Redis has left in a valid string; null if it is stale.</summary>
    public static long? CachedCount(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.ReadInt64LittleEndian(bytes[CountAt..]) is >= 0 and var count ? count : null;

    /// <summary>Raises the registers to those of a valid string, which makes the union of both.</summary>
    /// <exception cref="CommandException">The runs of a sparse string do not add up to the number of registers.</exception>
    public static void MergeInto(Span<byte> registers, ReadOnlySpan<byte> bytes)
    {
        if (IsDense(bytes))
        {
            MergeDense(registers, bytes[HeaderBytes..]);
        }
        else if (!TryMergeSparse(registers, bytes[HeaderBytes..]))
        {
            throw new CommandException("INVALIDOBJ Corrupted HLL object detected");
        }
    }

    /// <summary>Returns the string of some registers, with a stale count: a sparse one if that is allowed and they fit into it.</summary>
    public static byte[] Write(ReadOnlySpan<byte> registers, bool maybeSparse)
    {
        var sparse = maybeSparse ? Sparse(registers) : null;
        var bytes = sparse ?? Dense(registers);
        "HYLL"u8.CopyTo(bytes);
        bytes[EncodingAt] = (byte)(sparse is null ? 0 : 1);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(CountAt), long.MinValue);
        return bytes;
    }

    // Three bytes hold four registers.
    private static void MergeDense(Span<byte> registers, ReadOnlySpan<byte> packed)
    {
        var index = 0;
        for (var at = 0; at < packed.Length; at += 3)
        {
            var bits = packed[at] | (packed[at + 1] << 8) | (packed[at + 2] << 16);
            for (var end = index + 4; index < end; index++, bits >>= 6)
            {
                registers[index] = Math.Max(registers[index], (byte)(bits & 63));
            }
        }
    }

    private static byte[] Dense(ReadOnlySpan<byte> registers)
    {
        var bytes = new byte[DenseBytes];
        var index = 0;
        for (var at = HeaderBytes; at < bytes.Length; at += 3, index += 4)
        {
            var bits = registers[index] | (registers[index + 1] << 6) | (registers[index + 2] << 12) | (registers[index + 3] << 18);
            bytes[at] = (byte)bits;
            bytes[at + 1] = (byte)(bits >> 8);
            bytes[at + 2] = (byte)(bits >> 16);
        }

        return bytes;
    }

    private static bool TryMergeSparse(Span<byte> registers, ReadOnlySpan<byte> runs)
    {
        while (!runs.IsEmpty)
        {
            var (value, length, used) = runs switch
            {
                [< 0x40 and var code, ..] => (0, code + 1, 1),
                [< 0x80 and var high, var low, ..] => (0, ((high & 0x3f) << 8) + low + 1, 2),
                [>= 0x80 and var code, ..] => (((code >> 2) & 31) + 1, (code & 3) + 1, 1),
                _ => (0, int.MaxValue, 0),
            };
            if (length > registers.Length)
            {
                return false;
            }

            for (var index = 0; value > 0 && index < length; index++)
            {
                registers[index] = Math.Max(registers[index], (byte)value);
            }

            registers = registers[length..];
            runs = runs[used..];
        }

        return registers.IsEmpty;
    }

    // Returns null if a value or the string is too large. The header is left empty.
    private static byte[]? Sparse(ReadOnlySpan<byte> registers)
    {
        Span<byte> bytes = stackalloc byte[SparseBytesMax + 2];
        var used = HeaderBytes;
        while (!registers.IsEmpty && registers[0] <= SparseValueMax && used <= SparseBytesMax)
        {
            var value = registers[0];
            var length = registers.IndexOfAnyExcept(value) is >= 0 and var other ? other : registers.Length;
            if (value > 0)
            {
                length = Math.Min(length, 4);
                bytes[used++] = (byte)(0x80 | ((value - 1) << 2) | (length - 1));
            }
            else if (length > 64)
            {
                bytes[used++] = (byte)(0x40 | ((length - 1) >> 8));
                bytes[used++] = (byte)(length - 1);
            }
            else
            {
                bytes[used++] = (byte)(length - 1);
            }

            registers = registers[length..];
        }

        return registers.IsEmpty && used <= SparseBytesMax ? bytes[..used].ToArray() : null;
    }
}
