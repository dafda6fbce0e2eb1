using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Toystore.Server.Access;
using Toystore.Server.Http;

namespace Toystore.Server;

/// <summary>The answers to connections that have a <see cref="TlsRefusal"/>, in each protocol.</summary>
internal static class TlsRefusals
{
    /// <summary>
    /// Answers their HTTP requests with the reason. Must be the first middleware. The health checks pass: they need no credentials, and
    /// probes must keep working when TLS is turned on.
    /// </summary>
    public static void UseTlsRefusals(this IApplicationBuilder app) =>
        app.Use(static next =>
            context =>
                context.Features.Get<TlsRefusal>() is not { } refusal
                || Target.Of(context).Path is "/health/live" or "/health/startup" or "/health/ready" or "/health/writable"
                    ? next(context)
                    : RefuseAsync(context, refusal)
        );

    /// <summary>Answers them with a Redis error, and closes them. Must follow <see cref="EndpointTls.Protect"/>.</summary>
    public static void UseRedisTlsRefusals(this ListenOptions listen) =>
        listen.Use(static next =>
            connection => connection.Features.Get<TlsRefusal>() is { } refusal ? RefuseAsync(connection, refusal) : next(connection)
        );

    private static async Task RefuseAsync(HttpContext context, TlsRefusal refusal)
    {
        context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose(); // the next one may have a better certificate
        await Answer.Problem(
            context,
            refusal is TlsRefusal.Certificate certificate ? Problem.RefusedCertificate(certificate.Sentence) : Problem.NeedsTls
        );
    }

    private static async Task RefuseAsync(ConnectionContext connection, TlsRefusal refusal)
    {
        var error = refusal is TlsRefusal.Certificate certificate
            ? $"WRONGPASS {certificate.Sentence}"
            : "ERR This node requires TLS: use rediss://, redis-cli --tls, or ssl=true.";
        _ = await EndpointTls.PeekAsync(connection, TimeProvider.System); // a client only reads after it has sent a request
        await connection.Transport.Output.WriteAsync(Encoding.UTF8.GetBytes($"-{error}\r\n"));
    }
}
