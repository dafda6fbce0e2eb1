using Microsoft.Extensions.Logging;

namespace Toystore.Server;

/// <summary>Log messages about the addresses at which a node serves clients.</summary>
internal static partial class Log
{
    [LoggerMessage(530, LogLevel.Information, "Node {Node} serves {Doors}")]
    public static partial void Serves(ILogger logger, string node, string doors);

    [LoggerMessage(531, LogLevel.Error, "{Problem}")]
    public static partial void StaysClosed(ILogger logger, string problem);
}
