using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <summary>The times that leaders have reported for a job, over all its attempts. The rest was spent waiting for a leader.</summary>
internal sealed class JobTimes
{
    private TimeSpan _load;
    private TimeSpan _run;
    private TimeSpan _disk;
    private long? _loadingSince; // when a leader last sent the job back because a key was still being loaded

    /// <summary>Adds a leader's report to the jobs of its batch.</summary>
    public static void Add(List<PendingJob> jobs, BatchTimes reported, long now)
    {
        for (var index = 0; index < jobs.Count; index++)
        {
            var times = jobs[index].Times ??= new JobTimes();
            times._load += reported.Load;
            times._disk += reported.Disk;
            times._run += index < reported.Runs.Length ? reported.Runs[index] : TimeSpan.Zero;
            times._loadingSince = reported.IsLoading ? now : null;
        }
    }

    /// <summary>Notes the times of a job that has ended, if it took long.</summary>
    public static void Note(PendingJob pending, RecentWaits waits)
    {
        // A poll is meant to wait, and steps are jobs of their own.
        if (pending.Route.Kind == RouteKind.Poll || pending.Steps is not null || !waits.IsLong(pending.ArrivedAt, out var seconds))
        {
            return;
        }

        var job = pending.Job;
        var spent = pending.Times is { } times
            ? new TimeSpent(seconds, times._load.TotalSeconds, times._run.TotalSeconds, times._disk.TotalSeconds).Within(seconds)
            : new TimeSpent(Leader: seconds);
        var isBlocking = !job.IsTransaction && Job.CommandOf(job.Commands[0]).Waits(job.Commands[0]);
        waits.Note(job.Keys.IsEmpty ? default : job.Keys[0], pending.ArrivedAt, spent, isBlocking);
    }

    /// <summary>Counts the pause before this attempt as loading, if that was its cause.</summary>
    public void BeginAttempt(TimeProvider time)
    {
        if (_loadingSince is { } since)
        {
            _load += time.GetElapsedTime(since);
            _loadingSince = null;
        }
    }
}
