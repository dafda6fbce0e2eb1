using Microsoft.Extensions.Logging;

namespace Toystore.EntityFrameworkCore;

internal static partial class Log
{
    [LoggerMessage(
        3100,
        LogLevel.Warning,
        "Cannot move jobs from the outbox of {Context} to {Target}. They stay there, and the relay keeps trying"
    )]
    public static partial void CannotRelay(this ILogger logger, string context, string target, Exception problem);

    [LoggerMessage(3101, LogLevel.Warning, "The jobs in the outbox of {Context} wait for the application to start")]
    public static partial void RelayWaitsForStart(this ILogger logger, string context);

    [LoggerMessage(
        3102,
        LogLevel.Warning,
        "Job {Job} is too large for the queue {Queue}. It stays in the outbox of {Context} until the limit is raised, or it is withdrawn"
    )]
    public static partial void PassedOver(this ILogger logger, string job, string queue, string context, Exception problem);

    [LoggerMessage(
        3103,
        LogLevel.Warning,
        "Cannot list the databases of {Context}. The relay serves those that it knows, and keeps trying"
    )]
    public static partial void CannotList(this ILogger logger, string context, Exception problem);
}
