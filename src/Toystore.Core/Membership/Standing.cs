namespace Toystore.Core.Membership;

/// <summary>
/// The state that was reported of a member, and the incarnation that it applies to. Two standings join to the one that overrides the other:
/// the later incarnation, and within an incarnation Alive &lt; Suspect &lt; Dead &lt; Left.
/// <para>
/// The order is total, so joining is commutative, associative and idempotent: it does not matter in which order, how often and by which way
/// news arrives. The rule is SWIM's (§4.2) with one difference. In SWIM, Confirm overrides every incarnation for ever, because a failed
/// process never comes back. Here processes come back, so a death applies to one incarnation, as every other state does: Alive(i+1)
/// overrides Dead(i), and Dead(i) says nothing about i+1.
/// </para>
/// </summary>
internal readonly record struct Standing(Incarnation Incarnation, MemberState State) : IComparable<Standing>
{
    /// <summary>Returns the standing that overrides the other.</summary>
    public Standing Join(Standing other) => CompareTo(other) >= 0 ? this : other;

    /// <summary>True if this standing is news to a node that holds <paramref name="held"/>.</summary>
    public bool Overrides(Standing held) => CompareTo(held) > 0;

    /// <inheritdoc/>
    public int CompareTo(Standing other) =>
        Incarnation == other.Incarnation ? State.CompareTo(other.State) : Incarnation.CompareTo(other.Incarnation);

    /// <inheritdoc/>
    public override string ToString() => $"{State} {Incarnation}";
}
