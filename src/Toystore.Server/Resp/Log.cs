using Microsoft.Extensions.Logging;

namespace Toystore.Server.Resp;

internal static partial class Log
{
    [LoggerMessage(511, LogLevel.Error, "A Redis request failed unexpectedly, and the client got an error")]
    public static partial void Failed(ILogger logger, Exception problem);

    [LoggerMessage(
        512,
        LogLevel.Warning,
        "Disconnecting the {Protocol} client {Address}, which holds {HeldMiB} MiB of requests, replies and messages. The limit for all clients together is {LimitMiB} MiB. Make it read faster or ask for less at a time, or give the node more memory"
    )]
    public static partial void Evicted(ILogger logger, string protocol, string address, long heldMiB, long limitMiB);
}
