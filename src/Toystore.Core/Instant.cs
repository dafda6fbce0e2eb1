namespace Toystore.Core;

/// <summary>
/// A moment on a monotonic clock: ticks of 100 ns since a start that only this process knows. For deadlines and for measuring; never
/// stored, never sent.
/// </summary>
internal readonly record struct Instant(long Ticks) : IComparable<Instant>
{
    /// <summary>A moment later than any other: the deadline of what is not planned.</summary>
    public static Instant Never => new(long.MaxValue);

    /// <inheritdoc/>
    public int CompareTo(Instant other) => Ticks.CompareTo(other.Ticks);

    /// <summary>Returns the earlier of two moments.</summary>
    public static Instant Min(Instant left, Instant right) => left.Ticks <= right.Ticks ? left : right;

    /// <summary>Returns the later of two moments.</summary>
    public static Instant Max(Instant left, Instant right) => left.Ticks >= right.Ticks ? left : right;

    /// <summary>True if <paramref name="left"/> is earlier.</summary>
    public static bool operator <(Instant left, Instant right) => left.Ticks < right.Ticks;

    /// <summary>True if <paramref name="left"/> is later.</summary>
    public static bool operator >(Instant left, Instant right) => left.Ticks > right.Ticks;

    /// <summary>True if <paramref name="left"/> is not later.</summary>
    public static bool operator <=(Instant left, Instant right) => left.Ticks <= right.Ticks;

    /// <summary>True if <paramref name="left"/> is not earlier.</summary>
    public static bool operator >=(Instant left, Instant right) => left.Ticks >= right.Ticks;

    /// <summary>Returns the moment that lies this much later; <see cref="Never"/> stays never.</summary>
    public static Instant operator +(Instant moment, TimeSpan span) => moment == Never ? Never : new(moment.Ticks + span.Ticks);

    /// <summary>Returns the moment that lies this much earlier; <see cref="Never"/> stays never.</summary>
    public static Instant operator -(Instant moment, TimeSpan span) => moment == Never ? Never : new(moment.Ticks - span.Ticks);

    /// <summary>Returns the time from <paramref name="right"/> to <paramref name="left"/>.</summary>
    public static TimeSpan operator -(Instant left, Instant right) => new(left.Ticks - right.Ticks);
}
