using System.Net;
using System.Net.Sockets;

namespace Toystore.Sockets;

/// <summary>
/// Connects to a host by name, through the first of its addresses that answers (RFC 8305). The next address is tried as soon as one fails
/// or has been silent for a moment, and the first connection wins. .NET's own sockets wait at a silent address until the caller's time is
/// up.
/// </summary>
internal static class HappyEyeballs
{
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250); // RFC 8305, section 8

    /// <summary>
    /// Returns a connected socket that sends without delay. <paramref name="lookUp"/> finds the addresses of a name.
    /// <paramref name="connect"/> connects a socket to one of them; null for .NET's way.
    /// </summary>
    /// <exception cref="SocketException">
    /// The name has no address, or none of its addresses accepts a connection: <see cref="SocketError.ConnectionRefused"/> only if all
    /// refuse.
    /// </exception>
    /// <exception cref="OperationCanceledException">No address answered in time.</exception>
    public static async Task<Socket> ConnectAsync(
        EndPoint endpoint,
        Func<string, CancellationToken, Task<IPAddress[]>> lookUp,
        TimeProvider time,
        CancellationToken cancellationToken,
        Func<Socket, EndPoint, CancellationToken, ValueTask>? connect = null
    )
    {
        if (endpoint is not DnsEndPoint name)
        {
            return await TryAsync((IPEndPoint)endpoint, connect, cancellationToken);
        }

        var addresses = IPAddress.TryParse(name.Host, out var address) ? [address] : await lookUp(name.Host, cancellationToken);
        return addresses.Length == 1
            ? await TryAsync(new IPEndPoint(addresses[0], name.Port), connect, cancellationToken) // the general way costs a new process time to compile
            : await ConnectAsync(InTurn(addresses), name.Port, time, cancellationToken, connect);
    }

    /// <summary>Connects to the first of these addresses that answers. They are tried in order, so the best comes first.</summary>
    public static async Task<Socket> ConnectAsync(
        IReadOnlyList<IPAddress> addresses,
        int port,
        TimeProvider time,
        CancellationToken cancellationToken,
        Func<Socket, EndPoint, CancellationToken, ValueTask>? connect = null
    )
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var attempts = new List<Task<Socket>>();
        SocketException? failure = null;
        try
        {
            for (var next = 0; next < addresses.Count || attempts.Count > 0; )
            {
                List<Task> awaited = attempts.ConvertAll(static attempt => (Task)attempt);
                if (next < addresses.Count)
                {
                    var attempt = TryAsync(new IPEndPoint(addresses[next++], port), connect, over.Token);
                    attempts.Add(attempt);
                    awaited.AddRange(next < addresses.Count ? [attempt, Task.Delay(HeadStart, time, over.Token)] : [attempt]);
                }

                if (await Task.WhenAny(awaited) is Task<Socket> ended)
                {
                    attempts.Remove(ended);
                    try
                    {
                        return await ended;
                    }
                    catch (SocketException problem)
                    {
                        if (failure is null or { SocketErrorCode: SocketError.ConnectionRefused })
                        {
                            failure = problem;
                        }
                    }
                    catch (OperationCanceledException)
                    {
                        cancellationToken.ThrowIfCancellationRequested();
                        throw;
                    }
                }
            }
        }
        finally
        {
            over.Cancel();
            attempts.ForEach(static attempt => _ = CloseAsync(attempt));
        }

        throw failure ?? new SocketException((int)SocketError.HostNotFound);
    }

    // The system has sorted the addresses (RFC 6724). IPv6 and IPv4 take turns here, in case one of the two leads nowhere.
    private static List<IPAddress> InTurn(IPAddress[] addresses) =>
        addresses
            .GroupBy(static address => address.AddressFamily)
            .SelectMany(static family => family.Index())
            .OrderBy(static each => each.Index)
            .Select(static each => each.Item)
            .ToList();

    private static async Task<Socket> TryAsync(
        IPEndPoint address,
        Func<Socket, EndPoint, CancellationToken, ValueTask>? connect,
        CancellationToken cancellationToken
    )
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.NoDelay = true;
            await (connect?.Invoke(socket, address, cancellationToken) ?? socket.ConnectAsync(address, cancellationToken));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task CloseAsync(Task<Socket> late)
    {
        try
        {
            (await late).Dispose();
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // This attempt never became a connection.
        }
    }
}
