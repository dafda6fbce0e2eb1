namespace Toystore.Server;

/// <summary>
/// Options that control who may use the store that an application serves. In its configuration they are the section
/// <c>Toystore:Access</c>. The tokens apply to all endpoints, and the certificates to those of <c>AddToystoreRedis</c> and
/// <c>AddToystoreHttp</c>.
/// </summary>
public sealed class ToystoreAccessOptions
{
    /// <inheritdoc cref="ToystoreServerOptions.Tokens"/>
    public IList<string> Tokens { get; set; } = [];

    /// <inheritdoc cref="ToystoreServerOptions.Certificate"/>
    public string? Certificate { get; set; }

    /// <inheritdoc cref="ToystoreServerOptions.CertificateKey"/>
    public string? CertificateKey { get; set; }

    /// <inheritdoc cref="ToystoreServerOptions.ClientAuthority"/>
    public string? ClientAuthority { get; set; }
}
