namespace Toystore.Queues;

/// <content>The calls that look jobs up and list them. Read rights are enough for all.</content>
internal sealed partial class QueueCommands
{
    private const int ListedAtOnce = 100;

    /// <summary>Looks a job up by its id. Returns null if the queue does not know it.</summary>
    public async ValueTask<JobStatus?> FindAsync(string id, CancellationToken cancellationToken) =>
        await FindAsync(id, payloadBytesMax: 0, cancellationToken) is { } job
            ? new JobStatus(id, job.State)
            {
                Type = job.Type,
                Attempts = job.Attempts,
                DueAt = job.Due,
                Error = job.Error.Length > 0 ? job.Error : null,
            }
            : null;

    /// <summary>Looks a job up by its id, with the beginning of its payload. Returns null if the queue does not know it.</summary>
    public async ValueTask<JobReport?> FindAsync(string id, int payloadBytesMax, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var command = QueueScripts.FindJob.With(WideKeys(), ("id", id), ("payloadBytesMax", payloadBytesMax));
        var reply = await ReadAsync($"Looking for job {id}", command, cancellationToken);
        return Items(reply) is [] ? null : JobOf(Items(reply));
    }

    /// <summary>
    /// Returns the first <paramref name="count"/> jobs of a list, or those after a cursor, with 1,000 bytes of each payload. Waiting jobs
    /// are in the order of their due times, running ones in that of their starts, and dead letters are newest first. The delayed jobs
    /// include the retries. Completed jobs have no list.
    /// </summary>
    public Task<JobPage> ListJobsAsync(JobState state, JobCursor? after, int count, CancellationToken cancellationToken) =>
        WalkAsync(state, isAscending: state != JobState.Dead, after, count, cancellationToken);

    /// <summary>Returns the last <paramref name="count"/> jobs of a list, or those before a cursor, in reverse order.</summary>
    public Task<JobPage> ListJobsBackwardsAsync(JobState state, JobCursor? before, int count, CancellationToken cancellationToken) =>
        WalkAsync(state, isAscending: state == JobState.Dead, before, count, cancellationToken);

    private static JobCursor? CursorOf(CommandOutcome reply) => Items(reply) is [var score, var id] ? new($"{score}", $"{id}") : null;

    private static JobReport JobOf(IReadOnlyList<CommandOutcome> job)
    {
        var report = new JobReport($"{job[0]}", Enum.Parse<JobState>($"{job[1]}"));
        return report.State == JobState.Completed
            ? report
            : report with
            {
                Type = $"{job[2]}",
                Attempts = (int)Number(job[3]),
                Due = TimeOrNullOf(job[4]),
                Error = $"{job[5]}",
                PayloadBeginning = Bytes(job[6]),
                PayloadBytes = Number(job[7]),
                FailedAt = TimeOrNullOf(job[8]),
                StartedAt = TimeOrNullOf(job[9]),
                Host = Bytes(job[10]).IsEmpty ? null : $"{job[10]}",
                IsLeaseExpired = IsTrue(job[11]),
            };
    }

    // One job more than wanted is read, since only that tells whether the delayed jobs hold another retry.
    private async Task<JobPage> WalkAsync(
        JobState state,
        bool isAscending,
        JobCursor? cursor,
        int count,
        CancellationToken cancellationToken
    )
    {
        var jobs = new List<JobReport>();
        IReadOnlyList<CommandOutcome>? first = null;
        do
        {
            var command = QueueScripts.ListJobs.With(
                WideKeys(),
                ("wanted", state.ToString()),
                ("ascending", isAscending ? 1 : 0),
                ("cursorScore", cursor?.Score ?? ""),
                ("cursorId", cursor?.Id ?? ""),
                ("pageSize", Math.Min(count - jobs.Count, ListedAtOnce - 1) + 1)
            );
            var reply = Items(await ReadAsync("Listing jobs", command, cancellationToken));
            first ??= reply;
            jobs.AddRange(Items(reply[2]).Select(Items).Select(static row => JobOf(Items(row[1])) with { Score = $"{row[0]}" }));
            cursor = CursorOf(reply[3]);
        } while (cursor is not null && jobs.Count <= count);

        return new JobPage([.. jobs.Take(count)], CountsOf(first[0]), Number(first[1]), HasMore: jobs.Count > count);
    }
}
