using Toystore.Core.Bytes;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// A 64-bit hash of a key and the dots of all its versions, tombstones included: equal for two records of a key exactly if they hold the
/// same versions (to 2^-64), whatever their contexts and floors. 0 stands for a record without versions, and for no record at all: these
/// are equal.
/// </summary>
/// <remarks>
/// The hash covers the dots in their order, each as its three words, then their number, through a chain of finalizers. Dots are minted by
/// nodes and name one write of one key, so no client can choose what is hashed here. Fixed forever, since it crosses the wire.
/// </remarks>
internal readonly record struct VersionsHash(ulong Value)
{
    private const ulong Seed = 0x746f7973746f7265; // "toystore"

    /// <summary>True for a key without versions.</summary>
    public bool IsNothing => Value == 0;

    /// <summary>Returns the hash of a container's versions.</summary>
    public static VersionsHash Of(KeyHash key, Container container)
    {
        var siblings = container.Siblings;
        var hash = Begin(key);
        foreach (var sibling in siblings)
        {
            hash = Next(hash, sibling.Dot);
        }

        return End(hash, siblings.Length + container.Packed.Count, container.Packed.Digest);
    }

    /// <summary>Returns the hash of a plain container's version.</summary>
    internal static VersionsHash Of(KeyHash key, in PlainContainer container) =>
        container.HasVersion
            ? End(Next(Begin(key), container.Dot), 1 + container.Packed.Count, container.Packed.Digest)
            : End(Begin(key), container.Packed.Count, container.Packed.Digest);

    /// <summary>
    /// Begins a hash that is computed dot by dot: call <see cref="Next"/> for every dot in order, then <see cref="End"/>.
    /// </summary>
    internal static ulong Begin(KeyHash key) => SplitMix.Mix(Seed ^ key.Value);

    /// <summary>Adds a dot to a hash.</summary>
    internal static ulong Next(ulong hash, Dot dot) => SplitMix.Mix(hash ^ DotHash.Of(dot));

    /// <summary>Ends a hash, given the number of siblings and packed elements, and the digest of the latter.</summary>
    internal static VersionsHash End(ulong hash, int versions, ulong packed)
    {
        if (versions == 0)
        {
            return default;
        }

        hash = SplitMix.Mix(hash ^ (ulong)versions ^ packed);
        return new VersionsHash(hash == 0 ? 1 : hash);
    }

    /// <summary>True if both containers hold the same versions: compares the dots themselves, so it is never wrong by chance.</summary>
    public static bool AreSame(Container left, Container right)
    {
        if (left.Siblings.Length != right.Siblings.Length || !left.Packed.IsSameAs(right.Packed))
        {
            return false;
        }

        for (var i = 0; i < left.Siblings.Length; i++)
        {
            if (left.Siblings[i].Dot != right.Siblings[i].Dot)
            {
                return false;
            }
        }

        return true;
    }
}
