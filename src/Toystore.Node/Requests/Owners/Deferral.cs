using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Requests;

/// <summary>The slots that this node leaves to other owners after a start or a slow disk. Immutable.</summary>
/// <remarks>
/// Slots come back from the highest down. A batch for many slots goes to the leader of its lowest slot, so it comes to this node only when
/// all of its slots are back.
/// </remarks>
/// <param name="Successors">The members that are fit to lead in this node's place. Never empty.</param>
/// <param name="SlotsLeft">The number of slots, from slot 0 on, that are not back yet.</param>
internal sealed record Deferral(NodeId[] Successors, int SlotsLeft)
{
    /// <summary>True if a slot is not back yet.</summary>
    public bool Covers(Slot slot) => slot.Index < SlotsLeft;
}
