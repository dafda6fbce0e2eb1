using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Server;
using Toystore.Server.Access;
using Toystore.Server.Http;

#pragma warning disable IDE0130 // applications find these methods without a using directive
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Extension methods that add Toystore's HTTP API to an application.</summary>
public static class HttpDoorExtensions
{
    /// <summary>
    /// Serves Toystore over HTTP at the root of the application. Requires the services <see cref="IToystore"/> and
    /// <see cref="IClusterView"/>; uses <see cref="IClusterKeys"/>, <see cref="IClusterTopology"/>, <see cref="IClusterChanges"/>,
    /// <see cref="IClusterInspection"/>, <see cref="INodeHealth"/>, <see cref="INodeDrain"/>, <see cref="HttpDoorOptions"/> and
    /// <see cref="TimeProvider"/> if they are registered. Call it last: it takes <c>/v1</c> and <c>/health</c>, and every other path that
    /// no endpoint has claimed (unless <see cref="HttpDoorOptions.OriginalRoutes"/> is off; then those go on to the next middleware).
    /// Clients need a user or a token (<see cref="ToystoreAccessOptions"/>), and the application does not start without either, unless
    /// <see cref="HttpDoorOptions.TrustsClients"/> is set.
    /// </summary>
    /// <exception cref="InvalidOperationException">A required service is missing.</exception>
    public static IApplicationBuilder UseToystoreHttp(this IApplicationBuilder app) => app.UseToystoreHttp(null);

    /// <summary>Serves Toystore over HTTP with options other than the application's.</summary>
    internal static IApplicationBuilder UseToystoreHttp(this IApplicationBuilder app, HttpDoorOptions? given)
    {
        ArgumentNullException.ThrowIfNull(app);
        var services = app.ApplicationServices;
        var options = (given ?? services.GetService<HttpDoorOptions>() ?? new HttpDoorOptions()) with
        {
            Timeout = services.GetRequiredService<IOptions<ToystoreOptions>>().Value.Timeout,
            IsLocal = services.TestForLocalKeys(),
        };
        var time = services.ClockForEndpoints();
        var door = new HttpDoor(
            services.StoreForEndpoints(),
            ClusterServices.Of(services),
            services.GetService<INodeHealth>(),
            app.UseAccess(options, nameof(UseToystoreHttp)),
            options,
            options.Rooms ?? new ValueMemoryPools(options.BodiesBytesMax, time),
            time,
            services.GetRequiredService<ILoggerFactory>().CreateLogger<HttpDoor>()
        );
        return app.Use(next => context => door.InvokeAsync(context, next));
    }

    /// <summary>
    /// Returns the access control that the options have, or else that of the application, which then does not start unguarded.
    /// <paramref name="call"/> names the endpoint in messages.
    /// </summary>
    internal static EndpointAccess UseAccess(this IApplicationBuilder app, HttpDoorOptions options, string call)
    {
        if (options.Access is { } given)
        {
            return given;
        }

        var hosted = new HostedAccess(app.ApplicationServices, call, nameof(HttpDoorOptions), options.TrustsClients);
        app.Use(hosted.RequireGuard<RequestDelegate>);
        return hosted.Access;
    }

    /// <summary>
    /// Sets the web server's limits to what Toystore needs: a request line that holds the longest key percent-encoded, headers that hold a
    /// long context, no limit on bodies (Toystore has its own), and no <c>Server</c> header. The connections to one address get at most
    /// half of the files and sockets that the process may open, so that some are left for the node's disk and the other members.
    /// </summary>
    public static KestrelServerOptions UseToystoreLimits(this KestrelServerOptions server)
    {
        ArgumentNullException.ThrowIfNull(server);
        server.AddServerHeader = false;
        server.Limits.MaxRequestLineSize = 32 * 1024;
        server.Limits.MaxRequestHeadersTotalSize = 64 * 1024;
        server.Limits.MaxRequestBodySize = null;
        server.Limits.MaxConcurrentConnections ??= DescriptorRoom.OfOneAddress;
        return server;
    }
}
