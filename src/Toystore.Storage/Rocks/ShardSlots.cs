using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>The slots of one shard among several.</summary>
internal readonly record struct ShardSlots(int Index, int Shards)
{
    /// <summary>True if a slot belongs to the shard.</summary>
    public bool Has(Slot slot) => Shards == 1 || slot.Index % Shards == Index;
}
