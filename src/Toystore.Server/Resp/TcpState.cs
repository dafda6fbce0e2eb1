using System.Net.Sockets;

namespace Toystore.Server.Resp;

/// <summary>Linux's view of a connection. It shows that a client has left before a busy node has read that far.</summary>
internal static class TcpState
{
    private const int TcpInfo = 11; // the socket option; its first byte is the state
    private const int LastDataReceivedAt = 52; // the offset of tcpi_last_data_recv, in milliseconds before now
    private const int Closed = 7;
    private const int CloseWait = 8;
    private const long TickMilliseconds = 10; // the kernel's clock is this coarse at worst

    /// <summary>Returns the time since the last bytes of a client that has closed its side; null if it is not known to have.</summary>
    public static TimeSpan? ClosedFor(Socket? socket)
    {
        if (socket is not { ProtocolType: ProtocolType.Tcp } || !OperatingSystem.IsLinux())
        {
            return null;
        }

        Span<byte> state = stackalloc byte[LastDataReceivedAt + sizeof(uint)];
        try
        {
            return socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, state) == state.Length && state[0] is Closed or CloseWait
                ? TimeSpan.FromMilliseconds(Math.Max(0, BitConverter.ToUInt32(state[LastDataReceivedAt..]) - TickMilliseconds))
                : null;
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}
