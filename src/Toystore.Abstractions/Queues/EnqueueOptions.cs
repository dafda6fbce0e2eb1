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

    /// <summary>Throws if an option is out of range.</summary>
    internal void Validate()
    {
        WorkQueueOptions.RequireRange(Delay, TimeSpan.Zero, TimeSpan.FromDays(3653));
        if (Id is not null)
        {
            WorkQueueOptions.RequireRange(Id.Length, 1, 256);
        }
    }
}
