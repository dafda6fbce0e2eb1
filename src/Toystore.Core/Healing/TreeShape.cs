namespace Toystore.Core.Healing;

/// <summary>
/// Chooses the number of leaves of a slot's tree: a power of two, at least 16, so that a leaf has 6 to 12 keys. That takes at most
/// 1.4 bytes of leaves per key. A tree with fewer than a quarter of those keys may shrink. Up to 192 keys a slot (three million on a node
/// that owns all slots) the number never changes.
/// </summary>
internal static class TreeShape
{
    /// <summary>The smallest depth: 2^4 leaves.</summary>
    public const int DepthMin = 4;

    /// <summary>The greatest depth: 2^12 leaves, 32 KiB. Beyond that, more keys mean more keys per leaf.</summary>
    public const int DepthMax = 12;

    private const int KeysPerLeafMax = 12;

    /// <summary>Returns the depth for this many keys.</summary>
    public static int DepthFor(int keys)
    {
        var depth = DepthMin;
        while (depth < DepthMax && keys > KeysPerLeafMax << depth)
        {
            depth++;
        }

        return depth;
    }

    /// <summary>
    /// True if a tree of this depth is too small or too large for this many keys. The two limits are far apart, so that a key that comes
    /// and goes does not cost a scan each time.
    /// </summary>
    public static bool IsOutgrown(int depth, int keys) =>
        (depth < DepthMax && keys > KeysPerLeafMax << depth) || (depth > DepthMin && keys < KeysPerLeafMax << depth >> 3);
}
