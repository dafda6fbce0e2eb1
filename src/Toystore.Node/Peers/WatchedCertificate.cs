using System.Net.Security;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

namespace Toystore.Node.Peers;

/// <summary>
/// A TLS certificate, and the authorities that are trusted on the other side, for the endpoints or for the peers. Certificates are renewed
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
    private string _digest;
    private (SslStreamCertificateContext Shown, TrustedAuthorities? Trusted) _loaded;
    private long _checkedAt;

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
        _certificate = certificate;
        _key = key ?? certificate;
        _authority = authority;
        _time = time;
        _logger = logger;
        _digest = Digest();
        _loaded = Read();
        _checkedAt = time.GetTimestamp();
    }

    /// <summary>True if an exception says that a file cannot be read, or does not hold what it should.</summary>
    public static bool IsOfFiles(Exception problem) => problem is IOException or UnauthorizedAccessException or CryptographicException;

    /// <summary>
    /// Returns what one handshake needs: the certificate to show, and the authorities of the other side, if there are any.
    /// </summary>
    public (SslStreamCertificateContext Shown, TrustedAuthorities? Trusted) Current()
    {
        lock (_lock)
        {
            if (_time.GetElapsedTime(_checkedAt) >= Interval)
            {
                _checkedAt = _time.GetTimestamp();
                Refresh();
            }

            return _loaded;
        }
    }

    /// <summary>Returns the validity of the certificate and of the authority, under the names of their settings.</summary>
    public IEnumerable<CertificateStatus> Status(string setting, string authoritySetting)
    {
        var (shown, trusted) = Current();
        yield return new(setting, shown.TargetCertificate.NotBefore.ToUniversalTime(), shown.TargetCertificate.NotAfter.ToUniversalTime());
        if (trusted?.Latest is { } authority)
        {
            yield return new(authoritySetting, authority.NotBefore.ToUniversalTime(), authority.NotAfter.ToUniversalTime());
        }
    }

    private void Refresh()
    {
        try
        {
            var digest = Digest();
            if (digest != _digest)
            {
                _loaded = Read();
                _digest = digest;
                _logger.CertificateChanged(string.Join(", ", Files), _loaded.Shown.TargetCertificate.NotAfter.ToUniversalTime());
            }
        }
        catch (Exception problem) when (IsOfFiles(problem))
        {
            _logger.CertificateUnreadable(string.Join(", ", Files), problem.Message);
        }
    }

    private IEnumerable<string> Files => new[] { _certificate, _key, _authority }.OfType<string>().Distinct();

    // Contents are compared, not times: a renewal may redirect any link on the path, and may keep the old time.
    private string Digest() => string.Concat(Files.Select(static path => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))));

    private (SslStreamCertificateContext, TrustedAuthorities?) Read() =>
        (PemFile.ReadWithKey(_certificate, _key), _authority is null ? null : TrustedAuthorities.Read(_authority, _time));
}
