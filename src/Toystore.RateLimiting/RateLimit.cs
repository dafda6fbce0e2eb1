namespace Toystore.RateLimiting;

/// <summary>A fixed window or a token bucket. A fixed window is a bucket that is refilled completely after each period.</summary>
public sealed record RateLimit
{
    private const int RefillDaysMax = 36_500;

    private RateLimit(int permitLimit, int permitsPerPeriod, TimeSpan period, string periodName)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.FromMilliseconds(1), periodName);
        if (Math.Ceiling((double)permitLimit / permitsPerPeriod) * period.TotalDays > RefillDaysMax)
        {
            throw new ArgumentOutOfRangeException(periodName, period, "A rate limit must refill within 100 years. Use a shorter time.");
        }

        PermitLimit = permitLimit;
        PermitsPerPeriod = permitsPerPeriod;
        Period = period;
    }

    /// <summary>The largest number of permits that are available at once.</summary>
    public int PermitLimit { get; }

    /// <summary>The number of permits that come back after each <see cref="Period"/>.</summary>
    public int PermitsPerPeriod { get; }

    /// <summary>The time between refills. The cluster rounds it up to whole milliseconds.</summary>
    public TimeSpan Period { get; }

    /// <summary>
    /// True to allow requests that the cluster cannot count, because it has no majority, is overloaded or does not answer. False (the
    /// default) to refuse them, so that the limit is never exceeded.
    /// </summary>
    public bool AllowWithoutMajority { get; init; }

    /// <summary>Creates a limit of <paramref name="permitLimit"/> permits per window. A window starts with its first request.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The limit is below 1, or the window is not from 1 ms to 100 years.</exception>
    public static RateLimit FixedWindow(int permitLimit, TimeSpan window)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(permitLimit);
        return new(permitLimit, permitLimit, window, nameof(window));
    }

    /// <summary>Creates a bucket that starts full, and gains <paramref name="tokensPerPeriod"/> tokens after each period.</summary>
    /// <exception cref="ArgumentOutOfRangeException">
    /// A number is below 1, the period is under 1 ms, or an empty bucket would take over 100 years to fill.
    /// </exception>
    public static RateLimit TokenBucket(int tokenLimit, int tokensPerPeriod, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(tokenLimit);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(tokensPerPeriod);
        return new(tokenLimit, tokensPerPeriod, period, nameof(period));
    }
}
