using Microsoft.AspNetCore.Http;
using Toystore.Node.Access;
using Toystore.Server.Access;
using Toystore.Server.Console;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Server;

/// <summary>Options of a node's server: its addresses, and the clients that it admits.</summary>
public sealed record ToystoreServerOptions
{
    /// <summary>The address for HTTP, with the web console at <c>/console</c>.</summary>
    public required Endpoint Http { get; init; }

    /// <summary>The address for Redis clients; null for none.</summary>
    public Endpoint? Redis { get; init; }

    /// <summary>
    /// The tokens that admit clients. A client that sends one may do everything: as a bearer token or a password over HTTP, as the password
    /// of <c>AUTH</c> in the Redis protocol. Each has 16 to 256 visible ASCII characters other than commas and semicolons. Several are
    /// valid at a time, so that one can replace another. If there are none, and no <see cref="ClientAuthority"/>, clients need not
    /// authenticate, and the server may listen only on loopback addresses, until the cluster has users.
    /// </summary>
    public IReadOnlyList<string> Tokens { get; init; } = [];

    /// <summary>
    /// The path of a PEM file with the server's certificate, and the rest of its chain. HTTP and Redis clients must use TLS then. The file
    /// is read again when it has changed. Null for no TLS.
    /// </summary>
    public string? Certificate { get; init; }

    /// <summary>The path of the file with the certificate's key; null if the key is in the same file as the certificate.</summary>
    public string? CertificateKey { get; init; }

    /// <summary>
    /// The path of a PEM file with a certificate authority: clients with a certificate from that authority need no token. Null for none.
    /// Requires <see cref="Certificate"/>.
    /// </summary>
    public string? ClientAuthority { get; init; }

    /// <summary>The handler of <c>GET /metrics</c>; null for none.</summary>
    public RequestDelegate? Metrics { get; init; }

    /// <summary>
    /// The local cluster of <c>toystore dev</c> that the node belongs to, for the console's page Play; null for every other node.
    /// </summary>
    internal ILocalCluster? Local { get; init; }

    /// <summary>True if clients have to authenticate.</summary>
    internal bool AsksWho => Tokens.Count > 0 || ClientAuthority is not null;

    /// <summary>The names of the access settings as the user knows them, for messages.</summary>
    internal AccessNames Names { get; init; } = AccessNames.CommandLine;

    /// <summary>The reason why endpoints that others reach let nobody in while the cluster has no users, and what to do.</summary>
    internal string ClosedWithoutUsers =>
        $"Other machines can reach this node, but it has no token and the cluster has no user who can log in, so it refuses all clients. Restart it with a token in {Names.Token}, or add a user at another member.";

    /// <summary>Returns the access control of these endpoints in front of a node.</summary>
    internal EndpointAccess AccessTo(NodeAccess node, TimeProvider time)
    {
        node.TakesToken |= Tokens.Count > 0;
        node.TakesCertificates |= ClientAuthority is not null;
        var isOpen = !AsksWho && !Unguarded().Any();
        return new EndpointAccess(Tokens, node, time)
        {
            IsOpen = isOpen,
            ChecksHost = isOpen,
            ClosedWithoutUsers = isOpen || AsksWho ? null : ClosedWithoutUsers,
            TakesCertificates = ClientAuthority is not null,
            LocalToken = Local?.Token,
        };
    }

    /// <summary>Returns the problems of these options, in sentences.</summary>
    internal IEnumerable<string> Problems()
    {
        if (!Tokens.All(EndpointAccess.IsToken))
        {
            yield return Names.InvalidToken;
        }

        if (Certificate is null && (CertificateKey ?? ClientAuthority) is not null)
        {
            yield return $"A certificate key or a client authority needs a server certificate: {Names.Certificate} FILE.";
        }
    }

    /// <summary>Returns the problems that these options have unless the cluster has users: addresses that anybody could use.</summary>
    internal IEnumerable<string> Unguarded()
    {
        foreach (var (door, at) in new[] { ("HTTP", (Endpoint?)Http), ("Redis clients", Redis) })
        {
            if (at is { } address && !AsksWho && !address.IsLoopback)
            {
                yield return $"The node would listen for {door} at {address}, where anybody on another machine could read and change everything. Put a token into {Names.Token}, the same on all nodes ('openssl rand -hex 32' makes one), or require client certificates ({Names.Certificate}, {Names.ClientAuthority}).";
            }
        }
    }
}
