using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace Toystore.Node.Peers;

/// <summary>
/// A TLS certificate, and the authorities that are trusted on the other side, for the doors or for the peers. Certificates are renewed
/// every few weeks, so a handshake has the files read again if they have changed, at most every 10 s. If one of them cannot be read, all
/// that was read before stays in use.
/// </summary>
internal sealed class WatchedCertificate
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly string _certificate;
    private readonly string _key;
    private readonly string? _authority;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Lock _lock = new(); // guards the three fields below
    private (DateTime, DateTime, DateTime?) _written;
    private (SslStreamCertificateContext Shown, X509Certificate2Collection? Authorities) _read;
    private long _looked;

    /// <param name="certificate">The path of a PEM file with the certificate, and the rest of its chain.</param>
    /// <param name="key">The path of its key; null if that is in the same file.</param>
    /// <param name="authority">The path of a PEM file with one or more authorities; null if the other side shows no certificate.</param>
    /// <param name="time">The clock by which certificates end.</param>
    /// <param name="logger">Logs changes of the files.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to a file is denied.</exception>
    /// <exception cref="CryptographicException">A file is no certificate, or the key belongs to another certificate.</exception>
    public WatchedCertificate(string certificate, string? key, string? authority, TimeProvider time, ILogger logger)
    {
        (_certificate, _key, _authority, _time, _logger) = (certificate, key ?? certificate, authority, time, logger);
        (_written, _read, _looked) = (Written(), Read(), time.GetTimestamp());
    }

    /// <summary>True if an exception says that a file cannot be read, or does not hold what it should.</summary>
    public static bool IsOfFiles(Exception problem) => problem is IOException or UnauthorizedAccessException or CryptographicException;

    /// <summary>Reads the authorities in a PEM file, of which there must be one at least. Throws as the constructor does.</summary>
    public static X509Certificate2Collection ReadAuthorities(string path)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPemFile(path);
        return authorities.Count > 0 ? authorities : throw new CryptographicException($"{path} has no certificate in PEM.");
    }

    /// <summary>
    /// Returns what one handshake needs: the certificate to show, and the policy for that of the other side, null without authorities.
    /// </summary>
    public (SslStreamCertificateContext Shown, X509ChainPolicy? Trust) Current()
    {
        lock (_lock)
        {
            if (_time.GetElapsedTime(_looked) >= Interval)
            {
                _looked = _time.GetTimestamp();
                Refresh();
            }

            return (_read.Shown, _read.Authorities is { } authorities ? Policy(authorities) : null);
        }
    }

    private X509ChainPolicy Policy(X509Certificate2Collection authorities)
    {
        // Nothing is downloaded from addresses in a stranger's certificate, least of all on the thread that reads the bytes of other
        // connections.
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
            VerificationTime = _time.GetUtcNow().UtcDateTime,
            VerificationTimeIgnored = false,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    private void Refresh()
    {
        try
        {
            if (Written() is var written && written != _written)
            {
                (_read, _written) = (Read(), written);
                _logger.CertificateChanged(Files, _read.Shown.TargetCertificate.NotAfter.ToUniversalTime());
            }
        }
        catch (Exception problem) when (IsOfFiles(problem))
        {
            _logger.CertificateUnreadable(Files, problem.Message);
        }
    }

    private string Files => string.Join(", ", new[] { _certificate, _key, _authority }.OfType<string>().Distinct());

    private (DateTime, DateTime, DateTime?) Written() =>
        (Written(_certificate), Written(_key), _authority is null ? null : Written(_authority));

    // Follows links to the file itself: a renewal often replaces the file that a link leads to, and the link keeps its old time.
    private static DateTime Written(string path) =>
        File.ResolveLinkTarget(path, returnFinalTarget: true)?.LastWriteTimeUtc ?? File.GetLastWriteTimeUtc(path);

    private (SslStreamCertificateContext, X509Certificate2Collection?) Read()
    {
        using var pem = ReadWithKey();
        var own = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null); // Windows takes no key that is in memory only
        var chain = new X509Certificate2Collection();
        chain.ImportFromPemFile(_certificate);
        return (SslStreamCertificateContext.Create(own, chain, offline: true), _authority is null ? null : ReadAuthorities(_authority));
    }

    private X509Certificate2 ReadWithKey()
    {
        try
        {
            return X509Certificate2.CreateFromPemFile(_certificate, _key);
        }
        catch (ArgumentException problem) // which is how .NET reports an elliptic key of another certificate
        {
            throw new CryptographicException($"The key in {_key} is not that of the certificate in {_certificate}.", problem);
        }
    }
}
