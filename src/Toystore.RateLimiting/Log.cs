using Microsoft.Extensions.Logging;

namespace Toystore.RateLimiting;

internal static partial class Log
{
    [LoggerMessage(2600, LogLevel.Warning, "The cluster cannot count requests for the rate limit {Name}, so they are {Decision}")]
    public static partial void CannotCount(this ILogger logger, string name, string decision, Exception problem);
}
