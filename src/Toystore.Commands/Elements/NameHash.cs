using System.IO.Hashing;

namespace Toystore.Commands;

/// <summary>The hash of names for tables in memory. Each process has its own seed, so no client can provoke collisions.</summary>
internal static class NameHash
{
    private static readonly long Seed = ((long)HashCode.Combine(3) << 32) | (uint)HashCode.Combine(4); // HashCode has a random seed

    /// <summary>Returns the hash of a name.</summary>
    public static int Of(ReadOnlySpan<byte> name) => (int)XxHash3.HashToUInt64(name, Seed);
}
