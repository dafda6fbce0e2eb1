namespace Toystore.Tests.Model.Log.Positions;

/// <summary>An entry of the log. Each key is a counter, so the higher of two values is the later one.</summary>
internal abstract record Entry
{
    public sealed record Effect(int Slot, int Key, int Value) : Entry;

    /// <summary>The keys of a slot that have changed since its previous records. The others have the value 0.</summary>
    public sealed record Records(int Slot, int Number, int[] Values) : Entry;

    /// <summary>The part of the entries before a cut that is still needed.</summary>
    public sealed record Checkpoint(int[] Numbers, Records[] Remaining) : Entry;
}
