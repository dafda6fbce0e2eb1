using System.Diagnostics;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>The result of adding a frame to the queue of a sender.</summary>
internal enum Queued : byte
{
    /// <summary>Queued: the frame will be sent with the next batch.</summary>
    Done,

    /// <summary>Refused: too many bytes wait already.</summary>
    Full,

    /// <summary>Refused: the connection is closed.</summary>
    Closed,
}

/// <summary>A request on its way to a connection, with its span if one is recorded, and an upper bound for its frame's size.</summary>
internal readonly record struct OutgoingRequest(ulong Id, Epoch Epoch, Deadline Deadline, PeerRequest Request, Activity? Trace, long Bytes);

/// <summary>
/// Sends the frames of a connection, through two buffers. Any thread appends whole frames to one buffer, under a short lock, while the
/// other one is sent. Then the two swap, so all frames that came in the meantime leave in one system call. Either the sender's own loop
/// sends, or a caller that has just filled a batch.
/// </summary>
internal sealed class FrameSender(int queuedBytesMax, TimeProvider time)
{
    private readonly Lock _gate = new(); // guards all fields below
    private readonly Signal _work = new();
    private FrameWriter _filling = new();
    private FrameWriter _sending = new();
    private int _sendingBytes;
    private long _batch = 1;
    private bool _isSending;
    private bool _closed;
    private Exception? _failure;

    /// <summary>
    /// The protocol version spoken with the peer, set before the first frame after the handshake. Messages are encoded in this version.
    /// </summary>
    public ushort Version { get; set; } = FrameFormat.VersionMax;

    /// <summary>
    /// The number of the batch that is still being filled. Frames in this batch, and in later ones, have not been handed to the network.
    /// </summary>
    public long FillingBatch
    {
        get
        {
            lock (_gate)
            {
                return _batch;
            }
        }
    }

    /// <summary>
    /// Appends a request, with its span if one is recorded; <paramref name="batch"/> is the batch in which the request leaves.
    /// </summary>
    public Queued Append(in OutgoingRequest outgoing, out long batch)
    {
        var (requestId, epoch, deadline, request, trace, sizeBound) = outgoing;
        var now = time.GetTimestamp();
        var microsecondsLeft = (uint)Math.Clamp((deadline.Timestamp - now) * (1e6 / time.TimestampFrequency), 1, uint.MaxValue);
        var wake = false;
        lock (_gate)
        {
            batch = _batch;
            if (Refusal(sizeBound) is { } refusal)
            {
                return refusal;
            }

            wake = _filling.Length == 0;
            try
            {
                _filling.Request(requestId, epoch, microsecondsLeft, request, trace, (ulong)Lateness.Clock(now, time));
            }
            catch
            {
                _filling.Abandon();
                throw;
            }
        }

        if (wake)
        {
            _work.Set();
        }

        return Queued.Done;
    }

    /// <summary>Appends a reply without waking the sender. Call <see cref="Flush"/> once after many replies.</summary>
    public Queued Append(ulong requestId, Epoch epoch, PeerReply reply, long sizeBound)
    {
        lock (_gate)
        {
            if (Refusal(sizeBound) is { } refusal)
            {
                return refusal;
            }

            try
            {
                _filling.Reply(requestId, epoch, reply);
            }
            catch
            {
                _filling.Abandon();
                throw;
            }

            return Queued.Done;
        }
    }

    /// <summary>Wakes the loop, which sends the frames that wait.</summary>
    public void Flush() => _work.Set();

    /// <summary>
    /// Sends the frames that wait from the caller's thread, unless a batch is being sent. Cheaper than waking the loop, for a caller that
    /// has just filled a batch.
    /// </summary>
    public void FlushHere(PeerWire to)
    {
        if (!TryBeginSending(out var batch))
        {
            return;
        }

        var sending = SendAsync(to, batch);
        if (!sending.IsCompletedSuccessfully)
        {
            _ = sending.AsTask();
        }
    }

    /// <summary>Refuses further frames and ends the loop. Frames that wait are not sent.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
        }

        _work.Set();
    }

    /// <summary>Sends frames until the sender is closed. Throws if the connection fails.</summary>
    public Task RunAsync(PeerWire to)
    {
        return to.Loop is { } loop ? Detached.Start(() => SendAllAsync(to), loop) : SendAllAsync(to);
    }

    private async Task SendAllAsync(PeerWire to)
    {
        try
        {
            while (true)
            {
                await _work.WaitAsync();
                if (TryBeginSending(out var batch))
                {
                    await SendAsync(to, batch);
                }

                lock (_gate)
                {
                    if (_failure is not null)
                    {
                        throw new IOException(_failure.Message, _failure);
                    }

                    if (_closed)
                    {
                        return;
                    }
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                _closed = true;
                _filling.Release();
                if (!_isSending)
                {
                    _sending.Release();
                }
            }
        }
    }

    private Queued? Refusal(long sizeBound)
    {
        var waiting = (long)_filling.Length + _sendingBytes;
        return _closed ? Queued.Closed
            : waiting > 0 && waiting + sizeBound > queuedBytesMax ? Queued.Full
            : null;
    }

    // Sends a batch, and the frames that came in the meantime. Never throws: a failure wakes the loop, which throws.
    private async ValueTask SendAsync(PeerWire to, ReadOnlyMemory<byte> batch)
    {
        try
        {
            do
            {
                await to.WriteAsync(batch, CancellationToken.None);
            } while (TrySwap(out batch));
        }
        catch (Exception e)
        {
            lock (_gate)
            {
                _failure = e;
                _isSending = false;
                _closed = true;
            }

            _work.Set();
        }
    }

    private bool TryBeginSending(out ReadOnlyMemory<byte> batch)
    {
        lock (_gate)
        {
            batch = default;
            if (_isSending)
            {
                return false;
            }

            _isSending = true;
            return TrySwap(out batch);
        }
    }

    // Only for the caller that has set _isSending. Clears it when nothing is left to send.
    private bool TrySwap(out ReadOnlyMemory<byte> batch)
    {
        lock (_gate)
        {
            _sending.Clear();
            _sendingBytes = 0;
            if (_closed || _filling.Length == 0)
            {
                batch = default;
                _isSending = false;
                if (_closed)
                {
                    _work.Set();
                }

                return false;
            }

            (_filling, _sending) = (_sending, _filling);
            _sendingBytes = _sending.Length;
            _batch++;
            batch = _sending.Written;
            return true;
        }
    }
}
