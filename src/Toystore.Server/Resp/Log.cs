using Microsoft.Extensions.Logging;

namespace Toystore.Server.Resp;

internal static partial class Log
{
    [LoggerMessage(
        511,
        LogLevel.Error,
        "A request of a Redis client failed in a way that should not be possible; the client was answered with an error"
    )]
    public static partial void Failed(ILogger logger, Exception problem);

    [LoggerMessage(
        512,
        LogLevel.Warning,
        "Disconnects the Redis client {Address}, which holds {HeldMiB} MiB of requests, replies and messages, since all clients together may hold {LimitMiB} MiB. Have it read faster or ask for less at a time, or give the node more memory"
    )]
    public static partial void Evicted(ILogger logger, string address, long heldMiB, long limitMiB);
}
