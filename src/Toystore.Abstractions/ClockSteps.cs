namespace Toystore;

/// <summary>How queues, limits and locks tell a time that a wrong clock has left behind from one of a node that is a little ahead.</summary>
internal static class ClockSteps
{
    /// <summary><see cref="Skew"/> for scripts.</summary>
    public const string SkewMilliseconds = "10000";

    /// <summary>The largest difference between clocks that needs no correction. By default, a node that is further off does not lead.</summary>
    public static readonly TimeSpan Skew = TimeSpan.FromSeconds(10);
}
