using System.Globalization;

namespace Toystore.Core.Membership;

/// <summary>
/// The version of what a member says of itself: (boot number &lt;&lt; 32) | counter. Only the member itself creates a new one, always above
/// all earlier ones. Each process starts above all that earlier processes used; a node derives that from its disk and its clock. The
/// counter rises with each refutation and each change of facts, and carries over into the boot number. A restarted member is therefore
/// never taken for its own past (in SWIM §4.2, counters start at 0 again).
/// </summary>
internal readonly record struct Incarnation(ulong Value) : IComparable<Incarnation>
{
    /// <summary>
    /// The most by which an incarnation may exceed the last known one: 65,536 boots. A larger leap is forged, and refused; otherwise one
    /// forged packet would use up all the numbers there are.
    /// </summary>
    public const ulong LeapMax = 1UL << 48;

    private const ulong ValueMax = (1UL << 63) - 1;

    /// <summary>
    /// Returns the first incarnation with this boot number. A node starts between two of these, at a reading of its clock.
    /// </summary>
    /// <param name="boot">1 to 2^31 - 1.</param>
    public static Incarnation OfBoot(uint boot)
    {
        Invariant.Require(boot is > 0 and <= int.MaxValue, "boot numbers are 1 to 2^31 - 1");
        return new Incarnation((ulong)boot << 32);
    }

    /// <summary>The upper half. For a node, the hour of its clock in which its process started.</summary>
    public uint Boot => (uint)(Value >> 32);

    /// <summary>The lower half, which rises with each refutation and each change of facts.</summary>
    public uint Counter => (uint)Value;

    /// <summary>The next incarnation.</summary>
    public Incarnation Next => new(Value + 1);

    /// <summary>
    /// True if a member that was last known in incarnation <paramref name="known"/> (0: unknown) can have reached this one.
    /// </summary>
    public bool IsPlausibleAfter(Incarnation known) =>
        Value is > 0 and < ValueMax && (Value <= known.Value || known.Value == 0 || Value - known.Value <= LeapMax);

    /// <inheritdoc/>
    public int CompareTo(Incarnation other) => Value.CompareTo(other.Value);

    /// <summary>True if <paramref name="left"/> is older.</summary>
    public static bool operator <(Incarnation left, Incarnation right) => left.Value < right.Value;

    /// <summary>True if <paramref name="left"/> is newer.</summary>
    public static bool operator >(Incarnation left, Incarnation right) => left.Value > right.Value;

    /// <summary>True if <paramref name="left"/> is not newer.</summary>
    public static bool operator <=(Incarnation left, Incarnation right) => left.Value <= right.Value;

    /// <summary>True if <paramref name="left"/> is not older.</summary>
    public static bool operator >=(Incarnation left, Incarnation right) => left.Value >= right.Value;

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Boot}.{Counter}");
}
