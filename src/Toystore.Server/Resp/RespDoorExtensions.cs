using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>Extension methods that serve Redis clients from an application.</summary>
public static class RespDoorExtensions
{
    /// <summary>
    /// Serves the Redis protocol at an address, for any Redis client (docs/redis.md). Requires <see cref="IToystore"/> and
    /// <see cref="IClusterView"/> as services, and <see cref="RespDoorOptions"/> unless the application hosts a node; uses
    /// <see cref="TimeProvider"/> if it is registered.
    /// </summary>
    /// <remarks>
    /// An address given here replaces all those that the application has from <c>ASPNETCORE_URLS</c> and the like. <c>AddToystoreRedis</c>
    /// opens one in addition to them. Unless the address is on loopback or <see cref="RespDoorOptions.TrustsClients"/> is set, the
    /// application does not start without a user or a token (<see cref="ToystoreAccessOptions"/>).
    /// </remarks>
    public static KestrelServerOptions ListenForRedis(this KestrelServerOptions server, Endpoint at)
    {
        ArgumentNullException.ThrowIfNull(server);
        var hosted = new HostedAccess(
            server.ApplicationServices,
            nameof(ListenForRedis),
            nameof(RespDoorOptions),
            server.ApplicationServices.GetService<RespDoorOptions>()?.TrustsClients == true,
            at.IsLoopback
        );
        return server.ListenForRedis(at, null, listen => listen.Use(hosted.RequireGuard<ConnectionDelegate>), hosted.Access);
    }

    /// <summary>
    /// Serves the Redis protocol with options other than the application's, and lets <paramref name="around"/> add to the handling of each
    /// connection. <paramref name="access"/> replaces the access control of the options.
    /// </summary>
    internal static KestrelServerOptions ListenForRedis(
        this KestrelServerOptions server,
        Endpoint at,
        RespDoorOptions? options,
        Action<ListenOptions> around,
        EndpointAccess? access = null
    )
    {
        var services = server.ApplicationServices;
        var time = services.ClockForEndpoints();
        var loggers = services.GetRequiredService<ILoggerFactory>();
        var door = new Lazy<RespDoor>(() => services.CreateRespDoor(options, access));
        if (options?.SentinelName is null)
        {
            services.GetService<LocalRedis>()?.Door = door;

            // Scripts of other nodes' clients may need the endpoint before any client has connected to it.
            services
                .GetService<IHostApplicationLifetime>()
                ?.ApplicationStarted.Register(() =>
                    services.GetService<ToystoreNode>()?.RedisServer = (user, request) => door.Value.AnswerScriptAsync(user, request)
                );
        }

        var room = new DescriptorRoom(DescriptorRoom.SpareOfRedis, time, loggers.CreateLogger<DescriptorRoom>());
        server.ListenAt(at, listen =>
        {
            around(listen);
            listen.Run(async connection =>
            {
                DescriptorRoom.KeepAlive(connection);
                if (room.IsLeftFor(connection))
                {
                    await door.Value.OnConnectedAsync(connection);
                }
                else
                {
                    door.Value.Stats.Add(RespCount.RejectedConnections);
                    await connection.Transport.Output.WriteAsync("-ERR max number of clients reached\r\n"u8.ToArray());
                }
            });
        });
        return server;
    }

    /// <summary>Creates a Redis endpoint from an application's services. Null options stand for the application's.</summary>
    internal static RespDoor CreateRespDoor(this IServiceProvider services, RespDoorOptions? options, EndpointAccess? access = null)
    {
        options ??= services.GetService<RespDoorOptions>()
            ?? RespDoorOptions.Of(services.GetRequiredService<IOptions<ToystoreOptions>>().Value);
        return new(
            services.StoreForEndpoints(),
            services.GetRequiredService<IClusterView>(),
            options with
            {
                Access = access ?? options.Access,
            },
            services.ClockForEndpoints(),
            services.GetRequiredService<ILoggerFactory>().CreateLogger<RespDoor>(),
            services.GetService<ToystoreNode>()
        );
    }

    /// <summary>
    /// Listens where a URL with this host and port would: at an IP address, at this machine for <c>localhost</c>, at all addresses for any
    /// other name.
    /// </summary>
    internal static void ListenAt(this KestrelServerOptions server, Endpoint at, Action<ListenOptions> configure)
    {
        if (IPAddress.TryParse(at.Host, out var address))
        {
            server.Listen(address, at.Port, configure);
        }
        else if (at.Host == "localhost")
        {
            server.ListenLocalhost(at.Port, configure);
        }
        else
        {
            server.ListenAnyIP(at.Port, configure);
        }
    }
}
