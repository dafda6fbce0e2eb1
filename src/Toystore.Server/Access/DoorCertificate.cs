using System.Net.Security;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Toystore.Node.Peers;

namespace Toystore.Server.Access;

/// <summary>The TLS handshake of the doors.</summary>
internal static class DoorCertificate
{
    /// <summary>Makes an address accept only connections that speak TLS.</summary>
    public static void Protect(this WatchedCertificate certificate, ListenOptions listen) =>
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(Handshake(certificate)) });

    private static SslServerAuthenticationOptions Handshake(WatchedCertificate certificate)
    {
        var (own, trust) = certificate.Current();
        return new()
        {
            ServerCertificateContext = own,
            ClientCertificateRequired = trust is not null,
            CertificateChainPolicy = trust,
            AllowTlsResume = trust is null, // a resumed session is not checked against a new authority
            RemoteCertificateValidationCallback = static (_, shown, _, errors) => shown is null || errors == SslPolicyErrors.None, // clients without one may have a token
        };
    }
}
