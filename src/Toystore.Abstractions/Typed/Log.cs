using Microsoft.Extensions.Logging;

namespace Toystore;

internal static partial class TypedLog
{
    [LoggerMessage(2521, LogLevel.Warning, "A watch cannot begin, and waits for the cluster")]
    public static partial void WatchWaits(this ILogger logger, Exception problem);
}
