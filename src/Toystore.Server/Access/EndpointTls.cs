using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Toystore.Node.Peers;

namespace Toystore.Server.Access;

/// <summary>
/// TLS for clients. A client that speaks no TLS, or whose certificate is refused, would only see its connection close, and could not tell
/// that from a crash in the middle of a write. So its connection goes on with a <see cref="TlsRefusal"/>, and the protocol answers with the
/// reason instead of serving it.
/// </summary>
/// <param name="certificate">The node's certificate, and the authorities of its clients.</param>
/// <param name="authoritySetting">The name of the setting that holds those authorities, for messages.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Logs refused certificates.</param>
internal sealed class EndpointTls(WatchedCertificate certificate, string authoritySetting, TimeProvider time, ILogger logger)
{
    private const byte HandshakeRecord = 0x16; // the first byte of every TLS connection

    private static readonly TimeSpan FirstByteTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromSeconds(10);

    private long _warned; // the timestamp of the last warning; 0 before the first

    /// <summary>Makes an address require TLS. Its protocol must serve no connection that has a <see cref="TlsRefusal"/>.</summary>
    public void Protect(ListenOptions listen)
    {
        ConnectionDelegate? protocol = null; // Kestrel builds its pipeline from the end, so the last step sets this for the first
        listen.Use(handshake => connection => SortAsync(connection, handshake, protocol!));
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = context => ValueTask.FromResult(Handshake(context.Connection)) });
        listen.Use(next =>
        {
            protocol = next;
            return connection =>
            {
                if (connection.Features.Get<TlsRefusal>() is not null)
                {
                    connection.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature()); // hides the refused certificate
                }

                return next(connection);
            };
        });
    }

    /// <summary>Returns a client's first byte without consuming it; null if the client leaves, or is silent for 10 s.</summary>
    public static async Task<byte?> PeekAsync(ConnectionContext connection, TimeProvider time)
    {
        using var timeout = new CancellationTokenSource(FirstByteTimeout, time);
        try
        {
            var bytes = (await connection.Transport.Input.ReadAsync(timeout.Token)).Buffer;
            var first = bytes.IsEmpty ? default(byte?) : bytes.FirstSpan[0];
            connection.Transport.Input.AdvanceTo(bytes.Start);
            return first;
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            return null;
        }
    }

    private async Task SortAsync(ConnectionContext connection, ConnectionDelegate handshake, ConnectionDelegate protocol)
    {
        switch (await PeekAsync(connection, time))
        {
            case null:
                break;
            case HandshakeRecord:
                await handshake(connection);
                break;
            default:
                connection.Features.Set<TlsRefusal>(new TlsRefusal.Plaintext());
                await protocol(connection);
                break;
        }
    }

    private SslServerAuthenticationOptions Handshake(ConnectionContext connection)
    {
        var (own, trusted) = certificate.Current();
        return new()
        {
            ServerCertificateContext = own,
            ClientCertificateRequired = trusted is not null,
            CertificateChainPolicy = trusted?.Policy(),
            AllowTlsResume = trusted is null, // a resumed session is not checked against a new authority
            RemoteCertificateValidationCallback = (_, shown, chain, errors) =>
            {
                // A client without a certificate may have a token.
                if (shown is not null && trusted?.Flaws(chain, errors) is { } flaws and not X509ChainStatusFlags.NoError)
                {
                    Refuse(connection, shown, TrustedAuthorities.Describe(flaws, authoritySetting, "clientAuth"));
                }

                return shown is null || trusted is not null;
            },
        };
    }

    private void Refuse(ConnectionContext connection, X509Certificate shown, string reason)
    {
        connection.Features.Set<TlsRefusal>(new TlsRefusal.Certificate(reason));
        var last = Volatile.Read(ref _warned);
        if (
            (last == 0 || time.GetElapsedTime(last) >= BetweenWarnings)
            && Interlocked.CompareExchange(ref _warned, time.GetTimestamp(), last) == last
        )
        {
            logger.CertificateRefused(shown.Subject, connection.RemoteEndPoint, reason);
        }
    }
}
