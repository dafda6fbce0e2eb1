using System.ComponentModel;
using Microsoft.Extensions.Configuration;

namespace Toystore.Queues;

/// <summary>The options for one type of job in a hosted worker.</summary>
public sealed class WorkerOptions : WorkQueueOptions
{
    /// <summary>The number of jobs of this type that a host handles at once: 1 to 1,000, 10 by default.</summary>
    public int Concurrency { get; set; } = 10;

    /// <summary>
    /// The time after which an attempt fails, and its handler's token is cancelled: up to 30 days; null, the default, for no limit.
    /// </summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>
    /// The time that running jobs get to finish when the host stops: up to a day, 20 s by default. The host's own timeout also ends it.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; set; } = TimeSpan.FromSeconds(20);

    /// <summary>
    /// True to run the jobs and schedules of the queue while the application is still starting, for one that waits for a job then. By
    /// default they begin once it has started.
    /// </summary>
    public bool StartsEarly { get; set; }

    /// <summary>Selects a keyed store or another database; null for the application's <see cref="IToystore"/>.</summary>
    public Func<IServiceProvider, IToystore>? Store { get; set; }

    /// <summary>The text of <see cref="Timeout"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(Timeout))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? TimeoutText { get; set; }

    /// <summary>The text of <see cref="ShutdownTimeout"/> in the configuration. Only the binder sets it.</summary>
    [ConfigurationKeyName(nameof(ShutdownTimeout))]
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? ShutdownTimeoutText { get; set; }

    /// <inheritdoc/>
    internal override WorkQueueOptions ValidatedCopy()
    {
        RequireClearTime(TimeoutText, nameof(Timeout));
        RequireClearTime(ShutdownTimeoutText, nameof(ShutdownTimeout));
        RequireRange(Concurrency, 1, 1000);
        RequireRange(ShutdownTimeout, TimeSpan.Zero, TimeSpan.FromDays(1));
        if (Timeout is { } timeout && timeout != System.Threading.Timeout.InfiniteTimeSpan)
        {
            RequireRange(timeout, TimeSpan.FromMilliseconds(1), TimeSpan.FromDays(30), nameof(Timeout));
        }

        return base.ValidatedCopy();
    }
}
