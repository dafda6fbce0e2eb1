namespace Toystore.Core;

/// <summary>
/// A moment on the wall clock: milliseconds since 1970-01-01 UTC. For expiry, and for the physical part of
/// <c>HybridTime</c>; never for measuring how long something took.
/// </summary>
internal readonly record struct UnixTime(long Milliseconds) : IComparable<UnixTime>
{
    /// <summary>Returns the moment of <paramref name="time"/>, in whole milliseconds.</summary>
    public static UnixTime From(DateTimeOffset time) => new(time.ToUnixTimeMilliseconds());

    /// <summary>
    /// Returns the same moment as a <see cref="DateTimeOffset"/> in UTC. A moment beyond the range of that type (years 1 to 9999), as an
    /// expiry read from a disk may be, becomes the nearest one in range.
    /// </summary>
    public DateTimeOffset ToDateTimeOffset() =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(Milliseconds, DateTimeOffset.MinValue.ToUnixTimeMilliseconds(), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        );

    /// <inheritdoc/>
    public int CompareTo(UnixTime other) => Milliseconds.CompareTo(other.Milliseconds);

    /// <summary>True if <paramref name="left"/> is earlier.</summary>
    public static bool operator <(UnixTime left, UnixTime right) => left.Milliseconds < right.Milliseconds;

    /// <summary>True if <paramref name="left"/> is later.</summary>
    public static bool operator >(UnixTime left, UnixTime right) => left.Milliseconds > right.Milliseconds;

    /// <summary>True if <paramref name="left"/> is not later.</summary>
    public static bool operator <=(UnixTime left, UnixTime right) => left.Milliseconds <= right.Milliseconds;

    /// <summary>True if <paramref name="left"/> is not earlier.</summary>
    public static bool operator >=(UnixTime left, UnixTime right) => left.Milliseconds >= right.Milliseconds;

    /// <summary>Returns the moment that lies this much later, in whole milliseconds.</summary>
    public static UnixTime operator +(UnixTime time, TimeSpan span) => new(time.Milliseconds + (span.Ticks / TimeSpan.TicksPerMillisecond));

    /// <summary>Returns the time from <paramref name="right"/> to <paramref name="left"/>.</summary>
    public static TimeSpan operator -(UnixTime left, UnixTime right) => TimeSpan.FromMilliseconds(left.Milliseconds - right.Milliseconds);
}
