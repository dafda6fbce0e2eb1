using Microsoft.Extensions.Logging;

namespace Toystore.Client;

internal static partial class Log
{
    [LoggerMessage(3000, LogLevel.Warning, "Calls avoid the node at {Node}: {Reason}")]
    public static partial void LeftNode(this ILogger logger, Uri node, string reason);

    [LoggerMessage(3001, LogLevel.Information, "The node at {Node} is ready again, and gets calls")]
    public static partial void ReturnedToNode(this ILogger logger, Uri node);

    [LoggerMessage(3003, LogLevel.Warning, "The client failed to probe a node or to look for members. It tries again later")]
    public static partial void BackgroundWorkFailed(this ILogger logger, Exception problem);
}
