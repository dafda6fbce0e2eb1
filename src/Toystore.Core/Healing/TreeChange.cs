using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The effect of one write on the tree of its slot: the record of a key had the versions <paramref name="Before"/>, and now has
/// <paramref name="After"/>.
/// </summary>
internal readonly record struct TreeChange(Slot Slot, KeyHash Key, VersionsHash Before, VersionsHash After)
{
    /// <summary>
    /// The moment until which the key's last write showed a value before the change; <see cref="ShownKeys.Never"/> if it did not expire,
    /// <c>default</c> if it showed none.
    /// </summary>
    public UnixTime Showed { get; init; }

    /// <summary>The moment until which the key's last write shows a value after the change, in the form of <see cref="Showed"/>.</summary>
    public UnixTime Shows { get; init; }

    /// <summary>
    /// 1 if the key now has several versions and had not before, -1 for the reverse, otherwise 0. A key with several versions may show a
    /// value or not, depending on the conflict policy.
    /// </summary>
    public int Unclear { get; init; }

    /// <summary>1 if the record now has only tombstones and had not before, -1 for the reverse, otherwise 0.</summary>
    internal int Tombstones { get; init; }

    /// <summary>The database of the key.</summary>
    public int Database { get; init; }

    /// <summary>Returns the change made by a write that replaces one container by another.</summary>
    public static TreeChange Of(Slot slot, KeyHash key, Container before, Container after) =>
        new(slot, key, VersionsHash.Of(key, before), VersionsHash.Of(key, after))
        {
            Showed = UntilOf(before),
            Shows = UntilOf(after),
            Unclear = (after.Siblings.Length > 1 ? 1 : 0) - (before.Siblings.Length > 1 ? 1 : 0),
            Tombstones = (after.IsTombstone ? 1 : 0) - (before.IsTombstone ? 1 : 0),
        };

    /// <summary>The value to XOR into the leaf and the root.</summary>
    public ulong Delta => Before.Value ^ After.Value;

    /// <summary>1 if the write adds a key, -1 if it removes one, otherwise 0.</summary>
    public int Keys => (After.IsNothing ? 0 : 1) - (Before.IsNothing ? 0 : 1);

    internal static int TombstonesOf(in PlainContainer container) => container is { HasVersion: true, Kind: ValueKind.Tombstone } ? 1 : 0;

    private static UnixTime UntilOf(Container container) => container.LastWrite is { } last ? UntilOf(last.Kind, last.ExpiresAt) : default;

    internal static UnixTime UntilOf(in PlainContainer container) =>
        container.HasVersion ? UntilOf(container.Kind, container.ExpiresAt) : default;

    internal static UnixTime UntilOf(ValueKind kind, UnixTime? expiry) =>
        kind is ValueKind.Tombstone or ValueKind.Element ? default : expiry ?? ShownKeys.Never;
}
