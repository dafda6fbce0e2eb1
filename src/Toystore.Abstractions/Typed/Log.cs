using Microsoft.Extensions.Logging;

namespace Toystore;

internal static partial class TypedLog
{
    [LoggerMessage(
        2520,
        LogLevel.Warning,
        "{Type} is stored, but these members will not be read back: {Members}. {Remedy}. This is logged once"
    )]
    public static partial void LosesMembers(this ILogger logger, Type type, string members, string remedy);

    [LoggerMessage(2521, LogLevel.Warning, "A watch cannot begin, and waits for the cluster")]
    public static partial void WatchWaits(this ILogger logger, Exception problem);
}
