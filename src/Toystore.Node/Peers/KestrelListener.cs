using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node.Sockets;

namespace Toystore.Node.Peers;

/// <summary>Listens for peers on a port, with Kestrel's connections but without its HTTP.</summary>
internal sealed class KestrelListener : IPeerListener
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly KestrelServer _kestrel;
    private readonly PeerServer _server;

    private KestrelListener(KestrelServer kestrel, PeerServer server, IPEndPoint endpoint)
    {
        _kestrel = kestrel;
        _server = server;
        Endpoint = endpoint;
    }

    /// <inheritdoc/>
    public IPEndPoint Endpoint { get; }

    /// <summary>
    /// Starts to listen. Port 0 takes any free port. A name is resolved, and each address that it has on this machine is listened on; only
    /// the first one with port 0.
    /// </summary>
    /// <exception cref="IOException">The port is taken.</exception>
    /// <exception cref="SocketException">The name or the address does not belong to this machine.</exception>
    public static async Task<KestrelListener> StartAsync(
        PeerServer server,
        EndPoint endpoint,
        ILoggerFactory loggers,
        CancellationToken cancellationToken,
        SocketLoops? loops = null
    )
    {
        var options = new KestrelServerOptions();
        var bound = new List<ListenOptions>();
        foreach (var address in await ResolveAsync(endpoint, cancellationToken))
        {
            options.Listen(address, listen =>
            {
                listen.Run(connection =>
                {
                    DescriptorRoom.KeepAlive(connection);
                    return server.ServeAsync(new KestrelWire(connection));
                });
                bound.Add(listen);
            });
        }

        var inline = Options.Create(new SocketTransportOptions { NoDelay = true, UnsafePreferInlineScheduling = true });
        var sockets = new SparingSockets(inline, DescriptorRoom.SpareOfPeers, server.Time, loggers, loops);
        var kestrel = new KestrelServer(Options.Create(options), sockets, loggers);
        try
        {
            await kestrel.StartAsync(new NoHttp(), cancellationToken);
        }
        catch
        {
            kestrel.Dispose();
            throw;
        }

        foreach (var listen in bound)
        {
            server.Logger.Listening(listen.IPEndPoint!.ToString());
        }

        var addresses = bound.ConvertAll(listen => listen.IPEndPoint!.Address);
        if (endpoint is DnsEndPoint { Host: not "localhost" and var name } && addresses.TrueForAll(IPAddress.IsLoopback))
        {
            server.Logger.ListeningHereOnly(name, string.Join(", ", addresses));
        }

        return new KestrelListener(kestrel, server, bound[0].IPEndPoint!);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _server.Stop();
        using var timeout = new CancellationTokenSource(StopTimeout, _server.Time);
        await _kestrel.StopAsync(timeout.Token);
        _kestrel.Dispose();
    }

    private static async Task<IReadOnlyList<IPEndPoint>> ResolveAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        switch (endpoint)
        {
            case IPEndPoint ip:
                return [ip];
            case DnsEndPoint dns:
                var addresses = await Dns.GetHostAddressesAsync(dns.Host, cancellationToken);
                var usable = addresses
                    .Where(address => address.AddressFamily != AddressFamily.InterNetworkV6 || Socket.OSSupportsIPv6)
                    .Distinct()
                    .ToArray();
                return usable.Length == 0
                    ? throw new SocketException((int)SocketError.HostNotFound)
                    : [.. usable.Take(dns.Port == 0 ? 1 : usable.Length).Select(address => new IPEndPoint(address, dns.Port))];
            default:
                throw new ArgumentException($"Cannot listen on {endpoint}: an IP address or a host name is needed.", nameof(endpoint));
        }
    }

    /// <summary>An empty application, because Kestrel needs one. No connection ever gets that far.</summary>
    private sealed class NoHttp : IHttpApplication<object>
    {
        public object CreateContext(IFeatureCollection contextFeatures) => throw new NotSupportedException();

        public Task ProcessRequestAsync(object context) => throw new NotSupportedException();

        public void DisposeContext(object context, Exception? exception) { }
    }
}
