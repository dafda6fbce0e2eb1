using System.CommandLine;
using System.Net.Security;
using Toystore.Cli.Serve;
using Toystore.Client;
using Toystore.Node.Peers;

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
            $"Use TLS, and trust only nodes with a certificate from this CA (PEM). [{AuthorityVariable}; default: the system's CAs]",
        HelpName = "FILE",
        Recursive = true,
    };
    private readonly Option<string?> _certificate = new("--client-certificate")
    {
        Description = $"The client certificate to present to the nodes (PEM, with its chain and key). [{CertificateVariable}]",
        HelpName = "FILE",
        Recursive = true,
    };

    /// <summary>Adds the options to all verbs.</summary>
    public void AddTo(RootCommand root)
    {
        root.Add(_authority);
        root.Add(_certificate);
    }

    /// <summary>Returns true if this command line or the environment names a CA or a client certificate.</summary>
    public bool HasCertificates(ParseResult parsed) => (AuthorityOf(parsed) ?? CertificateOf(parsed)) is not null;

    /// <summary>Returns the options with the token and certificates that this command line and the environment name.</summary>
    /// <exception cref="UsageException">A file or the token cannot be used.</exception>
    public ToystoreHttpOptions Over(ToystoreHttpOptions options, ParseResult parsed)
    {
        var authority = AuthorityOf(parsed);
        var certificate = CertificateOf(parsed);
        var tls = authority is null && certificate is null ? null : Tls(authority, certificate);
        var token = new EnvironmentSettings(environment).Find(SettingNames.Token) is [var first, ..] ? first : null;
        var user = NotEmpty(environment(UserVariable));
        var secret = NotEmpty(environment(SecretVariable));
        if (user is null && secret is not null)
        {
            throw new UsageException($"{SecretVariable} is set, but {UserVariable} is not. Set it to the user that the secret belongs to.");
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

    private string? AuthorityOf(ParseResult parsed) => parsed.GetValue(_authority) ?? NotEmpty(environment(AuthorityVariable));

    private string? CertificateOf(ParseResult parsed) => parsed.GetValue(_certificate) ?? NotEmpty(environment(CertificateVariable));

    private SslClientAuthenticationOptions Tls(string? authority, string? certificate)
    {
        var tls = authority is null
            ? new SslClientAuthenticationOptions()
            : Read(_authority, authority, static file => TrustedAuthorities.Read(file, TimeProvider.System)).ClientOptions(_authority.Name);
        if (certificate is not null)
        {
            tls.ClientCertificateContext = Read(_certificate, certificate, static file => PemFile.ReadWithKey(file, file));
        }

        return tls;
    }

    private static T Read<T>(Option<string?> option, string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception problem) when (WatchedCertificate.IsOfFiles(problem))
        {
            throw new UsageException($"{option.Name}: {problem.Message}");
        }
    }

    private static string? NotEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;
}
