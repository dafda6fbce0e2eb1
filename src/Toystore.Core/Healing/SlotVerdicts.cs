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
            _sets[verdict].ExceptWith(slots);
            _sets[verdict].UnionWith(other.Among(slots, (SlotVerdict)verdict));
        }
    }

    /// <summary>Returns those of some slots that have one of these verdicts.</summary>
    public SlotSet Among(SlotSet slots, params ReadOnlySpan<SlotVerdict> verdicts)
    {
        var found = new SlotSet();
        foreach (var verdict in verdicts)
        {
            found.UnionWith(_sets[(int)verdict]);
        }

        found.IntersectWith(slots);
        return found;
    }
}
