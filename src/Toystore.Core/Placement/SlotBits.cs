using System.Runtime.CompilerServices;

namespace Toystore.Core.Placement;

/// <summary>A set of slots that lives on the stack, where a <c>SlotSet</c> would allocate 2 KiB. The default is empty.</summary>
[InlineArray(Slot.Count / WordLength)]
internal struct SlotBits
{
    private const int WordLength = 64;

    private ulong _first;

    /// <summary>True if a slot is in the set.</summary>
    public readonly bool Contains(Slot slot) => (this[slot.Index / WordLength] & (1UL << slot.Index)) != 0;

    /// <summary>Adds a slot. Returns false if the set has it already.</summary>
    public bool Add(Slot slot)
    {
        var isNew = !Contains(slot);
        this[slot.Index / WordLength] |= 1UL << slot.Index;
        return isNew;
    }
}
