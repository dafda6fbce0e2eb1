namespace Toystore;

/// <summary>An internal flag of a public record. It takes no part in the record's equality, since applications cannot see it.</summary>
/// <param name="Value">The flag.</param>
internal readonly record struct HiddenFlag(bool Value)
{
    /// <inheritdoc/>
    public bool Equals(HiddenFlag other) => true;

    /// <inheritdoc/>
    public override int GetHashCode() => 0;
}
