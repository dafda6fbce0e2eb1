namespace Toystore.Core;

/// <summary>
/// A random number generator for a node whose requests run on many threads: SplitMix64 (Steele, Lea and Flood 2014) over a counter, seeded
/// from the one <see cref="Random"/> that the node was given. The same seed and the same order of calls give the same numbers.
/// </summary>
internal sealed class NodeRandom(ulong seed)
{
    private ulong _state = seed;

    public NodeRandom(Random seed)
        : this((ulong)seed.NextInt64(long.MinValue, long.MaxValue)) { }

    /// <summary>Returns a random number of 64 bits.</summary>
    public ulong Next()
    {
        var z = Interlocked.Add(ref _state, 0x9e3779b97f4a7c15);
        z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
        z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
        return z ^ (z >> 31);
    }

    /// <summary>Returns a random number from 0 to <paramref name="bound"/> - 1.</summary>
    public int Below(int bound) => (int)(Next() % (ulong)bound);
}
