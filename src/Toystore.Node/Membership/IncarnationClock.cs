using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>
/// Chooses the first incarnation of a process. An incarnation is SWIM's version number for a member's state, and the higher one wins. So
/// the first one must exceed every incarnation that this node ever used, even if its disk has forgotten them.
/// <para>
/// A plain counter on the disk starts again with an empty disk, and repeats itself with an older copy of the disk. So incarnations are
/// readings of the wall clock, in units of 1/2^32 hour: the whole hours since 2026 are the boot number (<see cref="Incarnation.Boot"/>).
/// Each process reserves 16,384 numbers, and writes their end to the disk before its first packet. The next process begins at that end or
/// at the clock, whichever is higher. If the disk has no such record, the clock decides: it is ahead of all used numbers unless it was set
/// back. If the disk has a record that cannot be read, an hour is added to be sure. If the clock was set back, the disk decides. If both
/// fail, the other members know a higher incarnation than this node announces; they say so, and this node continues above theirs.
/// </para>
/// <para>
/// Members refuse a leap of more than 65,536 boot numbers, which is more than seven years here. A clock that is more than half as far ahead
/// of the record on the disk is not followed.
/// </para>
/// </summary>
internal static class IncarnationClock
{
    /// <summary>
    /// The number of incarnations that a process reserves at a time: 14 ms of the clock. A process takes longer than that to start, so the
    /// numbers do not outrun the clock.
    /// </summary>
    public const ulong Reserved = 1UL << 14;

    private static readonly DateTimeOffset Beginning = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Returns the incarnation that belongs to a moment.</summary>
    public static Incarnation At(DateTimeOffset moment)
    {
        var ticks = (Int128)Math.Max(TimeSpan.TicksPerSecond, (moment - Beginning).Ticks);
        return new Incarnation((ulong)((ticks << 32) / TimeSpan.TicksPerHour));
    }

    /// <summary>Returns the first incarnation of a process.</summary>
    /// <param name="now">The wall clock.</param>
    /// <param name="end">The end of the numbers reserved before, as read from the disk; null if the disk has no readable record.</param>
    /// <param name="ahead">The time added to the clock if <paramref name="end"/> is null.</param>
    public static Incarnation First(DateTimeOffset now, Incarnation? end, TimeSpan ahead)
    {
        if (end is not { } known)
        {
            return At(now + ahead);
        }

        var clock = At(now);
        return clock > known && clock.Value - known.Value <= Incarnation.LeapMax / 2 ? clock : known;
    }
}
