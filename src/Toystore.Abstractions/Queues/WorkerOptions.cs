namespace Toystore.Queues;

/// <summary>The options of a hosted worker.</summary>
public sealed class WorkerOptions : WorkQueueOptions
{
    /// <summary>The number of jobs that this worker handles at once: 1 to 1,000, 10 by default.</summary>
    public int Concurrency { get; set; } = 10;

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

    /// <inheritdoc/>
    internal override WorkQueueOptions ValidatedCopy()
    {
        RequireRange(Concurrency, 1, 1000);
        RequireRange(ShutdownTimeout, TimeSpan.Zero, TimeSpan.FromDays(1));
        return base.ValidatedCopy();
    }
}
