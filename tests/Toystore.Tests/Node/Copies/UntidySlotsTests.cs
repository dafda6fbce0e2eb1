using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Tests.Node.Copies;

/// <summary>Tracking the parts of a slot that need a sweep.</summary>
public sealed class UntidySlotsTests
{
    private static readonly Slot Noted = new(7);

    private readonly UntidySlots _untidy = new(static _ => true);

    [Theory]
    [InlineData(0b01UL, 20UL, 0b01UL, 10UL)]
    [InlineData(0b01UL, 5UL, 0b01UL, 5UL)]
    [InlineData(0b10UL, 20UL, 0b11UL, 10UL)]
    [InlineData(0b11UL, 20UL, 0b11UL, 10UL)]
    public void A_second_note_adds_its_parts_and_keeps_the_lower_floor(ulong parts, ulong at, ulong allParts, ulong lowest)
    {
        _untidy.Note(Noted, 0b01, new HybridTime(10));
        _untidy.Note(Noted, parts, new HybridTime(at));
        AssertSweepable(allParts, lowest);
    }

    [Fact]
    public void A_sweep_clears_the_earlier_notes_of_its_slot()
    {
        _untidy.Note(Noted, 0b11, new HybridTime(10));
        _ = _untidy.Take(Noted, new HybridTime(10));
        Assert.False(_untidy.AnyAt(new HybridTime(20)));
        _untidy.Note(Noted, 0b01, new HybridTime(20));
        AssertSweepable(0b01, 20);
    }

    [Fact]
    public void A_part_that_waits_for_a_higher_floor_is_not_taken_with_the_others()
    {
        _untidy.Note(Noted, 0b01, new HybridTime(10));
        _untidy.Note(Noted, 0b10, new HybridTime(20));
        Assert.Equal(0b01UL, _untidy.Take(Noted, new HybridTime(19)));
        AssertSweepable(0b10, 20);
    }

    [Fact]
    public void A_dropped_slot_leaves_no_notes()
    {
        _untidy.Note(Noted, 0b01, new HybridTime(10));
        _untidy.NoteKey(Noted, "k", new HybridTime(20));
        _untidy.Forget(Noted);
        Assert.False(_untidy.AnyAt(new HybridTime(30)));
        Assert.Empty(_untidy.TakeKeys(Noted, new HybridTime(30)));
    }

    private void AssertSweepable(ulong parts, ulong lowest)
    {
        Assert.False(_untidy.Has(Noted, new HybridTime(lowest - 1)));
        Assert.True(_untidy.Has(Noted, new HybridTime(lowest)) && _untidy.AnyAt(new HybridTime(lowest)));
        Assert.Equal(parts, _untidy.Take(Noted, new HybridTime(20)));
    }
}
