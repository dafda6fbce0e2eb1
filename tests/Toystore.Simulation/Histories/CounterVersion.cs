using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>A version of a counter as it first came onto a disk. Amounts are bits, by their places.</summary>
/// <param name="Stored">The version.</param>
/// <param name="At">The reading of the write that left its value.</param>
/// <param name="InValue">The amounts in its value.</param>
/// <param name="Beside">The amounts in its shares that no atomic operation has taken in.</param>
internal sealed record CounterVersion(StoredVersion Stored, HybridTime At, ulong InValue, ulong Beside)
{
    /// <summary>True if its writer has made the value, and has not merely put a share beside it.</summary>
    public bool MakesValue => !IsShare;

    /// <summary>True if it has a share with increments that no atomic operation has taken in, if only of 0.</summary>
    public required bool IsShare { get; init; }

    /// <summary>True if a SET or a delete has written it.</summary>
    public required bool IsReset { get; init; }

    /// <summary>True if an owner has stored it, and not only stand-ins.</summary>
    public bool HasReachedOwner { get; set; }

    /// <summary>True if it has a value with an expiry.</summary>
    public bool Expires => Stored.Sibling.ExpiresAt is not null && (InValue | Beside) != 0;

    /// <summary>True if it counts an amount.</summary>
    public bool Has(ulong amount) => ((InValue | Beside) & amount) != 0;

    public override string ToString() => $"{Stored.Dot}";
}
