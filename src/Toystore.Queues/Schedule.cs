using System.Globalization;

namespace Toystore.Queues;

/// <summary>A recurring job of one host.</summary>
/// <param name="Queue">The queue that gets its jobs.</param>
/// <param name="Name">The name of the schedule in its queue.</param>
/// <param name="Cron">The times of its occurrences.</param>
/// <param name="CreateJob">Makes the job for an occurrence, with the given id. It runs the application's code.</param>
internal sealed record Schedule(QueueCommands Queue, string Name, CronSchedule Cron, Func<DateTimeOffset, string, NewJob> CreateJob)
{
    /// <summary>Returns the occurrence at a time, with its job.</summary>
    public Occurrence At(DateTimeOffset due) =>
        new(this, due, CreateJob(due, string.Create(CultureInfo.InvariantCulture, $"{Name}:{due.UtcDateTime:s}Z")));

    /// <summary>Returns the occurrence that an operator has triggered at a time, with its job.</summary>
    public Occurrence TriggeredAt(DateTimeOffset time)
    {
        var id = string.Create(CultureInfo.InvariantCulture, $"{Name}:triggered:{time.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fff}Z");
        return new(this, time, CreateJob(time, id)) { IsTriggered = true };
    }
}

/// <summary>The job that a schedule has at one time.</summary>
internal sealed record Occurrence(Schedule Schedule, DateTimeOffset Due, NewJob Job)
{
    /// <summary>True if an operator has asked for this job.</summary>
    public bool IsTriggered { get; init; }
}
