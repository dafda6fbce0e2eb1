using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Sockets;

namespace Toystore.Node.Peers;

/// <summary>Connects peers over TCP: plain sockets for outgoing connections, Kestrel's for incoming ones.</summary>
/// <param name="loggers">Create the logs of incoming connections.</param>
/// <param name="lookUp">Finds the addresses of a name; null for the system's resolver.</param>
internal sealed class TcpTransport(ILoggerFactory loggers, Func<string, CancellationToken, Task<IPAddress[]>>? lookUp = null)
    : IPeerTransport
{
    private readonly HostAddresses _hosts = new(TimeProvider.System, lookUp ?? Dns.GetHostAddressesAsync, Detached.Run);

    /// <summary>The loops that serve the sockets; null for .NET's own threads.</summary>
    public SocketLoops? Loops { get; init; }

    /// <inheritdoc/>
    public SynchronizationContext? Home => null;

    /// <inheritdoc/>
    public async ValueTask<PeerWire> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        try
        {
            var socket = await HappyEyeballs.ConnectAsync(
                endpoint,
                _hosts.ResolveAsync,
                TimeProvider.System,
                cancellationToken,
                Loops is null ? null : Loops.ConnectAsync
            );
            return Loops is null ? new SocketWire(socket, endpoint) : new LoopWire(Loops.Serve(socket));
        }
        catch (OperationCanceledException) when (endpoint is DnsEndPoint name && _hosts.IsAwaited(name.Host))
        {
            throw new IOException(HostAddresses.NoAnswerYet);
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain)
        {
            throw new IOException(
                "its name does not resolve here. Kubernetes publishes the names of pods that are not ready only if their Service has publishNotReadyAddresses: true",
                e
            );
        }
    }

    /// <inheritdoc/>
    public async ValueTask<IPeerListener> ListenAsync(PeerServer server, EndPoint endpoint, CancellationToken cancellationToken) =>
        await KestrelListener.StartAsync(server, endpoint, loggers, cancellationToken, Loops);
}
