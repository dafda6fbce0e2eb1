namespace Toystore.Node.Runtime;

/// <summary>
/// The moment after which nobody waits for an answer any more, on this machine's monotonic clock (<see cref="TimeProvider.GetTimestamp"/>).
/// A deadline crosses the wire as the time that is left.
/// </summary>
internal readonly record struct Deadline(long Timestamp)
{
    /// <summary>Returns the deadline that lies this far in the future.</summary>
    public static Deadline After(TimeSpan span, TimeProvider time) =>
        new(time.GetTimestamp() + (long)(span.TotalSeconds * time.TimestampFrequency));

    /// <summary>Returns the time left; zero after the deadline.</summary>
    public TimeSpan Remaining(TimeProvider time)
    {
        var now = time.GetTimestamp();
        return now >= Timestamp ? TimeSpan.Zero : time.GetElapsedTime(now, Timestamp);
    }

    /// <summary>True if the deadline has passed.</summary>
    public bool HasPassed(TimeProvider time) => time.GetTimestamp() >= Timestamp;
}
