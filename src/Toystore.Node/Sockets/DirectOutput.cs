using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;

namespace Toystore.Node.Sockets;

/// <summary>
/// The output of a <see cref="LoopConnection"/>. A flush hands its bytes straight to the socket, which nearly always takes them all. Bytes
/// that the socket does not take go through a pipe, and so do all later bytes until the pipe is empty. Back pressure, cancellation and
/// errors are therefore the pipe's.
/// </summary>
/// <param name="socket">A socket that does not block.</param>
/// <param name="queue">The pipe, whose reader sends to the same socket and calls <see cref="NoteSent"/>.</param>
internal sealed class DirectOutput(Socket socket, PipeWriter queue) : PipeWriter
{
    private const int BufferBytes = 16 << 10;

    private byte[]? _buffer; // rented from the first write to the flush
    private int _length;
    private bool _isQueuing; // true if writes go to the pipe until the next flush
    private long _queuedBytes; // in the pipe, flushed or not; more if the pipe has refused some
    private volatile bool _isCancelled; // true if the pipe may have a cancellation for the next flush

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => true;

    /// <inheritdoc/>
    public override long UnflushedBytes => _isQueuing ? queue.UnflushedBytes : _length;

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => HasRoom(sizeHint) ? _buffer.AsMemory(_length) : queue.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => HasRoom(sizeHint) ? _buffer.AsSpan(_length) : queue.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        if (_isQueuing)
        {
            queue.Advance(bytes);
            Interlocked.Add(ref _queuedBytes, bytes);
            return;
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)bytes, (uint)((_buffer?.Length ?? 0) - _length), nameof(bytes));
        _length += bytes;
    }

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (TrySend(_buffer.AsSpan(0, _length), out var sent, cancellationToken))
        {
            Release();
            return default;
        }

        Queue(_buffer.AsSpan(sent, _length - sent));
        _isQueuing = false;
        _isCancelled = false;
        return queue.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    /// <remarks>Another thread may complete the output meanwhile, if nothing else is unflushed: the pipe copies under its lock.</remarks>
    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        if (_buffer is not null)
        {
            return base.WriteAsync(source, cancellationToken);
        }

        if (TrySend(source.Span, out var sent, cancellationToken))
        {
            return default;
        }

        Interlocked.Add(ref _queuedBytes, source.Length - sent);
        _isQueuing = false;
        _isCancelled = false;
        return queue.WriteAsync(source[sent..], cancellationToken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush()
    {
        queue.CancelPendingFlush();
        _isCancelled = true;
    }

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null)
    {
        Queue(_buffer.AsSpan(0, _length));
        queue.Complete(exception);
    }

    /// <summary>Notes that the socket has taken bytes of the pipe.</summary>
    public void NoteSent(long bytes) => Interlocked.Add(ref _queuedBytes, -bytes);

    private bool HasRoom(int bytes)
    {
        if (!_isQueuing && Math.Max(bytes, 1) > BufferBytes - _length)
        {
            Queue(_buffer.AsSpan(0, _length));
        }

        if (!_isQueuing)
        {
            _buffer ??= ArrayPool<byte>.Shared.Rent(BufferBytes);
        }

        return !_isQueuing;
    }

    // Returns true if the socket has taken all of the bytes. If it has failed, the reader of the pipe meets the error again, and closes the
    // connection. An empty flush is left to the pipe, which knows whether the connection is over.
    private bool TrySend(ReadOnlySpan<byte> bytes, out int sent, CancellationToken cancellationToken)
    {
        sent = 0;
        if (bytes.IsEmpty || _isQueuing || _isCancelled || cancellationToken.IsCancellationRequested || Volatile.Read(ref _queuedBytes) > 0)
        {
            return false;
        }

        try
        {
            sent = socket.Send(bytes, SocketFlags.None, out _);
            return sent == bytes.Length;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    // Copies bytes to the pipe, and gives up the buffer, in which they may lie.
    private void Queue(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.IsEmpty)
        {
            queue.Write(bytes);
            Interlocked.Add(ref _queuedBytes, bytes.Length);
        }

        _isQueuing = true;
        Release();
    }

    private void Release()
    {
        var buffer = _buffer;
        _buffer = null;
        _length = 0;
        if (buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
