namespace Toystore.Queues;

/// <summary>The options of one job.</summary>
public sealed record EnqueueOptions
{
    /// <summary>
    /// The id of the job, 1 to 256 characters; null for a random one. Nothing is enqueued if a job with this id is waiting, leased or dead,
    /// or was completed within the <see cref="WorkQueueOptions.DeduplicationWindow"/>.
    /// </summary>
    public string? Id { get; init; }

    /// <summary>The time until the job is due, by the cluster's clock: zero, the default, to ten years.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>
    /// The time at which the job is due, by the cluster's clock, instead of a <see cref="Delay"/>: at most ten years ahead. A time in the
    /// past makes it due now.
    /// </summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>Throws if an option is out of range.</summary>
    internal void Validate(DateTimeOffset now)
    {
        var delayMax = TimeSpan.FromDays(3653);
        WorkQueueOptions.RequireRange(Delay, TimeSpan.Zero, delayMax);
        if (DueAt is not null && Delay != TimeSpan.Zero)
        {
            throw new ArgumentException("A job has both a Delay and a DueAt. Set only one of them.");
        }

        if (DueAt is { } due)
        {
            WorkQueueOptions.RequireRange(due, DateTimeOffset.MinValue, now + delayMax, nameof(DueAt));
        }

        if (Id is not null)
        {
            WorkQueueOptions.RequireRange(Id.Length, 1, 256);
        }
    }
}
