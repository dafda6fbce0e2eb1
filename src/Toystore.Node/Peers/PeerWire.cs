using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Sockets;

namespace Toystore.Node.Peers;

/// <summary>
/// This node's end of a connection between two nodes, as bytes. One loop may read, and one caller at a time may write. Any thread may close
/// it.
/// </summary>
internal abstract class PeerWire : IDisposable
{
    /// <summary>The bytes that arrive. Completed when the other side has closed; reading throws if the connection broke.</summary>
    public abstract PipeReader Input { get; }

    /// <summary>The address of the other end, for logs.</summary>
    public abstract string Remote { get; }

    /// <summary>A token that is cancelled when the connection is over, if the transport notices that without being read.</summary>
    public abstract CancellationToken Closed { get; }

    /// <summary>The loop that serves the socket, where frames are best sent from; null if there is none.</summary>
    public virtual SocketLoop? Loop => null;

    /// <summary>
    /// Writes all bytes; those of one call may leave in one piece. The caller may reuse the memory when this has completed. Throws if the
    /// connection is over.
    /// </summary>
    public abstract ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken);

    /// <summary>Breaks the connection; bytes on their way may be lost.</summary>
    public abstract void Abort();

    /// <summary>Closes the connection, after the bytes written before have left.</summary>
    public abstract void Dispose();
}

/// <summary>A connection that this node has made.</summary>
internal sealed class SocketWire : PeerWire
{
    private readonly NetworkStream _stream;
    private readonly EndPoint _remote;

    public SocketWire(Socket socket, EndPoint remote)
    {
        _remote = remote;
        _stream = new NetworkStream(socket, ownsSocket: true);
        Input = PipeReader.Create(
            _stream,
            new StreamPipeReaderOptions(bufferSize: FrameFormat.BulkBytesMin, minimumReadSize: 4096, leaveOpen: true)
        );
    }

    /// <inheritdoc/>
    public override PipeReader Input { get; }

    /// <inheritdoc/>
    public override string Remote => _remote.ToString()!;

    /// <summary>A token that is never cancelled: the loop that reads notices the end of the connection.</summary>
    public override CancellationToken Closed => CancellationToken.None;

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken) =>
        _stream.WriteAsync(frames, cancellationToken);

    /// <inheritdoc/>
    public override void Abort() => _stream.Dispose();

    /// <inheritdoc/>
    public override void Dispose() => _stream.Dispose();
}

/// <summary>A connection that Kestrel has accepted, and closes when it has been served.</summary>
internal class KestrelWire(ConnectionContext connection) : PeerWire
{
    private readonly Stream _output = connection.Transport.Output.AsStream();

    /// <inheritdoc/>
    public override PipeReader Input => connection.Transport.Input;

    /// <inheritdoc/>
    public override string Remote { get; } = connection.RemoteEndPoint?.ToString() ?? "?";

    /// <inheritdoc/>
    public override CancellationToken Closed => connection.ConnectionClosed;

    /// <inheritdoc/>
    public override SocketLoop? Loop => connection.Features.Get<SocketLoop>();

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken) =>
        _output.WriteAsync(frames, cancellationToken);

    /// <inheritdoc/>
    public override void Abort() => connection.Abort();

    /// <summary>Does nothing: Kestrel disposes of the connection when it has been served.</summary>
    public override void Dispose() { }
}

/// <summary>A connection that this node has made, and that a loop serves.</summary>
internal sealed class LoopWire(LoopConnection connection) : KestrelWire(connection)
{
    private readonly LoopConnection _connection = connection;

    /// <inheritdoc/>
    public override void Dispose()
    {
        _connection.Close();
        base.Dispose();
    }
}
