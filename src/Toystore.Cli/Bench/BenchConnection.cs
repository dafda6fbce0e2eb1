using System.Net.Sockets;

namespace Toystore.Cli.Bench;

/// <summary>
/// A persistent connection that sends one request at a time over a blocking socket: no task, no allocation, two system calls a request.
/// </summary>
/// <param name="reader">Reads the answers.</param>
/// <param name="timeout">The longest time that one send or receive may take.</param>
/// <param name="greeting">A request that is sent first on every new connection; empty for none.</param>
internal sealed class BenchConnection(IAnswerReader reader, TimeSpan timeout, byte[] greeting) : IDisposable
{
    private readonly byte[] _buffer = new byte[64 * 1024];
    private Socket? _socket;

    /// <summary>True if the next request needs no new connection.</summary>
    public bool IsOpen => _socket is not null;

    /// <summary>The reader, which has the outcome of the last answer.</summary>
    internal IAnswerReader Reader => reader;

    /// <summary>Opens a new connection to a node, and closes the one before.</summary>
    /// <exception cref="SocketException">The node cannot be reached.</exception>
    public void Open(NodeAddress node)
    {
        Close();
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            SendTimeout = (int)timeout.TotalMilliseconds,
            ReceiveTimeout = (int)timeout.TotalMilliseconds,
        };
        try
        {
            socket.Connect(node.Host, node.Port);
        }
        catch
        {
            socket.Dispose();
            throw;
        }

        _socket = socket;
        if (greeting.Length > 0)
        {
            Ask(greeting);
        }
    }

    /// <summary>
    /// Sends a request and returns when the whole answer has been read. An error closes the connection, and so does an answer that
    /// announces it.
    /// </summary>
    /// <exception cref="SocketException">The connection broke or timed out.</exception>
    /// <exception cref="InvalidDataException">The answer is malformed.</exception>
    public void Ask(ReadOnlyMemory<byte> request)
    {
        var socket = _socket ?? throw new InvalidOperationException("The connection is not open.");
        var whole = false;
        try
        {
            for (var rest = request.Span; !rest.IsEmpty; )
            {
                rest = rest[socket.Send(rest)..];
            }

            reader.Reset();
            for (var kept = 0; ; )
            {
                var received = socket.Receive(_buffer.AsSpan(kept));
                if (received == 0)
                {
                    throw new SocketException((int)SocketError.ConnectionReset);
                }

                if (reader.TryRead(_buffer.AsSpan(0, kept + received), out var consumed))
                {
                    whole = !reader.Closes;
                    return;
                }

                kept += received - consumed;
                _buffer.AsSpan(consumed, kept).CopyTo(_buffer);
            }
        }
        finally
        {
            if (!whole)
            {
                Close();
            }
        }
    }

    /// <summary>Closes the connection, if there is one. Another thread may call this; a request under way then fails.</summary>
    public void Close() => Interlocked.Exchange(ref _socket, null)?.Dispose();

    /// <inheritdoc/>
    public void Dispose() => Close();
}
