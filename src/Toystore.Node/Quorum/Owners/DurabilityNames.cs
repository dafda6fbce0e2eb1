using Toystore.Storage;

namespace Toystore.Node.Quorum;

/// <summary>Converts the durability of the public interface to that of the store.</summary>
internal static class DurabilityNames
{
    public static Durability ToStore(this WriteDurability durability) =>
        durability switch
        {
            WriteDurability.Fsync => Durability.Fsync,
            WriteDurability.Os => Durability.Os,
            _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "unknown durability"),
        };
}
