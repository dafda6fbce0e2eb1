using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Logging;
using Toystore.Storage;

namespace Toystore.Node.Peers;

/// <summary>
/// Refuses connections when this process is about to run out of file descriptors. The runtime ends a process that runs out of them, so
/// connections are refused while a few descriptors are still free. POSIX gives each new descriptor the lowest free number: the number of a
/// new socket tells how many are open, whoever opened them.
/// </summary>
/// <param name="spare">The number of descriptors to keep free.</param>
/// <param name="time">The clock of the log's pauses.</param>
/// <param name="logger">Logs refusals, once a minute at most.</param>
internal sealed class DescriptorRoom(int spare, TimeProvider time, ILogger logger)
{
    private const int ShareMax = 512;
    private const int KeepAliveSeconds = 300;
    private const int KeepAliveProbes = 3;

    private static readonly TimeSpan BetweenWarnings = TimeSpan.FromMinutes(1);

    private long? _warnedAt;

    /// <summary>The number of connections that one address of an application's own server may have: half of all descriptors.</summary>
    public static int OfOneAddress => DescriptorLimit.Max / 2;

    /// <summary>
    /// The number of descriptors kept free of Redis clients, so that people and monitoring still get in if an application leaks
    /// connections.
    /// </summary>
    public static int SpareOfRedis => 5 * Share;

    /// <summary>The number of descriptors kept free of HTTP clients, for other members and the disk.</summary>
    public static int SpareOfHttp => 4 * Share;

    /// <summary>
    /// The number of descriptors kept free of connections from other members, for the disk and for connections that this node makes.
    /// </summary>
    public static int SpareOfPeers => 3 * Share;

    private static int Share => Math.Min(DescriptorLimit.Max / 16, ShareMax);

    /// <summary>
    /// Turns on keep-alive for a connection. After 5 minutes of silence, as in a redis-server, the system asks the other side whether it is
    /// still there, and ends the connection if it is not.
    /// </summary>
    public static void KeepAlive(ConnectionContext connection)
    {
        if (SocketOf(connection) is not { } socket)
        {
            return;
        }

        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds / KeepAliveProbes);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The other side has closed it already.
        }
    }

    /// <summary>Returns true if a connection that was just accepted leaves enough descriptors free.</summary>
    public bool IsLeftFor(ConnectionContext connection)
    {
        if (SocketOf(connection) is not { } socket || OperatingSystem.IsWindows() || socket.Handle < DescriptorLimit.Max - spare)
        {
            return true;
        }

        if (_warnedAt is not { } at || time.GetElapsedTime(at) > BetweenWarnings)
        {
            _warnedAt = time.GetTimestamp();
            logger.Crowded(connection.LocalEndPoint?.ToString() ?? "?", DescriptorLimit.Max - spare, DescriptorLimit.Max);
        }

        return false;
    }

    private static Socket? SocketOf(ConnectionContext connection) => connection.Features.Get<IConnectionSocketFeature>()?.Socket;
}
