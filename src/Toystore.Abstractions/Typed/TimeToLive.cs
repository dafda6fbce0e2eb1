namespace Toystore;

/// <summary>The meaning of the <c>expiry</c> argument in all typed calls.</summary>
internal static class TimeToLive
{
    /// <summary>True if a time to live is zero or negative, so that the key is gone at once.</summary>
    public static bool IsOver(TimeSpan? expiry) => expiry <= TimeSpan.Zero && expiry != Timeout.InfiniteTimeSpan;

    /// <summary>Returns the end of a time to live; null if it is null, infinite, or past the end of the calendar.</summary>
    public static DateTimeOffset? EndOf(IToystore store, TimeSpan? expiry)
    {
        if (IsOver(expiry))
        {
            return DateTimeOffset.UnixEpoch.AddMilliseconds(1); // in the past even if the nodes' clocks are behind ours
        }

        var now = IHasClock.Of(store).GetUtcNow();
        return expiry > TimeSpan.Zero && expiry < DateTimeOffset.MaxValue - now ? now + expiry : null;
    }

    /// <summary>Returns a time to live in milliseconds, rounded up; 0 if it is over, and null if it never ends.</summary>
    public static long? MillisecondsOf(IToystore store, TimeSpan? expiry) =>
        EndOf(store, expiry) is null ? null : Math.Max(0, (long)Math.Ceiling(expiry!.Value.TotalMilliseconds));
}
