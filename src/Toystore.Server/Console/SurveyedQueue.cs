using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>A work queue, and the jobs that it has completed per second since the last survey; null at the first.</summary>
internal sealed record SurveyedQueue(QueueAddress Address, QueueReport Report, double? PerSecond)
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(10); // as in the alert ToystoreJobsWait

    /// <summary>The names of the schedules whose jobs no host enqueues.</summary>
    public IReadOnlyList<string> UnattendedSchedules { get; init; } = [];

    /// <summary>The timestamp of the last survey that read the whole queue, if that took many calls.</summary>
    public long? LongReadAt { get; init; }

    /// <summary>True if the hosts of another report have the same types as those of this one.</summary>
    public bool HasHostsOf(QueueReport other) => TypesOf(Report).SetEquals(TypesOf(other));

    /// <summary>Adds the stranded jobs of this report to a later one, if that has not searched the whole backlog itself.</summary>
    public QueueReport Complete(QueueReport later)
    {
        if (later.SearchedTo is null || !HasHostsOf(later))
        {
            return later;
        }

        var both = Report.Stranded.Concat(later.Stranded).GroupBy(static jobs => jobs.Type, static jobs => jobs.Count);
        return later with { Stranded = [.. both.Select(static type => new StrandedJobs(type.Key, type.Max()))], SearchedTo = null };
    }

    /// <summary>Returns the reasons why somebody should look at the queue.</summary>
    public IEnumerable<Finding> Findings()
    {
        var queue = $"The queue {Address.Name}{(Address.Database == 0 ? "" : $" of database {Address.Database}")}";
        var wait = Figures.Long(Report.LongestWait.TotalSeconds);
        if (Report.Counts.Dead > 0)
        {
            yield return new(Weight.Warning, $"{queue} has {Figures.Count(Report.Counts.Dead, "dead letter")}.", Address.DeadLettersPage);
        }

        foreach (var (type, count) in Report.Stranded)
        {
            yield return new(Weight.Warning, $"{queue} has {Figures.Count(count, "job")} of {type} that no host can run.", Address.Page);
        }

        if (Report.IsPaused)
        {
            yield return new(Weight.Warning, $"{queue} is paused.", Address.Page);
        }
        else if (Report is { IsUnattended: true, Stranded: [] })
        {
            yield return new(Weight.Warning, $"{queue} has no host, and a job has waited for {wait}.", Address.Page);
        }
        else if (Report.Stranded is [] && Report.LongestWait >= LongWait)
        {
            yield return new(Weight.Warning, $"{queue} is behind: a job has waited for {wait}.", Address.Page);
        }

        if (UnattendedSchedules.Count > 0)
        {
            var schedules = UnattendedSchedules is [var name]
                ? $"the schedule {name}"
                : Figures.Count(UnattendedSchedules.Count, "schedule");
            yield return new(Weight.Warning, $"{queue} has {schedules}, whose jobs no host enqueues.", Address.Page);
        }
    }

    private static HashSet<string> TypesOf(QueueReport report) => [.. report.Hosts.SelectMany(static host => host.Types)];
}
