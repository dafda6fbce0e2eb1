using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Toystore;

/// <summary>
/// The certificate authorities that one side of a TLS connection trusts. Each one is a trust anchor, whether it is a root or an
/// intermediate: trusting an intermediate trusts what it has issued, and nothing else under its root.
/// </summary>
/// <remarks>
/// .NET only accepts self-signed anchors. It still builds and verifies a chain that ends elsewhere, so a handshake uses
/// <see cref="Policy"/>, and its callback asks <see cref="Flaws"/> about the part of the chain up to the first trusted authority.
/// </remarks>
internal sealed class TrustedAuthorities(X509Certificate2Collection authorities, TimeProvider time)
{
    private const X509ChainStatusFlags Unanchored = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    private readonly X509Certificate2Collection _authorities = authorities;

    /// <summary>The authority that expires last. The others may be old ones that are being replaced.</summary>
    public X509Certificate2? Latest => _authorities.MaxBy(static authority => authority.NotAfter);

    /// <summary>Reads the authorities in a file. Throws as <see cref="PemFile"/> does.</summary>
    public static TrustedAuthorities Read(string path, TimeProvider time) => new(PemFile.ReadCertificates(path), time);

    /// <summary>Returns a new policy for building the other side's chain.</summary>
    public X509ChainPolicy Policy()
    {
        // Nothing is downloaded from addresses in a stranger's certificate, least of all on the thread that reads the bytes of other
        // connections.
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = time.GetUtcNow().UtcDateTime,
            VerificationTimeIgnored = false,
        };
        policy.CustomTrustStore.AddRange(_authorities);
        policy.ExtraStore.AddRange(_authorities); // ahead of reissued copies that the other side may send
        return policy;
    }

    /// <summary>Returns the TLS options of a client. <paramref name="setting"/> names the authorities' file in errors.</summary>
    public SslClientAuthenticationOptions ClientOptions(string setting)
    {
        var policy = Policy();
        policy.VerificationTimeIgnored = true; // use the time of each handshake: a client may run for months
        return new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = policy,
            RemoteCertificateValidationCallback = (_, _, chain, errors) => Verify(Flaws(chain, errors), errors, setting),
        };
    }

    /// <summary>
    /// Returns what is wrong with a chain that was built under <see cref="Policy"/>; <see cref="X509ChainStatusFlags.NoError"/> if it is
    /// trusted. Host names are the caller's concern.
    /// </summary>
    public X509ChainStatusFlags Flaws(X509Chain? chain, SslPolicyErrors errors)
    {
        if ((errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None)
        {
            return X509ChainStatusFlags.NoError;
        }

        var flaws = X509ChainStatusFlags.NoError;
        foreach (var (index, element) in (chain?.ChainElements.AsEnumerable() ?? []).Index())
        {
            flaws = element.ChainElementStatus.Aggregate(flaws, static (all, one) => all | one.Status);
            if (
                index > 0
                && _authorities.Any(authority => authority.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span))
            )
            {
                // OpenSSL skips the dates of the last certificate in a partial chain.
                var now = time.GetUtcNow();
                var isCurrent = element.Certificate.NotBefore <= now && now <= element.Certificate.NotAfter;
                return (flaws & ~Unanchored) | (isCurrent ? X509ChainStatusFlags.NoError : X509ChainStatusFlags.NotTimeValid);
            }
        }

        return flaws == X509ChainStatusFlags.NoError ? X509ChainStatusFlags.PartialChain : flaws;
    }

    /// <summary>Describes the flaws of a chain, in words that follow "the certificate".</summary>
    /// <param name="flaws">The result of <see cref="Flaws"/>.</param>
    /// <param name="setting">The name of the setting that holds the authorities.</param>
    /// <param name="usage">The extended key usage that the certificate needs.</param>
    public static string Describe(X509ChainStatusFlags flaws, string setting, string usage) =>
        flaws switch
        {
            X509ChainStatusFlags.NotTimeValid => "has expired or is not valid yet: renew it and its authority, or check the clocks",
            X509ChainStatusFlags.NotValidForUsage => $"is for another purpose: it needs the extended key usage {usage}",
            _ => $"was not issued by an authority in {setting} ({flaws})",
        };

    /// <summary>True if one of the other authorities is one of these, or was issued by one.</summary>
    public bool Covers(TrustedAuthorities others) =>
        _authorities.Any(own => others._authorities.Any(other => IsAtOrAbove(own, other, others._authorities)));

    // Throws instead of returning false, after which .NET would only report that a callback has rejected the certificate.
    private static bool Verify(X509ChainStatusFlags flaws, SslPolicyErrors errors, string setting) =>
        flaws != X509ChainStatusFlags.NoError
            ? throw new AuthenticationException($"its certificate {Describe(flaws, setting, "serverAuth")}")
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            ? throw new AuthenticationException($"its certificate is for another host: {SslPolicyErrors.RemoteCertificateNameMismatch}")
        : true;

    // Keys are compared, since an authority may have several certificates.
    private bool IsAtOrAbove(X509Certificate2 own, X509Certificate2 other, X509Certificate2Collection between)
    {
        using var chain = new X509Chain { ChainPolicy = new TrustedAuthorities([own], time).Policy() };
        chain.ChainPolicy.ExtraStore.AddRange(between);
        _ = chain.Build(other);
        return own.GetPublicKeyString() == other.GetPublicKeyString()
            || chain
                .ChainElements.TakeWhile(static element =>
                    !element.ChainElementStatus.Any(static one => one.Status == X509ChainStatusFlags.NotSignatureValid)
                )
                .Any(element => element.Certificate.GetPublicKeyString() == own.GetPublicKeyString());
    }
}
