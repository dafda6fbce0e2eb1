namespace Toystore.Core.Voting;

/// <summary>
/// The right by which a node of 0.9.0 ran the atomic operations of one slot. The default is lower than any other.
/// </summary>
/// <param name="Since">The number of the topology in which the slot last changed. A ballot is void under any other.</param>
/// <param name="Number">A number above all that its node has heard of, in any slot.</param>
/// <param name="Chance">Random bits, so that two nodes or two processes never take the same ballot.</param>
internal readonly record struct SlotBallot(ulong Since, ulong Number, ulong Chance) : IComparable<SlotBallot>
{
    public static bool operator <(SlotBallot left, SlotBallot right) => left.CompareTo(right) < 0;

    public static bool operator >(SlotBallot left, SlotBallot right) => left.CompareTo(right) > 0;

    public static bool operator <=(SlotBallot left, SlotBallot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(SlotBallot left, SlotBallot right) => left.CompareTo(right) >= 0;

    /// <inheritdoc/>
    public int CompareTo(SlotBallot other) => (Since, Number, Chance).CompareTo((other.Since, other.Number, other.Chance));

    /// <inheritdoc/>
    public override string ToString() => FormattableString.Invariant($"{Since}.{Number}");
}
