using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <summary>The times that leaders have reported for a job, over all its attempts. The rest was spent waiting for a leader.</summary>
/// <param name="Load">The time spent loading keys.</param>
/// <param name="Run">The time spent running commands.</param>
/// <param name="Disk">The time spent waiting for disks.</param>
/// <param name="LoadingSince">The timestamp at which a leader last sent the job back because a key was still being loaded.</param>
internal sealed record JobTimes(TimeSpan Load, TimeSpan Run, TimeSpan Disk, long? LoadingSince)
{
    /// <summary>Adds a leader's report to the jobs of its batch. Most of them share one object.</summary>
    public static void Add(List<PendingJob> jobs, BatchTimes reported, long now)
    {
        var shared = new JobTimes(reported.Load, TimeSpan.Zero, reported.Disk, reported.IsLoading ? now : null);
        for (var index = 0; index < jobs.Count; index++)
        {
            var times = index < reported.Runs.Length ? shared with { Run = reported.Runs[index] } : shared;
            jobs[index].Times = jobs[index].Times is { } before
                ? times with
                {
                    Load = before.Load + times.Load,
                    Run = before.Run + times.Run,
                    Disk = before.Disk + times.Disk,
                }
                : times;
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
            ? new TimeSpent(seconds, times.Load.TotalSeconds, times.Run.TotalSeconds, times.Disk.TotalSeconds).Within(seconds)
            : new TimeSpent(Leader: seconds);
        var isBlocking = !job.IsTransaction && Job.CommandOf(job.Commands[0]).Waits(job.Commands[0]);
        waits.Note(job.Keys.IsEmpty ? default : job.Keys[0], pending.ArrivedAt, spent, isBlocking);
    }

    /// <summary>Returns the times with the pause before a new attempt counted as loading, if that was its cause.</summary>
    public JobTimes AtAttempt(TimeProvider time) =>
        LoadingSince is { } since ? this with { Load = Load + time.GetElapsedTime(since), LoadingSince = null } : this;
}
