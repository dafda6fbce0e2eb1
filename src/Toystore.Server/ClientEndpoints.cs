using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Toystore.Node;
using Toystore.Node.Access;
using Toystore.Node.Peers;
using Toystore.Server.Access;
using Toystore.Server.Http;
using Toystore.Server.Resp;
using Toystore.Settings;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Server;

/// <summary>The client addresses of a node, for the standalone server and for applications that have other addresses, too.</summary>
internal static class ClientEndpoints
{
    /// <summary>Rejects options that would admit every client, or none.</summary>
    /// <param name="doors">The options.</param>
    /// <param name="mayHaveUsers">True unless the cluster is known to have no user who could log in.</param>
    /// <exception cref="SettingsException">The message lists everything that is wrong.</exception>
    public static void Check(this ToystoreServerOptions doors, bool mayHaveUsers)
    {
        if (doors.Problems().Concat(mayHaveUsers ? [] : doors.Unguarded()).ToList() is { Count: > 0 } problems)
        {
            throw new SettingsException(typeof(ToystoreServerOptions), problems);
        }
    }

    /// <summary>Rejects options by what a node that has started finds on its disk.</summary>
    /// <exception cref="SettingsException">The message lists everything that is wrong.</exception>
    public static async Task CheckAsync(this ToystoreServerOptions doors, ToystoreNode node, ToystoreOptions options, ILogger logger)
    {
        var isUnguarded = doors.Unguarded().Any();
        if (isUnguarded)
        {
            await node.Loaded;
        }

        doors.Check(!isUnguarded || node.MayHaveUsers(options, doors.ClosedWithoutUsers, logger));
    }

    /// <summary>
    /// Returns true if a node that has read its disk has a user who can log in, or has yet to learn the users from others. Its endpoints
    /// are closed until then, and if it learns of none, it logs <paramref name="closedWithoutUsers"/> as an error.
    /// </summary>
    public static bool MayHaveUsers(this ToystoreNode node, ToystoreOptions options, string closedWithoutUsers, ILogger logger)
    {
        var access = node.Access;
        if (access.Now is { IsKnown: true } now)
        {
            return HasUsers(now);
        }

        if (!options.HasOthers())
        {
            return false;
        }

        _ = WarnAsync();
        return true;

        async Task WarnAsync()
        {
            await access.Known;
            if (!HasUsers(access.Now))
            {
                Log.StaysClosed(logger, closedWithoutUsers);
            }
        }

        static bool HasUsers(AccessState state) => state.Section.Users.Any(static user => user.CanLogIn(hasAuthority: false));
    }

    /// <summary>True if a node with these options can learn users from others. The only founder of a cluster cannot.</summary>
    public static bool HasOthers(this ToystoreOptions options) => options.Joins || options.Members.Count > 1;

    /// <summary>
    /// Makes a web server listen for HTTP, unless <paramref name="http"/> is null, and for Redis clients, if the options have an address
    /// for them. The HTTP pipeline must begin with <see cref="Guard"/>.
    /// </summary>
    /// <exception cref="SettingsException">The certificate cannot be used, or those of clients would count as members'.</exception>
    public static void Open(
        this ToystoreServerOptions doors,
        KestrelServerOptions server,
        Endpoint? http,
        ToystoreOptions node,
        ValueMemoryPools rooms,
        EndpointAccess access,
        EndpointMetrics connections
    )
    {
        var certificate = doors.Certificate is { } file ? Certificate(file, doors, server.ApplicationServices) : null;
        RequireAuthoritiesApart(doors, node);
        server.UseToystoreLimits();
        server.ApplicationServices.GetService<ToystoreNode>()?.CountClients = connections.CountOpen;
        if (http is { } pages)
        {
            server.ListenAt(pages, listen => Around(listen, connections.CountHttp));
        }

        if (doors.Redis is { } redis)
        {
            var options = RespDoorOptions.Of(node) with { Rooms = rooms, Access = access };
            server.ListenForRedis(redis, options, AroundRedis);
            if (node.SentinelPort is { } port)
            {
                server.ApplicationServices.GetRequiredService<ToystoreNode>().SentinelPortOffset = port - redis.Port;
                server.ListenForRedis(new Endpoint(redis.Host, port), options with { SentinelName = node.SentinelName }, AroundRedis);
            }
        }

        void AroundRedis(ListenOptions listen)
        {
            Around(listen, connections.CountRedis);
            listen.UseRedisTlsRefusals();
        }

        void Around(ListenOptions listen, Action<ListenOptions> count)
        {
            count(listen);
            certificate?.Protect(listen);
        }
    }

    /// <summary>Begins an HTTP pipeline with the step that turns away connections without proper TLS, if the options require TLS.</summary>
    public static void Guard(this ToystoreServerOptions doors, IApplicationBuilder app)
    {
        if (doors.Certificate is not null)
        {
            app.UseTlsRefusals();
        }
    }

    /// <summary>Returns the options of the HTTP endpoint.</summary>
    public static HttpDoorOptions ForHttp(
        this ToystoreServerOptions doors,
        ToystoreOptions node,
        ValueMemoryPools rooms,
        EndpointAccess access
    ) =>
        new()
        {
            ValueBytesMax = RespDoorOptions.Of(node).ValueBytesMax,
            Rooms = rooms,
            Metrics = doors.Metrics,
            Access = access,
        };

    private static void RequireAuthoritiesApart(ToystoreServerOptions doors, ToystoreOptions node)
    {
        if (
            node is { PeerNames: PeerNamesKind.Any, PeerAuthority: { Length: > 0 } peers }
            && doors.ClientAuthority is { } clients
            && Covers(peers, clients)
        )
        {
            throw new SettingsException(
                typeof(ToystoreServerOptions),
                [
                    $"{clients} ({doors.Names.ClientAuthority}) and {peers} have an authority in common, and with PeerNames (--peer-names) any, every client with a certificate could be a member. Give the nodes an authority of their own, or certificates that name them.",
                ]
            );
        }

        // The node itself refuses a file that it cannot read.
        static bool Covers(string peers, string clients)
        {
            try
            {
                return TrustedAuthorities.Read(peers, TimeProvider.System).Covers(TrustedAuthorities.Read(clients, TimeProvider.System));
            }
            catch (Exception problem) when (WatchedCertificate.IsOfFiles(problem))
            {
                return false;
            }
        }
    }

    private static EndpointTls Certificate(string file, ToystoreServerOptions doors, IServiceProvider services)
    {
        try
        {
            var time = TimeProvider.System;
            var logger = services.GetRequiredService<ILoggerFactory>().CreateLogger<WatchedCertificate>();
            var watched = new WatchedCertificate(file, doors.CertificateKey, doors.ClientAuthority, time, logger);
            services.GetService<ToystoreNode>()?.EndpointCertificate = watched;
            return new EndpointTls(watched, doors.Names.ClientAuthority, time, logger);
        }
        catch (Exception problem) when (WatchedCertificate.IsOfFiles(problem))
        {
            throw new SettingsException(
                typeof(ToystoreServerOptions),
                [
                    $"The certificate cannot be used: {problem.Message} It must be a PEM file, with its key in the same file or a separate one ({doors.Names.Certificate}, {doors.Names.CertificateKey}, {doors.Names.ClientAuthority}).",
                ]
            );
        }
    }
}

/// <summary>The names of the access settings as the user knows them, for messages.</summary>
internal sealed record AccessNames(string Token, string Certificate, string CertificateKey, string ClientAuthority)
{
    public static AccessNames CommandLine { get; } = new("TOYSTORE_TOKEN", "--certificate", "--certificate-key", "--client-ca");

    public static AccessNames Configuration { get; } =
        new("Toystore:Access:Tokens:0", "Toystore:Access:Certificate", "Toystore:Access:CertificateKey", "Toystore:Access:ClientAuthority");

    /// <summary>The message for a text that cannot be a token.</summary>
    public string InvalidToken =>
        $"A token ({Token}) must have {EndpointAccess.TokenCharsMin} to {EndpointAccess.TokenCharsMax} visible ASCII characters, without commas or semicolons: 'openssl rand -hex 32' makes one.";
}
