using Microsoft.Extensions.Logging;

namespace Toystore.Node.Backup;

internal static partial class Log
{
    [LoggerMessage(2000, LogLevel.Information, "The backup {Id} has {Keys} keys, and has added {Bytes} bytes to {Place}")]
    public static partial void Made(this ILogger logger, string id, long keys, long bytes, Archive place);

    [LoggerMessage(2001, LogLevel.Warning, "The backup {Id} may lack writes in {Slots} slots: {Reason}. Bring these members back")]
    public static partial void Incomplete(this ILogger logger, string id, int slots, string reason);

    [LoggerMessage(2002, LogLevel.Warning, "A backup to {Place} has failed: {Problem} This node tries again when one is due")]
    public static partial void Failed(this ILogger logger, Archive place, string problem);
}
