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

    [LoggerMessage(
        2506,
        LogLevel.Warning,
        "Job {JobId} in the queue {Queue} was enqueued as {Enqueued}, but is read as {Read}. Unless the two have the same JSON, use a "
            + "queue for each type, or register a worker for each. This is logged once"
    )]
    public static partial void OtherType(this ILogger logger, string jobId, string queue, string enqueued, string read);

    [LoggerMessage(2507, LogLevel.Warning, "Cannot enqueue the recurring job {Name} in the queue {Queue}. This instance keeps trying")]
    public static partial void CannotRecur(this ILogger logger, string name, string queue, Exception problem);

    [LoggerMessage(2508, LogLevel.Warning, "The recurring job {Name} in the queue {Queue} may not run when it is meant to. {Reason}")]
    public static partial void OtherDialect(this ILogger logger, string name, string queue, string reason);

    [LoggerMessage(
        2509,
        LogLevel.Warning,
        "The jobs of the queue {Queue} wait for the application to start. If it waits for one of them, set WorkerOptions.StartsEarly"
    )]
    public static partial void WaitsForStart(this ILogger logger, string queue);

    [LoggerMessage(2510, LogLevel.Warning, "An option of the worker for the queue {Queue} may not do what is meant. {Reason}")]
    public static partial void DoubtfulOption(this ILogger logger, string queue, string reason);

    [LoggerMessage(
        2511,
        LogLevel.Error,
        "The handler of job {JobId} in the queue {Queue} has returned, but cleaning up after it failed. The job is completed"
    )]
    public static partial void FailedAfterHandler(this ILogger logger, string jobId, string queue, Exception problem);

    [LoggerMessage(
        2512,
        LogLevel.Warning,
        "Jobs of {Type} in the queue {Queue} have several handlers ({Handlers}), and each job goes to only one of them. Use a queue for each"
    )]
    public static partial void SeveralHandlers(this ILogger logger, string type, string queue, string handlers);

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
            + "class was renamed, list the old name in the FormerNames of its [JobType]"
    )]
    public static partial void Stranded(this ILogger logger, string type, string queue, long jobs);

    [LoggerMessage(
        2515,
        LogLevel.Warning,
        "Cannot register this host's job types in the queue {Queue}, so a host with one handler may take them. This host keeps trying"
    )]
    public static partial void CannotAnnounce(this ILogger logger, string queue, Exception problem);

    [LoggerMessage(
        2516,
        LogLevel.Error,
        "The handler of job {JobId} in the queue {Queue} ignores its token after the Timeout. It is left running, beside the next attempt"
    )]
    public static partial void IgnoresTimeout(this ILogger logger, string jobId, string queue);
}
