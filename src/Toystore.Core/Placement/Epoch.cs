namespace Toystore.Core.Placement;

/// <summary>
/// The version of a topology: a lineage, and a number that grows by one with each agreed change. Only an operator's force begins a new
/// lineage. Epochs of different lineages cannot be compared.
/// </summary>
internal readonly record struct Epoch(ulong Lineage, ulong Number)
{
    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Lineage:x}.{Number}");
}
