using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Toystore.Core.Placement;
using Toystore.Node.Runtime;
using Toystore.Sockets;

namespace Toystore.Node.Membership;

/// <summary>
/// Carries gossip over UDP, on the port number that takes the requests of peers over TCP: a member has one address, and a firewall needs
/// one port number opened. Received packets wait in the buffer of the socket (<see cref="QueueBytes"/>); the kernel drops those beyond it.
/// A packet that cannot be sent at once is dropped, as if the network had lost it.
/// </summary>
/// <param name="listen">The address to listen on. A name stands for every address it has on this machine.</param>
/// <param name="time">The clock of pauses, and of how long the addresses of a name are used.</param>
/// <param name="logger">Logs the addresses where this node listens.</param>
/// <param name="lookUp">Finds the addresses of a name; null for the system's resolver.</param>
internal sealed class UdpGossip(
    Endpoint listen,
    TimeProvider time,
    ILogger logger,
    Func<string, CancellationToken, Task<IPAddress[]>>? lookUp = null
) : IGossipTransport
{
    /// <summary>The size of a socket's receive buffer in bytes: room for some thousand packets.</summary>
    public const int QueueBytes = 1 << 20;

    private const int PacketBytesMax = 65_507;
    private const int SendersRememberedMax = 4096;
    private const int AddressesMax = 4;
    private const int SioUdpConnReset = unchecked((int)0x9800000C);

    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(100);

    private readonly List<Socket> _sockets = [];
    private readonly List<Task> _loops = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly HostAddresses _hosts = new(time, lookUp ?? Dns.GetHostAddressesAsync, Detached.Run);

    /// <inheritdoc/>
    public SynchronizationContext? Home => null;

    /// <summary>The addresses where this node listens for gossip.</summary>
    public IReadOnlyList<IPEndPoint> Bound => [.. _sockets.Select(socket => (IPEndPoint)socket.LocalEndPoint!)];

    /// <inheritdoc/>
    public async ValueTask StartAsync(GossipReceiver receiver, CancellationToken cancellationToken)
    {
        foreach (var address in await AddressesAsync(cancellationToken))
        {
            _sockets.Add(Bind(new IPEndPoint(address, listen.Port)));
        }

        foreach (var socket in _sockets)
        {
            logger.GossipListening(socket.LocalEndPoint!.ToString()!);
            _loops.Add(Detached.Start(() => ReceiveAsync(socket, receiver), Home));
        }
    }

    /// <inheritdoc/>
    public void Send(Endpoint to, ReadOnlySpan<byte> packet)
    {
        // Nothing tells which address of a name leads to the node, so each gets the packet. A duplicate does no harm.
        var sent = 0;
        foreach (var address in _hosts.Find(to.Host))
        {
            if (sent < AddressesMax && _sockets.Find(socket => CanReach(socket, address)) is { } socket)
            {
                sent++;
                try
                {
                    socket.SendTo(packet, SocketFlags.None, new IPEndPoint(address, to.Port));
                }
                catch (Exception e) when (e is SocketException or ObjectDisposedException)
                {
                    // The send buffer is full, there is no route, or this node stops: the packet is lost, like any other.
                }
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        foreach (var socket in _sockets)
        {
            socket.Dispose();
        }

        await Task.WhenAll(_loops);
        _stopping.Dispose();
    }

    private static bool CanReach(Socket socket, IPAddress address) =>
        socket.AddressFamily == address.AddressFamily || (socket.AddressFamily == AddressFamily.InterNetworkV6 && socket.DualMode);

    private async ValueTask<IPAddress[]> AddressesAsync(CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(listen.Host, out var address))
        {
            return [address];
        }

        try
        {
            var found = await Dns.GetHostAddressesAsync(listen.Host, cancellationToken);
            return [.. found.Where(each => each.AddressFamily != AddressFamily.InterNetworkV6 || Socket.OSSupportsIPv6).Distinct()];
        }
        catch (SocketException e)
        {
            throw new IOException($"The gossip host name {listen.Host} cannot be resolved: {e.Message}", e);
        }
    }

    private static Socket Bind(IPEndPoint here)
    {
        var socket = new Socket(here.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.ReceiveBufferSize = QueueBytes;
            if (here.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            if (OperatingSystem.IsWindows())
            {
                // By default, Windows fails a receive for each packet that was sent to a closed port, such as that of a dead member.
                socket.IOControl(SioUdpConnReset, new byte[sizeof(int)], null);
            }

            socket.Blocking = false;
            socket.Bind(here);
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw new IOException(
                e.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"UDP port {here.Port} of {here.Address} is in use. Gossip uses the port of the peer address, over UDP. Stop the process that uses it, or give this node another peer address."
                    : $"Cannot listen for gossip on UDP {here}: {e.Message}",
                e
            );
        }
    }

    private async Task ReceiveAsync(Socket socket, GossipReceiver receiver)
    {
        await Task.Yield();
        var buffer = GC.AllocateUninitializedArray<byte>(PacketBytesMax, pinned: true);
        var anywhere = new IPEndPoint(socket.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0);
        var senders = new Dictionary<EndPoint, Endpoint>();
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                var result = await socket.ReceiveFromAsync(buffer, SocketFlags.None, anywhere, _stopping.Token);
                if (!senders.TryGetValue(result.RemoteEndPoint, out var from))
                {
                    if (senders.Count >= SendersRememberedMax)
                    {
                        senders.Clear();
                    }

                    senders.Add(result.RemoteEndPoint, from = EndpointOf((IPEndPoint)result.RemoteEndPoint));
                }

                receiver(from, buffer.AsSpan(0, result.ReceivedBytes));
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                if (_stopping.IsCancellationRequested)
                {
                    return;
                }

                // The machine may be out of memory for the moment.
                await Task.Delay(PauseAfterError, time, CancellationToken.None);
            }
        }
    }

    private static Endpoint EndpointOf(IPEndPoint from) =>
        new((from.Address.IsIPv4MappedToIPv6 ? from.Address.MapToIPv4() : from.Address).ToString(), from.Port);
}
