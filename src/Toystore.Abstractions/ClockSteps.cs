using System.Globalization;

namespace Toystore;

/// <summary>The limit by which queues, rate limits and locks recognize a time that a wrong clock has left behind.</summary>
internal static class ClockSteps
{
    /// <summary><see cref="Skew"/> for scripts.</summary>
    public const string SkewMilliseconds = "10000";

    /// <summary>
    /// The largest difference between clocks that needs no correction. By default, a node further off uses the majority's time.
    /// </summary>
    public static readonly TimeSpan Skew = TimeSpan.FromMilliseconds(long.Parse(SkewMilliseconds, CultureInfo.InvariantCulture));
}
