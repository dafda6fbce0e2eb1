namespace Toystore.Client;

/// <summary>Deals with the schemes of nodes' addresses, and with their parts beyond the host and port.</summary>
internal static class NodeAddresses
{
    /// <summary>Returns an address with only its scheme, host and port, which is safe to show.</summary>
    public static Uri Bare(Uri node) =>
        node.IsAbsoluteUri ? new Uri(node.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)) : node;

    /// <summary>Returns the addresses, all with TLS if one has it or it is required, since each of them is sent the same secret.</summary>
    public static IReadOnlyList<Uri> WithOneScheme(IReadOnlyList<Uri> nodes, bool requiresTls = false) =>
        requiresTls || nodes.Any(static node => node.Scheme == Uri.UriSchemeHttps) ? [.. nodes.Select(WithTls)] : nodes;

    /// <summary>Returns options with bare addresses of one scheme, which log in as the addresses say.</summary>
    /// <exception cref="ArgumentException">An address has a path or a query, or a login that contradicts another.</exception>
    public static ToystoreHttpOptions Normalize(ToystoreHttpOptions given)
    {
        var options = given with { Nodes = WithOneScheme([.. given.Nodes.Select(Bare)]) };
        string? usedLogin = null;
        foreach (var node in given.Nodes)
        {
            if (node.PathAndQuery != "/" || node.Fragment.Length > 0)
            {
                throw new ArgumentException(
                    $"The address of the node at {Bare(node)} has a path or a query. A node serves at the root, so remove it. To use a database, call InDatabase."
                );
            }

            if (node.UserInfo.Length == 0 || node.UserInfo == usedLogin)
            {
                continue;
            }

            var loggedIn = usedLogin is null ? WithLogin(options, node.UserInfo) : null;
            options = loggedIn
                ?? throw new ArgumentException(
                    $"The address of the node at {Bare(node)} has a login, and another one is given too. All nodes get the same login, so remove one of them."
                );
            usedLogin = node.UserInfo;
        }

        return options;
    }

    private static Uri WithTls(Uri node) =>
        node.Scheme == Uri.UriSchemeHttp
            ? new UriBuilder(node) { Scheme = Uri.UriSchemeHttps, Port = node.IsDefaultPort ? -1 : node.Port }.Uri
            : node;

    // Returns null if the options contradict the login. As in Redis' URLs, a password without a user is a token.
    private static ToystoreHttpOptions? WithLogin(ToystoreHttpOptions options, string login)
    {
        var parts = login.Split(':', 2);
        var user = Uri.UnescapeDataString(parts[0]);
        var password = parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : null;
        return options switch
        {
            { User: not null } => null,
            _ when password is null => options with { User = user, Secret = options.Secret ?? options.Token, Token = null },
            { Secret: not null } or { Token: not null } or { CurrentSecret: not null } => null,
            _ when user.Length == 0 => options with { Token = password },
            _ => options with { User = user, Secret = password },
        };
    }
}
