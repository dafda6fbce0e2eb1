using System.Net.Security;
using System.Security.Cryptography;

namespace Toystore.Client;

/// <summary>The TLS options of a client's connections.</summary>
internal static class ClientTls
{
    /// <summary>Returns the TLS options that the options of a client ask for.</summary>
    /// <exception cref="ArgumentException"><see cref="ToystoreHttpOptions.Ca"/> cannot be read, or contradicts another option.</exception>
    public static SslClientAuthenticationOptions Of(ToystoreHttpOptions options)
    {
        if (options.Ca is not { } file)
        {
            return options.Tls ?? new SslClientAuthenticationOptions();
        }

        if (options.Tls is not null || options.Nodes.Any(static node => node.Scheme != Uri.UriSchemeHttps))
        {
            throw new ArgumentException("A CA needs https:// for all nodes, and cannot be combined with the option Tls.", nameof(options));
        }

        try
        {
            var tls = TrustedAuthorities.Read(file, TimeProvider.System).ClientOptions(file);
            tls.CertificateChainPolicy!.DisableCertificateDownloads = false; // as .NET's default is, for nodes that send no intermediates
            return tls;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ArgumentException($"The CA file {file} cannot be read: {problem.Message}", nameof(options), problem);
        }
    }
}
