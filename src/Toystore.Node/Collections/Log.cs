using Microsoft.Extensions.Logging;

namespace Toystore.Node.Collections;

internal static partial class Log
{
    [LoggerMessage(
        2300,
        LogLevel.Warning,
        "The collections in use do not fit into {CapacityMiB} MiB of memory. Commands waited for {ReloadedMiB} MiB to be loaded again "
            + "within a minute. Give the voters more memory, or trim the largest collections"
    )]
    public static partial void CollectionsDoNotFit(this ILogger logger, long capacityMiB, long reloadedMiB);
}
