using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Node.Peers;
using Toystore.Server.Http;
using Toystore.Settings;
using Endpoint = Toystore.Core.Placement.Endpoint;

namespace Toystore.Server;

/// <summary>The addresses of its member that an application opens.</summary>
internal sealed class OpenedAddresses
{
    public bool Http { get; set; }

    public bool Redis { get; set; }
}

/// <summary>
/// The web server for a member's addresses inside an application. It is separate from the application's own server, which would otherwise
/// listen nowhere else: an address given in code replaces all those in <c>ASPNETCORE_URLS</c>, <c>launchSettings.json</c> or the
/// configuration.
/// </summary>
internal sealed class MemberServer(
    IServiceProvider services,
    IOptions<ToystoreOptions> node,
    IOptions<OpenedAddresses> opened,
    TimeProvider time,
    ILoggerFactory loggers
) : IHostedService, IDisposable
{
    private readonly ConfiguredOptions? _configured = services.GetService<ConfiguredOptions>();
    private EndpointMetrics? _metrics;
    private KestrelServer? _kestrel;
    private Task? _opening;

    /// <inheritdoc/>
    /// <exception cref="OptionsValidationException">The member has no such address, the server cannot listen there, or everybody could use
    /// it.</exception>
    public Task StartAsync(CancellationToken cancellationToken) => _opening ??= OpenAsync(cancellationToken);

    /// <summary>Does nothing: the ports stay open for the application's other services, and close just before the node stops.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public void Dispose()
    {
        _kestrel?.Dispose();
        _metrics?.Dispose();
    }

    /// <summary>
    /// Returns the hosted service, with the port for Redis clients open. A host creates all its services before it starts any, and some,
    /// such as Hangfire's, connect as they are created.
    /// </summary>
    internal static MemberServer ForHost(IServiceProvider services)
    {
        var server = services.GetRequiredService<MemberServer>();
        if (services.GetRequiredService<IOptions<OpenedAddresses>>().Value.Redis)
        {
            Blocking.Wait(() => server.StartAsync(CancellationToken.None));
        }

        return server;
    }

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        var http = opened.Value.Http ? AddressOf(nameof(MemberOptions.Http), 8101) : default(Endpoint?);
        var redis = opened.Value.Redis ? AddressOf(nameof(MemberOptions.Redis), 6379) : default(Endpoint?);
        var access = HostedAccess.OptionsOf(services);
        var doors = new ToystoreServerOptions
        {
            Http = http ?? new Endpoint("localhost", 1), // a placeholder that is not opened
            Redis = redis,
            Names = AccessNames.Configuration,
            Tokens = [.. access.Tokens],
            Certificate = access.Certificate,
            CertificateKey = access.CertificateKey,
            ClientAuthority = access.ClientAuthority,
        };
        var hosted = services.GetRequiredService<HostedNode>();
        await hosted.StartEarlyAsync(cancellationToken);
        var member = services.GetRequiredService<ToystoreNode>();
        await doors.CheckAsync(member, node.Value, loggers.CreateLogger<MemberServer>());
        var admission = doors.AccessTo(member.Access, time);
        _metrics = new EndpointMetrics(node.Value);
        var options = new KestrelServerOptions { ApplicationServices = services };
        var rooms = new ValueMemoryPools(MemoryBudgets.OfProcess.ClientValues, time);
        doors.Open(options, http, node.Value, rooms, admission, _metrics);
        var sockets = new SparingSockets(
            Options.Create(new SocketTransportOptions { UnsafePreferInlineScheduling = true }),
            DescriptorRoom.SpareOfHttp,
            time,
            loggers
        );
        _kestrel = new KestrelServer(Options.Create(options), sockets, loggers);
        hosted.ClosePorts = CloseAsync;
        try
        {
            await _kestrel.StartAsync(
                new Pipeline(
                    http is null ? static _ => Task.CompletedTask : Pages(doors, doors.ForHttp(node.Value, rooms, admission)),
                    services
                ),
                cancellationToken
            );
        }
        catch (Exception problem) when (problem is IOException or System.Net.Sockets.SocketException)
        {
            var isHttp = redis is null || (http is { } pages && problem.Message.Contains($"{pages}", StringComparison.Ordinal));
            throw _configured.Listening(
                node.Value.OfSelf(isHttp ? nameof(MemberOptions.Http) : nameof(MemberOptions.Redis)),
                $"{(isHttp ? http : redis)}",
                problem
            );
        }

        Log.Serves(
            loggers.CreateLogger<MemberServer>(),
            node.Value.NodeId,
            string.Join(
                " and ",
                new[] { (What: "HTTP", At: http), (What: "Redis clients", At: redis) }
                    .Where(door => door.At is not null)
                    .Select(door => $"{door.What} at {door.At}")
            )
        );
    }

    private Task CloseAsync(CancellationToken cancellationToken)
    {
        _opening = null;
        return _kestrel!.StopAsync(cancellationToken);
    }

    private Endpoint AddressOf(string door, int usual)
    {
        var self = node.Value.Members.FirstOrDefault(member => member.Id == node.Value.NodeId);
        var text = door == nameof(MemberOptions.Http) ? self?.Http : self?.Redis;
        return Endpoint.TryParse(text, out var address)
            ? address
            : throw new SettingsException(
                typeof(ToystoreOptions),
                [
                    self is null
                        ? $"AddToystore{door}() adds a listener to the member that the application hosts: call AddToystore() as well."
                        : $"{_configured.KeyOf(node.Value.OfSelf(door))} must say where AddToystore{door}() is to listen, like 127.0.0.1:{usual}; it is empty.",
                ]
            );
    }

    private RequestDelegate Pages(ToystoreServerOptions doors, HttpDoorOptions options)
    {
        var pages = new ApplicationBuilder(services);
        doors.Guard(pages);
        pages.UseToystoreConsole(options);
        pages.UseToystoreHttp(options);
        return pages.Build();
    }

    /// <summary>The link from the web server to the pipeline, which a host would otherwise provide.</summary>
    private sealed class Pipeline(RequestDelegate pages, IServiceProvider services) : IHttpApplication<HttpContext>
    {
        private readonly IHttpContextFactory _contexts = services.GetService<IHttpContextFactory>()
            ?? new DefaultHttpContextFactory(services);

        public HttpContext CreateContext(IFeatureCollection contextFeatures) => _contexts.Create(contextFeatures);

        public Task ProcessRequestAsync(HttpContext context) => pages(context);

        public void DisposeContext(HttpContext context, Exception? exception) => _contexts.Dispose(context);
    }
}
