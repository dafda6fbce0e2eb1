using System.Net;
using Microsoft.Extensions.Logging;

namespace Toystore.Server.Access;

/// <summary>Log messages about clients that are not admitted.</summary>
internal static partial class Log
{
    [LoggerMessage(523, LogLevel.Warning, "Refused the client certificate '{Subject}' from {Remote}: it {Reason}")]
    public static partial void CertificateRefused(this ILogger logger, string subject, EndPoint? remote, string reason);
}
