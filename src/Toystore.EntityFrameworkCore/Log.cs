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
}
