using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Lets an idle cluster skip anti-entropy, by detecting that nothing has changed in the slots that this node shares with another owner. If
/// nothing has changed, and the floors have passed everything in these slots, then both owners have all of it and nothing waits to be
/// purged: another comparison would find the same. If something has changed at the other owner, that owner starts the next anti-entropy
/// run.
/// </summary>
internal sealed class Stillness(IStore store, SlotFloors floors, UntidySlots untidy, KnownSlots known, DotMint mint)
{
    /// <summary>Returns the current state of some slots.</summary>
    public Sighting Look(SlotSet slots) => new(store.Trees.TryReadSum(slots, out var sum) ? sum : null, mint.Reading);

    /// <summary>
    /// True if nothing has changed in the slots since an earlier <see cref="Look"/>, and nothing in them waits to be refilled or purged.
    /// </summary>
    public bool Holds(SlotSet slots, Sighting since) =>
        since.Sum is { } sum
        && !known.LacksAny
        && floors.All.LowestOf(slots) >= since.Moment
        && !untidy.AnyAt(mint.Reading)
        && store.Trees.TryReadSum(slots, out var now)
        && now == sum;
}

/// <summary>The state of some slots at a moment: a checksum of their trees, null if one of the trees was unknown; and the moment.</summary>
internal readonly record struct Sighting(ulong? Sum, HybridTime Moment);
