using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Server.Access;
using Toystore.Server.Http;

namespace Toystore.Server;

/// <summary>A node and its endpoints as one application, which is what the executable runs.</summary>
public static class ToystoreServer
{
    /// <summary>
    /// Builds an application that runs the node and serves it as <paramref name="doors"/> say. Start it with <c>RunAsync</c>; the options
    /// of the node are checked then.
    /// </summary>
    /// <exception cref="OptionsValidationException">The options in <paramref name="doors"/> are invalid, or would admit clients from other
    /// machines without authentication.</exception>
    public static WebApplication Build(
        Action<ToystoreOptions> configure,
        ToystoreServerOptions doors,
        Action<ILoggingBuilder>? logging = null
    )
    {
        ArgumentNullException.ThrowIfNull(doors);
        var options = new ToystoreOptions();
        configure(options);
        doors.Check(mayHaveUsers: options.HasOthers() || options.OpenStore is not null || HasFiles(options.DataDirectory));
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddSimpleConsole(console =>
        {
            console.SingleLine = true;
            console.TimestampFormat = "HH:mm:ss.fff ";
        });
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        builder.Logging.AddFilter("Microsoft.Hosting.Lifetime", LogLevel.None);

        // As long as this category may log, the server makes an activity and a scope for every request.
        builder.Logging.AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None);
        logging?.Invoke(builder.Logging);

        builder.Services.AddToystore(configure);
        builder.Services.AddHostedService(services => new UserCheck(
            doors,
            services.GetRequiredService<ToystoreNode>(),
            options,
            services.GetRequiredService<ILogger<ToystoreNode>>()
        ));
        builder.Services.AddSingleton(services =>
            doors.AccessTo(services.GetRequiredService<ToystoreNode>().Access, services.GetRequiredService<TimeProvider>())
        );
        var rooms = new ValueMemoryPools(MemoryBudgets.OfProcess.ClientValues, TimeProvider.System);
        builder.Services.AddSingleton(EndpointServices.SpacedStore);
        builder.Services.AddSingleton(services => doors.ForHttp(options, rooms, services.GetRequiredService<EndpointAccess>()));

        builder.Services.AddToystoreConsole();
        KeepPageKeysInMemory(builder.Services);
        if (doors.Local is { } local)
        {
            builder.Services.AddSingleton(local);
        }

        builder.Services.AddSingleton(_ => new EndpointMetrics(options));

        // Requests never block their thread, so they may run where their bytes were read.
        builder.WebHost.UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(server =>
                doors.Open(
                    server,
                    doors.Http,
                    options,
                    rooms,
                    server.ApplicationServices.GetRequiredService<EndpointAccess>(),
                    server.ApplicationServices.GetRequiredService<EndpointMetrics>()
                )
            );

        // Kestrel listens with the factory that was registered last.
        builder.Services.AddSingleton<IConnectionListenerFactory>(services => new SparingSockets(
            services.GetRequiredService<IOptions<SocketTransportOptions>>(),
            DescriptorRoom.SpareOfHttp,
            services.GetRequiredService<TimeProvider>(),
            services.GetRequiredService<ILoggerFactory>(),
            options.Loops
        ));
        var app = builder.Build();
        doors.Guard(app);
        app.UseToystoreConsole(app.Services.GetRequiredService<HttpDoorOptions>(), isLazy: true);
        app.UseToystoreHttp();
        return app;
    }

    // Pages of the console do not outlive the node, so their keys need not. The hosted service of data protection ignores that choice: it
    // would write a key that nothing uses into the home directory, and warn that it is not encrypted.
    private static void KeepPageKeysInMemory(IServiceCollection services)
    {
        services.AddDataProtection().UseEphemeralDataProtectionProvider();
        foreach (var hosted in services.Where(static service => service.ServiceType == typeof(IHostedService)).ToList())
        {
            if (hosted.ImplementationType?.Assembly == typeof(DataProtectionOptions).Assembly)
            {
                services.Remove(hosted);
            }
        }
    }

    private static bool HasFiles(string directory)
    {
        try
        {
            return Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return true; // the node says what is wrong with its directory
        }
    }

    // Runs after the node has started, and before the web server does.
    private sealed class UserCheck(ToystoreServerOptions doors, ToystoreNode node, ToystoreOptions options, ILogger logger) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => doors.CheckAsync(node, options, logger);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
