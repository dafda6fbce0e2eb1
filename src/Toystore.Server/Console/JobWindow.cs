using System.Globalization;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>
/// The jobs on one page of a list. A page's address names the job before or after it, so no job is skipped when others leave the list, and
/// a reload shows the same place. A page is empty only if its list is.
/// </summary>
/// <param name="State">The state of the listed jobs.</param>
/// <param name="Jobs">The jobs, in the order of their list.</param>
/// <param name="Counts">The size of the queue at the same moment.</param>
/// <param name="Skipped">The number of jobs before the page. In the list of retries, it counts all delayed jobs.</param>
/// <param name="HasPrevious">True if there is a page before this one.</param>
/// <param name="HasNext">True if there is a page after this one.</param>
internal sealed record JobWindow(
    JobState State,
    IReadOnlyList<JobReport> Jobs,
    WorkQueueCounts Counts,
    long Skipped,
    bool HasPrevious,
    bool HasNext
)
{
    /// <summary>The place after the last job.</summary>
    public const string End = "end";

    private const int Size = 25;

    /// <summary>The jobs on the page and in the list, in words.</summary>
    public string Status =>
        (State, Jobs.Count) switch
        {
            (JobState.Dead, 0) => "This queue has no dead letters.",
            (_, 0) => $"No job is {State.ToString().ToLowerInvariant()}.",
            (JobState.Dead, var shown) =>
                $"{Figures.Range(Skipped, shown, Counts.Dead, "dead letter")}{(shown > 1 ? ", newest first" : "")}",
            (JobState.Retrying, var shown) => Figures.Count(shown, "job") + (HasPrevious || HasNext ? " on this page" : ""),
            (_, var shown) => Figures.Range(Skipped, shown, CountOf(State, Counts), "job"),
        };

    /// <summary>Reads the page after or before a place. Without a valid place, it reads the first page.</summary>
    /// <exception cref="ToystoreException">The queue could not be read.</exception>
    public static Task<JobWindow> ReadAsync(QueueCommands queue, JobState state, string? after, string? before) =>
        before == End || CursorOf(before) is not null
            ? ReadBeforeAsync(queue, state, CursorOf(before))
            : ReadAfterAsync(queue, state, CursorOf(after));

    /// <summary>Returns the place of a job, for an address.</summary>
    public static string PlaceOf(JobReport job) => $"{job.Score}_{job.Id}";

    /// <summary>Returns the number of jobs in a list. For the retries, that is the number of all delayed jobs.</summary>
    public static long CountOf(JobState state, WorkQueueCounts counts) =>
        state switch
        {
            JobState.Ready => counts.Ready,
            JobState.Delayed or JobState.Retrying => counts.Delayed,
            JobState.Running => counts.Leased,
            JobState.Dead => counts.Dead,
            _ => throw new InvalidOperationException($"a state without a list: {state}"),
        };

    private static JobCursor? CursorOf(string? place) =>
        place?.Split('_', 2) is [var score, var id]
        && double.TryParse(score, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
        && double.IsFinite(number)
            ? new JobCursor(score, id)
            : null;

    private static async Task<JobWindow> ReadAfterAsync(QueueCommands queue, JobState state, JobCursor? after)
    {
        var page = await queue.ListJobsAsync(state, after, Size, CancellationToken.None);
        return page.Jobs.Count == 0 && after is not null
            ? await ReadBeforeAsync(queue, state, before: null)
            : new JobWindow(state, page.Jobs, page.Counts, page.Passed, HasPrevious: page.Passed > 0, page.HasMore);
    }

    private static async Task<JobWindow> ReadBeforeAsync(QueueCommands queue, JobState state, JobCursor? before)
    {
        var page = await queue.ListJobsBackwardsAsync(state, before, Size, CancellationToken.None);
        var skipped = CountOf(state, page.Counts) - page.Passed - page.Jobs.Count;
        return page.HasMore
            ? new JobWindow(state, [.. page.Jobs.Reverse()], page.Counts, skipped, HasPrevious: true, HasNext: page.Passed > 0)
            : await ReadAfterAsync(queue, state, after: null);
    }
}
