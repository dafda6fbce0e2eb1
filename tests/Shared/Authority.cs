using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Toystore.Testing;

/// <summary>Issues certificates for tests, as files in PEM with their keys.</summary>
internal sealed class Authority : IDisposable
{
    private readonly string _directory;
    private readonly ECDsa _key = NewKey();
    private readonly X509Certificate2 _own;
    private readonly string _chain; // what follows an issued certificate in its file: the intermediates above it

    public Authority(string directory)
        : this(directory, "authority", null, DateTimeOffset.UtcNow.AddDays(9), isAuthority: true) { }

    private Authority(string directory, string name, Authority? issuer, DateTimeOffset until, bool isAuthority)
    {
        _directory = directory;
        CertificateFile = Path.Combine(directory, name + ".pem");
        var request = new CertificateRequest("CN=" + name, _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, true));
        _own = issuer?.Sign(request, until) ?? request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), until);
        _chain = issuer is null ? "" : _own.ExportCertificatePem() + "\n" + issuer._chain;
        File.WriteAllText(CertificateFile, _own.ExportCertificatePem());
    }

    /// <summary>Its own certificate, without the key.</summary>
    public string CertificateFile { get; }

    /// <summary>Creates a key for a certificate.</summary>
    public static ECDsa NewKey()
    {
        Machine.SkipIfKeysCannotBeCreated();
        return ECDsa.Create(ECCurve.NamedCurves.nistP256);
    }

    /// <summary>An authority below this one, in the same directory. Without <paramref name="isAuthority"/> it only acts as one.</summary>
    public Authority Intermediate(string name, DateTimeOffset until, bool isAuthority = true) =>
        new(_directory, name, this, until, isAuthority);

    /// <summary>A certificate for this machine, in a file of this name; the file's path.</summary>
    public string Issue(string name, DateTimeOffset until)
    {
        using var key = NewKey();
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = Sign(request, until);
        var path = Path.Combine(_directory, name + ".pem");
        File.WriteAllText(path, issued.ExportCertificatePem() + "\n" + _chain + key.ExportPkcs8PrivateKeyPem() + "\n");
        return path;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _own.Dispose();
        _key.Dispose();
    }

    private X509Certificate2 Sign(CertificateRequest request, DateTimeOffset until) =>
        request.Create(
            _own.SubjectName,
            X509SignatureGenerator.CreateForECDsa(_key),
            DateTimeOffset.UtcNow.AddDays(-1),
            until,
            RandomNumberGenerator.GetBytes(8)
        );
}
