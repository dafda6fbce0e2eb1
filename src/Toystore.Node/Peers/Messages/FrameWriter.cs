using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// Writes messages as frames, one after the other, into one pooled buffer that grows as needed; <see cref="FrameDecoder"/> reads them. Not
/// thread-safe.
/// </summary>
internal sealed class FrameWriter : IBufferWriter<byte>
{
    private const int KeptBytesMax = 256 * 1024;
    private const int PooledBytesMax = 1 << 20; // a pooled buffer may be twice as long as needed, and the pool keeps it
    private const int SparePart = 8; // the spare part of a buffer that is not pooled: an eighth, for the checksum and the next frames

    private byte[] _buffer = [];
    private int _length;
    private int _frameStart;

    /// <summary>The number of bytes written so far.</summary>
    public int Length => _length;

    /// <summary>All frames written so far. Valid until the next write.</summary>
    public ReadOnlyMemory<byte> Written => _buffer.AsMemory(0, _length);

    /// <summary>
    /// Appends a request as one frame. <paramref name="trace"/>: the span of the request; null if none is recorded.
    /// <paramref name="sent"/>: this node's monotonic clock in µs when <paramref name="microsecondsLeft"/> were left; null to omit it.
    /// </summary>
    public void Request(
        ulong requestId,
        Epoch epoch,
        uint microsecondsLeft,
        PeerRequest request,
        Activity? trace = null,
        ulong? sent = null
    )
    {
        Begin(request.Type, requestId, epoch, microsecondsLeft);
        if (sent is { } moment)
        {
            Sent(moment);
        }

        if (trace is not null)
        {
            Trace(trace);
        }

        request.Write(this);
        End();
    }

    /// <summary>Appends a reply as one frame. Replies that are only made locally go as <see cref="PeerReply.Failed"/>.</summary>
    public void Reply(ulong requestId, Epoch epoch, PeerReply reply)
    {
        if (ReferenceEquals(reply, PeerReply.Unreachable.LostDisk))
        {
            Begin(FrameType.Overloaded, requestId, epoch, microsecondsLeft: 0);
            _buffer[_frameStart + 5] = FrameFormat.FlagLostDisk;
        }
        else
        {
            Begin(reply.Type, requestId, epoch, microsecondsLeft: 0);
            _buffer[_frameStart + 5] = reply.IsUnverified ? FrameFormat.FlagUnverified : default;
            reply.Write(this);
        }

        End();
    }

    /// <summary>Appends a hello as one frame.</summary>
    public void Hello(in Hello hello)
    {
        Begin(FrameType.Hello, hello.Session, hello.Epoch, microsecondsLeft: 0);
        U32(FrameFormat.Magic);
        U16(hello.VersionMin);
        U16(hello.VersionMax);
        Guid(hello.Cluster.Value);
        U64(hello.Node.Value);
        U64(hello.Expected.Value);
        U64(hello.Fingerprint);
        U8((byte)hello.Lane);
        U64(hello.Sent);
        if (hello.HasKey)
        {
            Guid(hello.Nonce);
        }

        End();
    }

    /// <summary>Appends the tags of a <see cref="KeyProof"/> as one frame.</summary>
    public void Proof(byte[][] tags)
    {
        Begin(FrameType.Proof, requestId: 0, default, microsecondsLeft: 0);
        foreach (var tag in tags)
        {
            tag.CopyTo(Next(tag.Length));
        }

        End();
    }

    /// <summary>Appends a farewell as one frame, with the reason why the connection is closed.</summary>
    public void Farewell(ConnectionRefusal reason)
    {
        Begin(FrameType.Farewell, requestId: 0, default, microsecondsLeft: 0);
        Detail(reason.Detail);

        // Without a number, a peer of any version can read the farewell, and so learns that it is too old.
        if (reason.Code != RefusalCode.None)
        {
            U8((byte)reason.Code);
        }

        End();
    }

    /// <summary>Removes the frame that was started and not ended, if there is one.</summary>
    public void Abandon() => _length = _frameStart;

    /// <summary>Discards everything written so far. A buffer that has grown large goes back to the pool.</summary>
    public void Clear()
    {
        _length = 0;
        _frameStart = 0;
        if (_buffer.Length > KeptBytesMax)
        {
            Release();
        }
    }

    public void U8(byte value) => Next(1)[0] = value;

    public void Bool(bool value) => U8(value ? (byte)1 : (byte)0);

    public void U16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Next(2), value);

    public void U32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Next(4), value);

    public void I32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Next(4), value);

    public void U64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Next(8), value);

    public void I64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Next(8), value);

    public void Guid(Guid value) => value.TryWriteBytes(Next(16));

    public void Dot(Dot dot)
    {
        U64(dot.Actor.Node.Value);
        U64(dot.Actor.Generation);
        U64(dot.Time.Value);
    }

    public void Epoch(Epoch epoch)
    {
        U64(epoch.Lineage);
        U64(epoch.Number);
    }

    public void Key(Key key)
    {
        U16((ushort)key.Length);
        key.Span.CopyTo(Next(key.Length));
    }

    /// <summary>Writes a length of 32 bits, and the bytes.</summary>
    public void Bytes(ReadOnlySpan<byte> bytes)
    {
        U32((uint)bytes.Length);
        bytes.CopyTo(Next(bytes.Length));
    }

    public void ByteStrings(IReadOnlyList<ReadOnlyMemory<byte>> strings)
    {
        U32((uint)strings.Count);
        foreach (var bytes in strings)
        {
            Bytes(bytes.Span);
        }
    }

    /// <summary>Writes a length of 32 bits, and the text as UTF-8.</summary>
    public void Text(ReadOnlySpan<char> text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        U32((uint)length);
        Encoding.UTF8.GetBytes(text, Next(length));
    }

    /// <summary>Writes a text that only explains something, cut to <see cref="FrameFormat.DetailCharsMax"/>.</summary>
    public void Detail(string text) => Text(text.AsSpan(0, Math.Min(text.Length, FrameFormat.DetailCharsMax)));

    public void Container(Container container) => ContainerCodec.Write(container, Next(ContainerCodec.SizeOf(container)));

    public void Advance(int count)
    {
        Invariant.Require((uint)count <= (uint)(_buffer.Length - _length), "a writer advances over what it was given");
        _length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(sizeHint, 256));
        return _buffer.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) =>
        _buffer.Length - _length > sizeHint && sizeHint > 0 ? _buffer.AsSpan(_length) : GetMemory(sizeHint).Span;

    /// <summary>Gives the buffer back to the pool; the next write takes another.</summary>
    public void Release()
    {
        Return(_buffer);
        _buffer = [];
        _length = 0;
    }

    private void Begin(FrameType type, ulong requestId, Epoch epoch, uint microsecondsLeft)
    {
        _frameStart = _length;
        var head = Next(FrameFormat.HeaderBytes);
        head[4] = (byte)type;
        head[5] = 0;
        BinaryPrimitives.WriteUInt64LittleEndian(head[6..], requestId);
        BinaryPrimitives.WriteUInt64LittleEndian(head[14..], epoch.Lineage);
        BinaryPrimitives.WriteUInt64LittleEndian(head[22..], epoch.Number);
        BinaryPrimitives.WriteUInt32LittleEndian(head[30..], microsecondsLeft);
    }

    private void Sent(ulong moment)
    {
        _buffer[_frameStart + 5] |= FrameFormat.FlagDated;
        U64(moment);
    }

    private void Trace(Activity span)
    {
        _buffer[_frameStart + 5] |= FrameFormat.FlagTraced;
        var name = Next(FrameFormat.TraceBytes);
        span.TraceId.CopyTo(name[..16]);
        span.SpanId.CopyTo(name[16..24]);
        name[24] = (byte)span.ActivityTraceFlags;
    }

    // Fills in the length of the frame, and adds the checksum.
    private void End()
    {
        var length = _length - _frameStart + FrameFormat.ChecksumBytes - FrameFormat.LengthBytes;
        BinaryPrimitives.WriteUInt32LittleEndian(_buffer.AsSpan(_frameStart), (uint)length);
        U32(Crc32C.Of(_buffer.AsSpan(_frameStart, _length - _frameStart)));
        _frameStart = _length;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Next(int bytes)
    {
        if (_buffer.Length - _length < bytes)
        {
            Reserve(bytes);
        }

        var span = _buffer.AsSpan(_length, bytes);
        _length += bytes;
        return span;
    }

    private void Reserve(int bytes)
    {
        if (_buffer.Length - _length >= bytes)
        {
            return;
        }

        var needed = (long)_length + bytes;
        Invariant.Require(needed <= Array.MaxLength, "what waits to be sent is bounded");
        var larger =
            needed > PooledBytesMax
                ? GC.AllocateUninitializedArray<byte>((int)Math.Min(Array.MaxLength, needed + (needed / SparePart)))
                : ArrayPool<byte>.Shared.Rent((int)Math.Min(PooledBytesMax, Math.Max(needed, Math.Max(4096L, _buffer.Length * 2L))));
        _buffer.AsSpan(0, _length).CopyTo(larger);
        Return(_buffer);
        _buffer = larger;
    }

    private static void Return(byte[] buffer)
    {
        if (buffer.Length is > 0 and <= PooledBytesMax)
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
