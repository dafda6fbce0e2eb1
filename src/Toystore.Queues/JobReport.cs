namespace Toystore.Queues;

/// <summary>A job, as operators see it. Of a completed job, the queue remembers nothing but the id.</summary>
internal sealed record JobReport(string Id, JobState State)
{
    /// <inheritdoc cref="JobStatus.Type"/>
    public string Type { get; init; } = "";

    /// <inheritdoc cref="JobStatus.Attempts"/>
    public int Attempts { get; init; }

    /// <inheritdoc cref="JobStatus.DueAt"/>
    public DateTimeOffset? Due { get; init; }

    /// <summary>The last error; empty if there is none.</summary>
    public string Error { get; init; } = "";

    /// <summary>The first bytes of the payload, as many as were asked for.</summary>
    public ReadOnlyMemory<byte> PayloadBeginning { get; init; }

    /// <summary>The length of the whole payload; 0 if none of it was asked for.</summary>
    public long PayloadBytes { get; init; }

    /// <summary>The time at which a dead letter became one; null for other jobs.</summary>
    public DateTimeOffset? FailedAt { get; init; }

    /// <summary>The time at which a running job was leased; null for other jobs, and if its worker is of 0.9.0 or earlier.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    /// <summary>The machine and process that run the job; null whenever <see cref="StartedAt"/> is.</summary>
    public string? Host { get; init; }

    /// <summary>True if the job's lease has expired, and no worker has taken it back yet.</summary>
    public bool IsLeaseExpired { get; init; }

    /// <summary>The number by which the job is sorted in its list; empty if it was looked up.</summary>
    public string Score { get; init; } = "";

    /// <summary>The job's place in its list.</summary>
    public JobCursor Cursor => new(Score, Id);
}

/// <summary>A place in a list of jobs. Unlike an offset, it stays right while jobs come and go, even its own job.</summary>
internal sealed record JobCursor(string Score, string Id);

/// <summary>A page of a list of jobs.</summary>
/// <param name="Jobs">The jobs, in the order in which they were read.</param>
/// <param name="Counts">The size of the queue when the page was begun.</param>
/// <param name="Passed">The number of jobs up to the cursor. In the list of retries, it counts all delayed jobs.</param>
/// <param name="HasMore">True if another job follows.</param>
internal sealed record JobPage(IReadOnlyList<JobReport> Jobs, WorkQueueCounts Counts, long Passed, bool HasMore);
