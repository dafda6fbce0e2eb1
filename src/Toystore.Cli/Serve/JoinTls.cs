using Toystore.Client;

namespace Toystore.Cli.Serve;

/// <summary>
/// Keeps a joining node that has certificates from sending its secret in plain text. It changes plain addresses to <c>https://</c> instead
/// of refusing them, because a node that joined before its cluster had TLS still starts with its first command.
/// </summary>
internal static class JoinTls
{
    /// <summary>Returns the options with which the node asks the members.</summary>
    /// <param name="client">The options as they were given. Their timeout also applies to the probe for plain HTTP.</param>
    /// <param name="isSet">Returns true if the node has the setting of that name.</param>
    /// <param name="cancellationToken">Stops the wait for a member.</param>
    public static async Task<ToystoreHttpOptions> SecureAsync(
        ToystoreHttpOptions client,
        Func<string, bool> isSet,
        CancellationToken cancellationToken
    )
    {
        Uri[] plain = [.. client.Nodes.Where(static node => node.Scheme == Uri.UriSchemeHttp)];
        if (plain.Length == 0 || (client.Token ?? client.Secret) is null)
        {
            return client;
        }

        // A cluster may use TLS only between its nodes, so a peer certificate alone says nothing about HTTP.
        var usesTls =
            client.Tls is not null
            || isSet(SettingNames.Certificate)
            || (isSet("peer-certificate") && !await ServesPlainHttpAsync(plain, client, cancellationToken));
        return usesTls ? client with { Nodes = [.. client.Nodes.Select(WithTls)] } : client;
    }

    // Asks without credentials. A member that does not answer may well require TLS.
    private static async Task<bool> ServesPlainHttpAsync(Uri[] nodes, ToystoreHttpOptions client, CancellationToken cancellationToken)
    {
        using var anonymous = new ToystoreHttpClient(
            ToystoreHttpOptions.ForCommandLine(nodes) with
            {
                Timeout = client.Timeout,
                TimeProvider = client.TimeProvider,
            }
        );
        try
        {
            await anonymous.TopologyAsync(cancellationToken);
            return true;
        }
        catch (ClusterUnreachableException e)
        {
            return e.IsRejection && e.Message != Server.Http.Problem.NeedsTls.Detail;
        }
    }

    private static Uri WithTls(Uri node) => new UriBuilder(node) { Scheme = Uri.UriSchemeHttps, Port = node.Port }.Uri;
}
