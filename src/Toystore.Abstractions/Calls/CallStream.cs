using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>
/// One end of a shared connection. A frame is the u32 length of its body, the u32 number of its call, and the body. The frames that are
/// sent while a write is due or under way share the next write. Any thread may send.
/// </summary>
/// <param name="stream">The connection.</param>
/// <param name="abort">Breaks the connection after a write has failed, so that reading ends too.</param>
internal sealed class CallStream(Stream stream, Action abort) : IThreadPoolWorkItem
{
    private const int HeaderBytes = 8;
    private const int ReadBytes = 16 << 10;
    private const int KeptBytesMax = 128 << 10;

    private readonly Lock _lock = new(); // guards the three fields below
    private ArrayBufferWriter<byte> _gathered = new();
    private TaskCompletionSource? _gatheredSent; // null if nothing has gathered
    private bool _isWriting;

    private ArrayBufferWriter<byte> _outgoing = new(); // used by the one writer
    private long _unwrittenBytes;

    /// <summary>Runs a write after the work that may add frames to it; null to use the thread pool.</summary>
    public Action<Action>? Schedule { get; init; }

    /// <summary>Called whenever bytes arrive, with the length of the frame that they belong to.</summary>
    public Action<int>? OnReceiving { get; init; }

    /// <summary>The number of bytes that have been sent, and that the connection has not taken yet.</summary>
    public long UnwrittenBytes => Volatile.Read(ref _unwrittenBytes);

    /// <summary>
    /// Sends a call, with the context of <paramref name="span"/> if that is given. The task ends when the frame is written or the
    /// connection has failed, and never throws.
    /// </summary>
    public Task Send(uint number, SharedCall call, Activity? span = null) => Send(number, span, call, CallCodec.Write);

    /// <summary>Sends a reply. The task ends when the frame is written or the connection has failed, and never throws.</summary>
    public Task Send(uint number, SharedReply reply) => Send(number, span: null, reply, ReplyCodec.Write);

    /// <summary>Sends an empty frame, which a node answers at once.</summary>
    public void SendProbe(uint number) => Send(number, span: null, message: 0, static (_, _) => { });

    /// <summary>
    /// Hands each frame to <paramref name="receive"/>, with the number of its call, until the other end closes the connection.
    /// </summary>
    /// <exception cref="IOException">The connection broke, or a body has more than <paramref name="bytesMax"/>.</exception>
    public async Task ReceiveAsync(int bytesMax, Func<uint, byte[], ValueTask> receive)
    {
        var buffer = new byte[ReadBytes];
        var start = 0;
        var end = 0;
        while (true)
        {
            if (end - start < HeaderBytes)
            {
                buffer.AsSpan(start..end).CopyTo(buffer);
                end -= start;
                start = 0;
                var read = await stream.ReadAsync(buffer.AsMemory(end));
                if (read == 0)
                {
                    return;
                }

                end += read;
                continue;
            }

            var length = BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(start));
            var number = BinaryPrimitives.ReadUInt32LittleEndian(buffer.AsSpan(start + sizeof(uint)));
            var body = length <= bytesMax ? new byte[length] : throw new IOException($"a frame has more than {bytesMax} bytes");
            var buffered = Math.Min(body.Length, end - start - HeaderBytes);
            buffer.AsSpan(start + HeaderBytes, buffered).CopyTo(body);
            start += HeaderBytes + buffered;
            OnReceiving?.Invoke(body.Length);
            while (buffered < body.Length)
            {
                buffered += await stream.ReadAtLeastAsync(body.AsMemory(buffered), minimumBytes: 1);
                OnReceiving?.Invoke(body.Length);
            }

            await receive(number, body);
        }
    }

    /// <inheritdoc/>
    public void Execute() => _ = WriteAllAsync();

    private Task Send<T>(uint number, Activity? span, T message, Action<ByteWriter, T> write)
    {
        lock (_lock)
        {
            var start = _gathered.WrittenCount;
            var to = new ByteWriter(_gathered);
            to.U32(0);
            to.U32(number);
            if (span is not null)
            {
                TraceField.Write(to, span);
            }

            write(to, message);
            var frame = MemoryMarshal.AsMemory(_gathered.WrittenMemory).Span[start..];
            BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - HeaderBytes);
            Interlocked.Add(ref _unwrittenBytes, frame.Length);
            if (!_isWriting)
            {
                _isWriting = true;
                ScheduleWrite();
            }

            return (_gatheredSent ??= new TaskCompletionSource()).Task;
        }
    }

    private void ScheduleWrite()
    {
        if (Schedule is null)
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false); // behind the work that may add frames
        }
        else
        {
            Schedule(Execute);
        }
    }

    private async Task WriteAllAsync()
    {
        while (TakeGathered() is { } sent)
        {
            try
            {
                await stream.WriteAsync(_outgoing.WrittenMemory);
                await stream.FlushAsync();
            }
            catch (Exception) // streams differ in what they throw once they are closed
            {
                Abort();
            }

            Interlocked.Add(ref _unwrittenBytes, -_outgoing.WrittenCount);
            if (_outgoing.Capacity > KeptBytesMax)
            {
                _outgoing = new();
            }

            _outgoing.ResetWrittenCount();
            sent.SetResult();
        }
    }

    private void Abort()
    {
        try
        {
            abort();
        }
        catch (ObjectDisposedException)
        {
            // The request that owned the connection has ended meanwhile.
        }
    }

    // Makes the gathered frames the outgoing ones. Returns null, and ends the writing, if there are none.
    private TaskCompletionSource? TakeGathered()
    {
        lock (_lock)
        {
            var sent = _gatheredSent;
            _gatheredSent = null;
            _isWriting = sent is not null;
            (_outgoing, _gathered) = (_gathered, _outgoing);
            return sent;
        }
    }
}
