using System.Runtime.CompilerServices;

namespace Toystore.Queues;

/// <summary>The rules for a queue's jobs. Producers apply <see cref="Capacity"/>, and a job gets the rest from its receiver.</summary>
public class WorkQueueOptions
{
    /// <summary>The advice for a time of whole days, without its full stop.</summary>
    internal const string BareNumbers = "In configuration a bare number means days, so write five seconds as \"00:00:05\"";

    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    /// <summary>
    /// The time after which a silent worker loses its job: 1 s to 1 day, 30 s by default. Leases are renewed, so jobs can run longer.
    /// </summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The number of failed attempts, expired leases included, that dead-letter a job: at least 1, 10 by default.</summary>
    public int MaxAttempts { get; set; } = 10;

    /// <summary>The delay before the first retry, 1 s by default. It doubles for each retry, and jitter takes off up to half.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The limit at which <see cref="RetryDelay"/> stops growing: up to a year, 5 minutes by default.</summary>
    public TimeSpan MaxRetryDelay { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The time for which the id of a completed job is remembered: 1 minute to a year, 10 minutes by default. A queue remembers at most
    /// 100,000 such ids.
    /// </summary>
    public TimeSpan DeduplicationWindow { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The number of jobs, dead letters included, at which enqueueing is refused: 100,000 by default. Workers need free memory to drain a
    /// queue, so allow at most 100,000 for each GiB of a node's memory.
    /// </summary>
    public int Capacity { get; set; } = 100_000;

    /// <summary>Returns a copy that later changes do not affect.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    internal virtual WorkQueueOptions ValidatedCopy()
    {
        RequireRange(Lease, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        RequireRange(Capacity, 1, int.MaxValue);
        RequireRange(MaxAttempts, 1, int.MaxValue);
        RequireRange(RetryDelay, TimeSpan.Zero, Year);
        RequireRange(MaxRetryDelay, TimeSpan.Zero, Year);
        RequireRange(DeduplicationWindow, TimeSpan.FromMinutes(1), Year);
        return (WorkQueueOptions)MemberwiseClone();
    }

    /// <summary>Throws unless an option is within its range.</summary>
    internal static void RequireRange<T>(T value, T min, T max, [CallerArgumentExpression(nameof(value))] string? name = null)
        where T : IComparable<T>
    {
        if (value.CompareTo(min) < 0 || value.CompareTo(max) > 0)
        {
            var advice = value is TimeSpan { Days: > 0 } time && time.Ticks % TimeSpan.TicksPerDay == 0 ? $" {BareNumbers}." : "";
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be between {min} and {max}.{advice}");
        }
    }
}
