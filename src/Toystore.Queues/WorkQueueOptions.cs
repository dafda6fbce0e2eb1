using System.ComponentModel;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Toystore.Settings;

namespace Toystore.Queues;

/// <summary>The rules for a queue's jobs. Producers apply <see cref="Capacity"/>, and a job gets the rest from its receiver.</summary>
public class WorkQueueOptions
{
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

    // Applications bind these options themselves, and .NET's binder reads "5" as five days. A second property for the same key is the only
    // way to tell that from five days that were meant, however the binder is called. It sets only public properties.

    /// <summary>The text of <see cref="Lease"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(Lease))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? LeaseText { get; set; }

    /// <summary>The text of <see cref="RetryDelay"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(RetryDelay))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? RetryDelayText { get; set; }

    /// <summary>The text of <see cref="MaxRetryDelay"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(MaxRetryDelay))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? MaxRetryDelayText { get; set; }

    /// <summary>The text of <see cref="DeduplicationWindow"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(DeduplicationWindow))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? DeduplicationWindowText { get; set; }

    /// <summary>Returns a copy that later changes do not affect.</summary>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of range.</exception>
    /// <exception cref="SettingsException">The configuration has a time that would be read as days by mistake.</exception>
    internal virtual WorkQueueOptions ValidatedCopy()
    {
        RequireClearTime(LeaseText, nameof(Lease));
        RequireClearTime(RetryDelayText, nameof(RetryDelay));
        RequireClearTime(MaxRetryDelayText, nameof(MaxRetryDelay));
        RequireClearTime(DeduplicationWindowText, nameof(DeduplicationWindow));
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
            throw new ArgumentOutOfRangeException(name, value, $"{name} must be between {min} and {max}.");
        }
    }

    /// <summary>Throws if the configuration's text for a time is read as days by mistake.</summary>
    private protected void RequireClearTime(string? text, string name)
    {
        if (!string.IsNullOrEmpty(text) && !SettingReader.IsClearTime(text))
        {
            var problem = $"{name} of a work queue is \"{text}\" in the configuration, which .NET reads as days.";
            throw new SettingsException(GetType(), [$"{problem} Write 00:00:05 for five seconds, or 5.00:00:00 for five days."]);
        }
    }
}
