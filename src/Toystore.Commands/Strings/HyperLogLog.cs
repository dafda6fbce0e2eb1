using System.Buffers.Binary;
using System.Numerics;

namespace Toystore.Commands;

/// <summary>
/// An estimate of the number of different items, with a standard error of 0.81%. The hash of an item chooses one of 16,384 registers, which
/// keeps the longest run of zeros that the rest of such a hash has had. Hash and estimator are those of Redis, so the counts are too.
/// </summary>
internal sealed class HyperLogLog
{
    /// <summary>The number of registers.</summary>
    public const int RegisterCount = 1 << IndexBits;

    private const int IndexBits = 14;
    private const int RunBits = 64 - IndexBits;

    /// <summary>The registers: 0 for one that no item has chosen, otherwise the length of the run plus 1. At most 63.</summary>
    public byte[] Registers { get; } = new byte[RegisterCount];

    /// <summary>Adds an item. Returns true if that has changed a register.</summary>
    public bool Add(ReadOnlySpan<byte> item)
    {
        var hash = HashOf(item);
        var run = Math.Min(RunBits, BitOperations.TrailingZeroCount(hash >> IndexBits));
        ref var register = ref Registers[hash % RegisterCount];
        var isLonger = run >= register;
        if (isLonger)
        {
            register = (byte)(run + 1);
        }

        return isLonger;
    }

    /// <summary>Returns the estimate, by the improved estimator of Otmar Ertl (arXiv:1702.01284), which needs no table of biases.</summary>
    public long Estimate()
    {
        Span<int> histogram = stackalloc int[64];
        foreach (var register in Registers)
        {
            histogram[register]++;
        }

        var sum = RegisterCount * Tau(1 - ((double)histogram[RunBits + 1] / RegisterCount));
        for (var value = RunBits; value > 0; value--)
        {
            sum = (sum + histogram[value]) / 2;
        }

        sum += RegisterCount * Sigma((double)histogram[0] / RegisterCount);
        return (long)Math.Round(0.5 / Math.Log(2) * RegisterCount * RegisterCount / sum, MidpointRounding.AwayFromZero);
    }

    // The correction for empty registers: x + the sum of x^(2^k) * 2^(k-1) for k from 1 on.
    private static double Sigma(double x)
    {
        var sum = x == 1 ? double.PositiveInfinity : x;
        var before = double.NaN;
        for (var weight = 1.0; sum != before; weight *= 2)
        {
            x *= x;
            before = sum;
            sum += x * weight;
        }

        return sum;
    }

    // The correction for full registers: a third of (1 - x - the sum of (1 - x^(2^-k))^2 * 2^-k for k from 1 on).
    private static double Tau(double x)
    {
        var sum = 1 - x;
        var before = double.NaN;
        for (var weight = 0.5; sum != before; weight /= 2)
        {
            x = Math.Sqrt(x);
            before = sum;
            sum -= (1 - x) * (1 - x) * weight;
        }

        return sum / 3;
    }

    // MurmurHash64A by Austin Appleby, with the seed that Redis gives it.
    private static ulong HashOf(ReadOnlySpan<byte> item)
    {
        const ulong Factor = 0xc6a4a7935bd1e995;
        var hash = 0xadc83b19 ^ ((ulong)item.Length * Factor);
        for (; item.Length >= sizeof(ulong); item = item[sizeof(ulong)..])
        {
            hash = (hash ^ (Mixed(BinaryPrimitives.ReadUInt64LittleEndian(item) * Factor) * Factor)) * Factor;
        }

        if (!item.IsEmpty)
        {
            Span<byte> last = stackalloc byte[sizeof(ulong)];
            item.CopyTo(last);
            hash = (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(last)) * Factor;
        }

        return Mixed(Mixed(hash) * Factor);

        static ulong Mixed(ulong bits) => bits ^ (bits >> 47);
    }
}
