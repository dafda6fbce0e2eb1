using Microsoft.Extensions.Logging;
using Toystore.Core.Placement;

namespace Toystore.Node.Eviction;

internal static partial class Log
{
    [LoggerMessage(
        2400,
        LogLevel.Warning,
        "The cache of {Cache} is beyond its size and cannot evict, so it may grow. Last error: {Problem}"
    )]
    public static partial void EvictionStalled(this ILogger logger, CacheMark cache, string problem);

    [LoggerMessage(2401, LogLevel.Information, "The cache of {Cache} is shrinking again")]
    public static partial void EvictionResumed(this ILogger logger, CacheMark cache);

    [LoggerMessage(2402, LogLevel.Error, "Eviction failed unexpectedly, and will be tried again")]
    public static partial void EvictionFailed(this ILogger logger, Exception problem);
}
