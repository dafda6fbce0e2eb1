using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Backup;

/// <summary>Says of which slots this node has all data, before and after their records are read.</summary>
internal sealed class SlotKnowledge(IStore store, Replica replica, SlotFloors floors)
{
    /// <summary>True once the floors have been read from the disk.</summary>
    public bool IsLoaded => floors.IsLoaded;

    /// <summary>
    /// Returns the slots that this node knows among some. Only a floor from before the records proves that a missing older write was
    /// deleted or replaced.
    /// </summary>
    public List<KnownSlot> Before(ClusterSnapshot cluster, IEnumerable<Slot> slots) =>
        [
            .. slots
                .Where(slot => cluster.Whole.PositionToRead(slot) >= 0 && HasAllDataOf(slot))
                .Select(slot => new KnownSlot(slot, floors[slot], store.Trees.TryReadRoot(slot, out var root) ? root : null)),
        ];

    /// <summary>
    /// Returns the slots that it still knows. One with a damaged record loses its root: the Merkle tree counts that record as absent, so
    /// the root could match a backup from before the record was written.
    /// </summary>
    public List<KnownSlot> After(List<KnownSlot> before)
    {
        var sound = replica.Known?.KnownOf(new SlotSet(before.Select(static known => known.Slot)));
        return
        [
            .. before
                .Where(known => HasAllDataOf(known.Slot))
                .Select(known => sound?.Contains(known.Slot) == false ? known with { Root = null } : known),
        ];
    }

    private bool HasAllDataOf(Slot slot) => (replica.Known?.Knows(slot) ?? true) && !floors.IsLost(slot);
}
