using Microsoft.Extensions.Logging;

namespace Toystore.Caching;

internal static partial class Log
{
    [LoggerMessage(
        EventId = 3,
        Level = LogLevel.Warning,
        Message = "A sliding expiration could not be renewed, so cache entries may expire while in use"
    )]
    public static partial void CannotRenew(this ILogger logger, Exception problem);
}
