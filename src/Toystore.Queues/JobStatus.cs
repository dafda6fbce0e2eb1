namespace Toystore.Queues;

/// <summary>A job that was looked up by its id. Of a completed job, the queue remembers nothing but the id.</summary>
/// <param name="Id">The id of the job.</param>
/// <param name="State">The state of the job.</param>
public sealed record JobStatus(string Id, JobState State)
{
    /// <summary>The stable name of its type, or else the full name of its class; empty if none is recorded.</summary>
    public string Type { get; init; } = "";

    /// <summary>The number of attempts that have begun; 0 for a completed job.</summary>
    public int Attempts { get; init; }

    /// <summary>The time at which the job is due, or was; null for a dead letter or a completed job.</summary>
    public DateTimeOffset? DueAt { get; init; }

    /// <summary>The error of the last failed attempt, as in <see cref="DeadLetter{T}.Error"/>; null if there is none.</summary>
    public string? Error { get; init; }
}

/// <summary>The states of a job.</summary>
public enum JobState
{
    // The scripts use the same names.

    /// <summary>The job is due, and waits for a worker.</summary>
    Ready,

    /// <summary>The job is not due yet.</summary>
    Delayed,

    /// <summary>A worker has leased the job.</summary>
    Running,

    /// <summary>The job has failed an attempt, and its next one is not due yet.</summary>
    Retrying,

    /// <summary>The job is a dead letter.</summary>
    Dead,

    /// <summary>The job was completed.</summary>
    Completed,
}
