using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Toystore.Cli.Serve;
using Toystore.Client;

namespace Toystore.Cli;

/// <summary>
/// The credentials that the verbs show to nodes, and the authority whose certificates they trust. Tokens and secrets are read from the
/// environment alone, because every user of the machine can read a command line.
/// </summary>
internal sealed class ClientAccess(Func<string, string?> environment)
{
    private const string AuthorityVariable = "TOYSTORE_CA";
    private const string UserVariable = "TOYSTORE_USER";
    private const string SecretVariable = "TOYSTORE_SECRET";
    private const string CertificateVariable = "TOYSTORE_CLIENT_CERTIFICATE";

    private readonly Option<string?> _authority = new("--ca")
    {
        Description =
            $"Believe nodes with a certificate of this authority, in PEM, and no others. [{AuthorityVariable}; default: those that the system knows]",
        HelpName = "FILE",
        Recursive = true,
    };
    private readonly Option<string?> _certificate = new("--client-certificate")
    {
        Description = $"Show the nodes this certificate, in PEM with its key. [{CertificateVariable}]",
        HelpName = "FILE",
        Recursive = true,
    };

    /// <summary>Adds the options to all verbs.</summary>
    public void AddTo(RootCommand root)
    {
        root.Add(_authority);
        root.Add(_certificate);
    }

    /// <summary>Returns the options with the token and certificates that this command line and the environment name.</summary>
    /// <exception cref="UsageException">A file or the token cannot be used.</exception>
    public ToystoreHttpOptions Over(ToystoreHttpOptions options, ParseResult parsed)
    {
        var authority = parsed.GetValue(_authority) ?? NotEmpty(environment(AuthorityVariable));
        var certificate = parsed.GetValue(_certificate) ?? NotEmpty(environment(CertificateVariable));
        var tls = authority is null && certificate is null ? null : Tls(authority, certificate);
        var token = new EnvironmentSettings(environment).Find(SettingNames.Token) is [var first, ..] ? first : null;
        var (user, secret) = (NotEmpty(environment(UserVariable)), NotEmpty(environment(SecretVariable)));
        if (user is null && secret is not null)
        {
            throw new UsageException($"{SecretVariable} is set, and {UserVariable} is not: say whose secret it is.");
        }

        try
        {
            return options with { Token = token?.Text, User = user, Secret = secret, Tls = tls };
        }
        catch (ArgumentException problem)
        {
            throw new UsageException($"{token?.Origin}: {problem.Message}");
        }
    }

    private SslClientAuthenticationOptions Tls(string? authority, string? certificate)
    {
        var tls = new SslClientAuthenticationOptions();
        if (authority is not null)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(Read(_authority, authority, static file =>
                {
                    var certificates = new X509Certificate2Collection();
                    certificates.ImportFromPemFile(file);
                    return certificates.Count > 0
                        ? certificates
                        : throw new CryptographicException(
                            "it has no certificate in PEM. If it is one in DER: openssl x509 -inform DER -in FILE -out ca.pem"
                        );
                }));
        }

        if (certificate is not null)
        {
            using var pem = Read(_certificate, certificate, static file => X509Certificate2.CreateFromPemFile(file));
            tls.ClientCertificates = [X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null)];
        }

        return tls;
    }

    private static T Read<T>(Option<string?> option, string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new UsageException($"{option.Name} {file}: {problem.Message}");
        }
    }

    private static string? NotEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
