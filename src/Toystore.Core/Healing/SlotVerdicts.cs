using Toystore.Core.Placement;

namespace Toystore.Core.Healing;

/// <summary>
/// The verdict on each slot: <see cref="SlotVerdict.Unfinished"/> until another is set. Stored as a set of slots for each verdict, since
/// most slots share one.
/// </summary>
internal sealed class SlotVerdicts
{
    private readonly SlotSet[] _sets = [SlotSet.All(), new(), new(), new(), new()]; // by verdict

    /// <summary>Returns the verdict on a slot.</summary>
    public SlotVerdict Of(Slot slot) => (SlotVerdict)Array.FindIndex(_sets, set => set.Contains(slot));

    /// <summary>Sets the verdict on some slots of a row, in place of any earlier one.</summary>
    public void Set(int row, UInt128 slots, SlotVerdict verdict)
    {
        foreach (var set in _sets)
        {
            set[row] &= ~slots;
        }

        _sets[(int)verdict][row] |= slots;
    }

    /// <summary>Takes over another exchange's verdicts on some slots.</summary>
    public void Adopt(SlotVerdicts other, SlotSet slots)
    {
        for (var verdict = 0; verdict < _sets.Length; verdict++)
        {
            var adopted = other.All((SlotVerdict)verdict);
            adopted.IntersectWith(slots);
            _sets[verdict].ExceptWith(slots);
            _sets[verdict].UnionWith(adopted);
        }
    }

    /// <summary>Returns the slots with this verdict.</summary>
    public SlotSet All(SlotVerdict verdict) => _sets[(int)verdict].Copy();
}
