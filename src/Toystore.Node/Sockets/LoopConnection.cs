using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Toystore.Node.Runtime;

namespace Toystore.Node.Sockets;

/// <summary>
/// A connection that a <see cref="SocketLoop"/> serves, with the buffers and the behaviour of Kestrel's own. The loop is one of its
/// features. Its reader runs in the iteration that received the bytes, and bytes are sent by the thread that flushes them.
/// </summary>
internal sealed class LoopConnection : DefaultConnectionContext, IConnectionSocketFeature, IDuplexPipe
{
    private const int BufferBytes = 16 << 10;

    private static readonly PipeOptions Receiving = Inline(waitingBytesMax: 1 << 20, keepsContext: true);
    private static readonly PipeOptions Sending = Inline(waitingBytesMax: 64 << 10, keepsContext: false);

    private readonly SocketLoop _loop;
    private readonly WatchedSocket _watched;
    private readonly Pipe _received = new(Receiving);
    private readonly Pipe _toSend = new(Sending);
    private readonly DirectOutput _output;
    private readonly CancellationTokenSource _closed = new(); // has no timer, and so needs no disposal
    private readonly Task _running;
    private Exception? _closeReason; // why this side has closed the socket; null while it has not

    /// <summary>Takes over a connected socket that has never been used asynchronously: .NET would go on watching it as well.</summary>
    public LoopConnection(Socket socket, SocketLoop loop)
    {
        socket.Blocking = false;
        socket.NoDelay = true;
        Transport = this;
        LocalEndPoint = socket.LocalEndPoint;
        RemoteEndPoint = socket.RemoteEndPoint;
        ConnectionClosed = _closed.Token;
        _loop = loop;
        _watched = loop.Watch(socket);
        _output = new DirectOutput(socket, _toSend.Writer);
        Features.Set<IConnectionSocketFeature>(this);
        Features.Set(loop);
        _running = Detached.Start(() => Task.WhenAll(ReceiveAsync(), SendAsync()), home: null);
    }

    /// <inheritdoc/>
    public Socket Socket => _watched.Socket;

    /// <inheritdoc/>
    public PipeReader Input => _received.Reader;

    /// <inheritdoc/>
    public PipeWriter Output => _output;

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason) => Close(abortReason, isReset: true);

    /// <summary>Closes the socket. Bytes that the system has taken are still sent, those that wait here are not.</summary>
    public void Close() => Close(new ConnectionAbortedException("The connection was closed."), isReset: false);

    /// <summary>Closes the connection once all that was flushed has been sent.</summary>
    public override async ValueTask DisposeAsync()
    {
        await Input.CompleteAsync();
        await Output.CompleteAsync();
        await _running;
        await base.DisposeAsync();
    }

    private static PipeOptions Inline(int waitingBytesMax, bool keepsContext) =>
        new(null, PipeScheduler.Inline, PipeScheduler.Inline, waitingBytesMax, waitingBytesMax / 2, BufferBytes, keepsContext);

    private void Close(Exception reason, bool isReset)
    {
        if (Interlocked.CompareExchange(ref _closeReason, reason, null) is not null)
        {
            return;
        }

        _loop.Forget(_watched);
        Socket.Close(timeout: isReset ? 0 : Timeout.Infinite);
        _watched.Notice(Epoll.Events.Ended);
        _loop.Run(_toSend.Reader.CancelPendingRead); // not here: the caller may hold a lock
        _loop.Run(_received.Writer.CancelPendingFlush);
    }

    private async Task ReceiveAsync()
    {
        Exception? end = null;
        try
        {
            do
            {
                await _watched.Readable;
            } while (TryReceive() && !(await _received.Writer.FlushAsync()).IsCompleted);
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            end = new ConnectionResetException(problem.Message, problem);
        }
        finally
        {
            await _received.Writer.CompleteAsync(_closeReason ?? end);
            await Task.Yield(); // so that the callbacks of ConnectionClosed run outside the step that read the socket
            _closed.Cancel();
        }
    }

    // Returns false at the end of the stream. A read that does not fill the buffer has emptied the socket, so no second read is needed.
    private bool TryReceive()
    {
        var room = _received.Writer.GetSpan(BufferBytes / 4);
        var length = Socket.Receive(room, SocketFlags.None, out var error);
        _received.Writer.Advance(length);
        if (length == room.Length || _watched.HasEnded)
        {
            _loop.ReadAgain(_watched);
        }

        return WouldBlockOrThrow(error) || length > 0;
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                var read = await _toSend.Reader.ReadAsync();
                if (read.IsCanceled || (read.IsCompleted && read.Buffer.IsEmpty))
                {
                    break;
                }

                foreach (var segment in read.Buffer)
                {
                    for (var rest = segment; !rest.IsEmpty; )
                    {
                        rest = rest[Socket.Send(rest.Span, SocketFlags.None, out var error)..];
                        if (WouldBlockOrThrow(error))
                        {
                            await _watched.Writable;
                        }
                    }
                }

                _output.NoteSent(read.Buffer.Length);
                _toSend.Reader.AdvanceTo(read.Buffer.End);
            }

            Socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            Close(new ConnectionResetException(problem.Message, problem), isReset: true);
        }
        finally
        {
            Close();
            await _toSend.Reader.CompleteAsync();
        }
    }

    private static bool WouldBlockOrThrow(SocketError error) =>
        error switch
        {
            SocketError.Success => false,
            SocketError.WouldBlock => true,
            _ => throw new SocketException((int)error),
        };
}
