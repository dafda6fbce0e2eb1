using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Toystore.Node.Sockets;

namespace Toystore.Node.Peers;

/// <summary>
/// Wraps Kestrel's socket transport, to refuse connections that would take one of the last descriptors of the process
/// (<see cref="DescriptorRoom"/>). The loop that accepts such a connection closes it at once. Kestrel's own limit checks a connection only
/// when a thread gets to it, and a burst was seen to exceed that limit by hundreds.
/// </summary>
/// <param name="options">The options of the sockets.</param>
/// <param name="spare">The number of descriptors to keep free.</param>
/// <param name="time">The clock of the log's pauses.</param>
/// <param name="loggers">Create the log of refused connections.</param>
/// <param name="loops">The loops that serve the sockets; null for .NET's own threads.</param>
internal sealed class SparingSockets(
    IOptions<SocketTransportOptions> options,
    int spare,
    TimeProvider time,
    ILoggerFactory loggers,
    SocketLoops? loops = null
) : IConnectionListenerFactory
{
    private readonly IConnectionListenerFactory _sockets = loops
        ?? (IConnectionListenerFactory)new SocketTransportFactory(options, loggers);
    private readonly DescriptorRoom _room = new(spare, time, loggers.CreateLogger<DescriptorRoom>());

    /// <inheritdoc/>
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new Listener(await _sockets.BindAsync(endpoint, cancellationToken), _room);

    private sealed class Listener(IConnectionListener all, DescriptorRoom room) : IConnectionListener
    {
        public EndPoint EndPoint => all.EndPoint;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (await all.AcceptAsync(cancellationToken) is { } connection)
            {
                if (room.IsLeftFor(connection))
                {
                    return connection;
                }

                connection.Abort();
                await connection.DisposeAsync();
            }

            return null;
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => all.UnbindAsync(cancellationToken);

        public ValueTask DisposeAsync() => all.DisposeAsync();
    }
}
