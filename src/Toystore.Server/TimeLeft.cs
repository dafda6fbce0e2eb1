namespace Toystore.Server;

/// <summary>The time that is left of a request's timeout, for the next of its steps.</summary>
internal static class TimeLeft
{
    private static readonly TimeSpan Least = TimeSpan.FromMilliseconds(1); // stores accept no shorter timeout

    /// <summary>Returns the time that is left, but at least 1 ms.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="all">The timeout of the whole request.</param>
    /// <param name="began">The time at which the request began (<see cref="TimeProvider.GetTimestamp"/>).</param>
    public static TimeSpan Left(this TimeProvider time, TimeSpan all, long began)
    {
        var left = all - time.GetElapsedTime(began);
        return left > Least ? left : Least;
    }
}
