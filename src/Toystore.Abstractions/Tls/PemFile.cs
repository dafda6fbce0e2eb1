using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Toystore;

/// <summary>
/// Reads certificates in PEM. Every file may hold a chain. The methods throw <see cref="IOException"/> or
/// <see cref="UnauthorizedAccessException"/> if a file cannot be read, and <see cref="CryptographicException"/> if its contents are wrong.
/// </summary>
internal static class PemFile
{
    /// <summary>Reads all certificates in a file, which must have at least one.</summary>
    public static X509Certificate2Collection ReadCertificates(string path)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(path);
        return certificates.Count > 0
            ? certificates
            : throw new CryptographicException(
                $"{path} has no PEM certificate. To convert one from DER: openssl x509 -inform DER -in FILE -out FILE.pem."
            );
    }

    /// <summary>Reads the certificate to present in handshakes: the first one in its file, with the others as its chain.</summary>
    /// <param name="certificate">The path of the certificates.</param>
    /// <param name="key">The path of the private key, which may be the same file.</param>
    public static SslStreamCertificateContext ReadWithKey(string certificate, string key)
    {
        var chain = ReadCertificates(certificate);
        try
        {
            using var pem = X509Certificate2.CreateFromPemFile(certificate, key);
            var own = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null); // Windows rejects ephemeral keys
            return SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        catch (ArgumentException problem) // which is how .NET reports an elliptic key of another certificate
        {
            throw new CryptographicException($"The key in {key} does not match the first certificate in {certificate}.", problem);
        }
    }
}
