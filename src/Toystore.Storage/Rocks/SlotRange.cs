using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>The slots of <see cref="StoreArea.Data"/> from one to another; none if the last is before the first.</summary>
internal readonly record struct SlotRange(int First, int Last)
{
    /// <summary>All slots.</summary>
    public static SlotRange All => new(0, Slot.Count - 1);

    /// <summary>Returns the slots between two places; none if these are in another area.</summary>
    public static SlotRange Of(StorePlace first, StorePlace last) =>
        first.Area == StoreArea.Data ? new SlotRange(first.Slot.Index, last.Slot.Index) : new SlotRange(0, -1);
}
