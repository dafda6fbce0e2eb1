using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Toystore.Testing;

/// <summary>Issues certificates for tests, as files in PEM with their keys.</summary>
internal sealed class Authority : IDisposable
{
    private readonly string _directory;
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _own;

    public Authority(string directory)
    {
        _directory = directory;
        var request = new CertificateRequest("CN=authority", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        _own = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        File.WriteAllText(CertificateFile, _own.ExportCertificatePem());
    }

    /// <summary>Its own certificate, without the key.</summary>
    public string CertificateFile => Path.Combine(_directory, "authority.pem");

    /// <summary>A certificate for this machine, in a file of this name; the file's path.</summary>
    public string Issue(string name, DateTimeOffset until)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var issued = request.Create(_own, DateTimeOffset.UtcNow.AddDays(-1), until, RandomNumberGenerator.GetBytes(8));
        var path = Path.Combine(_directory, name + ".pem");
        File.WriteAllText(path, issued.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem() + "\n");
        return path;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _own.Dispose();
        _key.Dispose();
    }
}
