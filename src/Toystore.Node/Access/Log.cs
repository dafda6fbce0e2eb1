using Microsoft.Extensions.Logging;

namespace Toystore.Node.Access;

internal static partial class Log
{
    [LoggerMessage(1900, LogLevel.Information, "{Line}")]
    public static partial void Audited(this ILogger logger, string line);

    [LoggerMessage(1901, LogLevel.Warning, "The audit log cannot be written: {Problem} Its lines wait in memory; look at the disk")]
    public static partial void AuditNotWritten(this ILogger logger, string problem);

    [LoggerMessage(
        1902,
        LogLevel.Warning,
        "Most members have not answered for {Age}, so users may have changed: only tokens and users with the flag offline are let in"
    )]
    public static partial void UsersStale(this ILogger logger, TimeSpan age);

    [LoggerMessage(1903, LogLevel.Information, "Most members answer, so all users are let in")]
    public static partial void UsersFresh(this ILogger logger);
}
