using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

internal static partial class Log
{
    [LoggerMessage(2500, LogLevel.Warning, "Attempt {Attempt} of job {JobId} in the queue {Queue} failed")]
    public static partial void AttemptFailed(this ILogger logger, int attempt, string jobId, string queue, Exception problem);

    [LoggerMessage(2501, LogLevel.Error, "Job {JobId} in the queue {Queue} was dead-lettered: {Error}")]
    public static partial void DeadLettered(this ILogger logger, string jobId, string queue, string error);

    [LoggerMessage(2502, LogLevel.Warning, "Cannot receive jobs from the queue {Queue}. The worker keeps trying")]
    public static partial void CannotReceive(this ILogger logger, string queue, Exception problem);

    [LoggerMessage(2503, LogLevel.Warning, "Job {JobId} in the queue {Queue} was cancelled, or its lease expired and it may run again")]
    public static partial void LeaseLost(this ILogger logger, string jobId, string queue);

    [LoggerMessage(2504, LogLevel.Warning, "Cannot store the result of job {JobId} in the queue {Queue}, so the job may run again")]
    public static partial void CannotSettle(this ILogger logger, string jobId, string queue, Exception problem);

    [LoggerMessage(2505, LogLevel.Warning, "The worker for the queue {Queue} stopped with unfinished jobs. Their leases will expire")]
    public static partial void StoppedUnfinished(this ILogger logger, string queue);

    [LoggerMessage(2507, LogLevel.Warning, "Cannot enqueue the recurring job {Name} in the queue {Queue}. This instance keeps trying")]
    public static partial void CannotRecur(this ILogger logger, string name, string queue, Exception problem);

    [LoggerMessage(
        2508,
        LogLevel.Warning,
        "The recurring job {Name} in the queue {Queue} runs only when both the day and the weekday match, where crontab runs when either "
            + "does. Use two schedules for that"
    )]
    public static partial void NeedsDayAndWeekday(this ILogger logger, string name, string queue);

    [LoggerMessage(
        2509,
        LogLevel.Warning,
        "The jobs of the queue {Queue} wait for the application to start. If it waits for one of them, set WorkerOptions.StartsEarly"
    )]
    public static partial void WaitsForStart(this ILogger logger, string queue);

    [LoggerMessage(
        2510,
        LogLevel.Warning,
        "The worker for the queue {Queue} has a ShutdownTimeout of {Timeout}, but the host cancels jobs after {HostTimeout}. Raise "
            + "HostOptions.ShutdownTimeout too"
    )]
    public static partial void HostStopsSooner(this ILogger logger, string queue, TimeSpan timeout, TimeSpan hostTimeout);

    [LoggerMessage(
        2511,
        LogLevel.Error,
        "The handler of job {JobId} in the queue {Queue} has returned, but cleaning up after it failed. The job is completed"
    )]
    public static partial void FailedAfterHandler(this ILogger logger, string jobId, string queue, Exception problem);

    [LoggerMessage(
        2513,
        LogLevel.Warning,
        "The list {Queue} has {Items} items, which the worker for the queue of that name does not get. Enqueue jobs through "
            + "GetWorkQueue, not GetQueue"
    )]
    public static partial void ListHasItems(this ILogger logger, string queue, long items);

    [LoggerMessage(
        2514,
        LogLevel.Warning,
        "Jobs of {Type} wait in the queue {Queue} ({Jobs} now), and no running host has a handler for them. Start one that has. If the "
            + "class was renamed, or the producer has another, list that name in the FormerNames of its [JobType]"
    )]
    public static partial void Stranded(this ILogger logger, string type, string queue, long jobs);

    [LoggerMessage(
        2515,
        LogLevel.Warning,
        "Cannot register this host and its job types in the queue {Queue}, so operators do not see it. This host keeps trying"
    )]
    public static partial void CannotAnnounce(this ILogger logger, string queue, Exception problem);

    [LoggerMessage(
        2516,
        LogLevel.Error,
        "The handler of job {JobId} in the queue {Queue} ignores its token after the Timeout. It is left running, beside the next attempt"
    )]
    public static partial void IgnoresTimeout(this ILogger logger, string jobId, string queue);
}
