using System.Buffers;
using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Membership;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// Decodes frames and the messages in them. The input may be hostile: the decoder never throws for it, and allocates at most a small
/// multiple of the bytes that are really there.
/// </summary>
internal static class FrameDecoder
{
    private const int StackBytesMax = 1024;

    /// <summary>
    /// Takes the next whole frame from the front of <paramref name="buffer"/>. Returns false if the frame is incomplete or invalid. For an
    /// invalid frame <paramref name="problem"/> names the reason, and the connection is of no use any more.
    /// </summary>
    public static bool TryTake(
        ref ReadOnlySequence<byte> buffer,
        int frameBytesMax,
        out FrameHeader header,
        out ReadOnlySequence<byte> payload,
        out string? problem
    )
    {
        header = default;
        payload = default;
        problem = null;
        if (buffer.Length < FrameFormat.LengthBytes)
        {
            return false;
        }

        Span<byte> head = stackalloc byte[FrameFormat.HeaderBytes + FrameFormat.MomentBytes];
        buffer.Slice(0, Math.Min(head.Length, buffer.Length)).CopyTo(head);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(head);
        if (length < FrameFormat.OverheadBytes - FrameFormat.LengthBytes || length > frameBytesMax - FrameFormat.LengthBytes)
        {
            problem =
                $"a frame claims to have {length} bytes; the valid range is {FrameFormat.OverheadBytes - FrameFormat.LengthBytes} to {frameBytesMax - FrameFormat.LengthBytes}";
            return false;
        }

        var whole = FrameFormat.LengthBytes + (long)length;
        if (buffer.Length < whole)
        {
            return false;
        }

        var frame = buffer.Slice(0, whole);
        Span<byte> checksum = stackalloc byte[FrameFormat.ChecksumBytes];
        frame.Slice(whole - FrameFormat.ChecksumBytes).CopyTo(checksum);
        if (Crc32C.Of(frame.Slice(0, whole - FrameFormat.ChecksumBytes)) != BinaryPrimitives.ReadUInt32LittleEndian(checksum))
        {
            problem = "the checksum of a frame is wrong";
            return false;
        }

        if ((head[5] & ~(FrameFormat.FlagsIgnorable | FrameFormat.FlagTraced | FrameFormat.FlagDated)) != 0)
        {
            problem = $"a frame has flags ({head[5]:x2}) that this version does not know";
            return false;
        }

        var epoch = new Epoch(BinaryPrimitives.ReadUInt64LittleEndian(head[14..]), BinaryPrimitives.ReadUInt64LittleEndian(head[22..]));
        var isDated = (head[5] & FrameFormat.FlagDated) != 0;
        if (isDated && whole < FrameFormat.OverheadBytes + FrameFormat.MomentBytes)
        {
            problem = "a frame is too short for its timestamp";
            return false;
        }

        header = new FrameHeader(
            (FrameType)head[4],
            BinaryPrimitives.ReadUInt64LittleEndian(head[6..]),
            epoch,
            BinaryPrimitives.ReadUInt32LittleEndian(head[30..])
        )
        {
            IsTraced = (head[5] & FrameFormat.FlagTraced) != 0,
            IgnorableFlags = (byte)(head[5] & FrameFormat.FlagsIgnorable),
            Sent = isDated ? BinaryPrimitives.ReadUInt64LittleEndian(head[FrameFormat.HeaderBytes..]) : null,
        };
        var momentBytes = isDated ? FrameFormat.MomentBytes : 0;
        payload = frame.Slice(FrameFormat.HeaderBytes + momentBytes, whole - FrameFormat.OverheadBytes - momentBytes);
        buffer = buffer.Slice(whole);
        return true;
    }

    /// <summary>The request in a frame; null if the frame is no request that this release knows, or not a sound one.</summary>
    public static PeerRequest? Request(FrameType type, in ReadOnlySequence<byte> payload) =>
        MessageTable.Request(type) is { } row ? Read(row, payload) : null;

    /// <summary>The reply in a frame; null if the frame is no reply that this release knows, or not a sound one.</summary>
    public static PeerReply? Reply(FrameType type, in ReadOnlySequence<byte> payload) =>
        MessageTable.Reply(type) is { } row ? Read(row, payload) : null;

    /// <summary>The reply in a frame, with what its flags say; null if there is no sound one.</summary>
    public static PeerReply? Reply(in FrameHeader header, in ReadOnlySequence<byte> payload) =>
        Reply(header.Type, payload) switch
        {
            PeerReply.Overloaded when (header.IgnorableFlags & FrameFormat.FlagLostDisk) != 0 => PeerReply.Unreachable.LostDisk,
            { } reply when (header.IgnorableFlags & FrameFormat.FlagUnverified) != 0 => reply with { IsUnverified = true },
            var reply => reply,
        };

    /// <summary>
    /// Reads the hello in a frame; returns false if there is none. Ignores bytes after the fields of this version, so that a hello may
    /// grow.
    /// </summary>
    public static bool TryHello(in FrameHeader header, in ReadOnlySequence<byte> payload, out Hello hello)
    {
        hello = default;
        if (header.Type != FrameType.Hello)
        {
            return false;
        }

        var from = new ByteReader(payload.ToArray().AsMemory());
        if (from.U32() != FrameFormat.Magic)
        {
            return false;
        }

        var min = from.U16();
        var max = from.U16();
        var cluster = new ClusterId(from.Guid());
        var node = new NodeId(from.U64());
        var expected = new NodeId(from.U64());
        var fingerprint = from.U64();
        var lane = (PeerLane)from.U8((int)PeerLane.Log);
        var sent = max >= FrameFormat.VersionMin ? from.U64() : 0; // the hello of a peer that will be refused may end here
        var nonce = max >= FrameFormat.VersionMin && !from.IsAtEnd ? from.Guid() : Guid.Empty;
        hello = new Hello(min, max, cluster, node, expected, header.Epoch, fingerprint, lane, header.RequestId)
        {
            Sent = sent,
            Nonce = nonce,
        };
        return !from.HasFailed && node != default;
    }

    /// <summary>Returns the tags of a <see cref="KeyProof"/>; null if the frame is no proof.</summary>
    public static byte[][]? Proof(in FrameHeader header, in ReadOnlySequence<byte> payload) =>
        header.Type == FrameType.Proof && payload.Length % KeyProof.TagBytes == 0 && payload.Length <= KeyRing.KeysMax * KeyProof.TagBytes
            ? [.. payload.ToArray().Chunk(KeyProof.TagBytes)]
            : null;

    /// <summary>Returns the reason in a farewell; null if the frame is no farewell.</summary>
    public static ConnectionRefusal? Farewell(in FrameHeader header, in ReadOnlySequence<byte> payload)
    {
        if (header.Type != FrameType.Farewell || payload.Length > FrameFormat.HelloBytesMax)
        {
            return null;
        }

        var from = new ByteReader(payload.ToArray().AsMemory());
        var reason = new ConnectionRefusal(from.Text(), from.IsAtEnd ? RefusalCode.None : Refusals.ReadCode(ref from));
        return from.IsWhole ? reason : null;
    }

    private static T? Read<T>(MessageTable.Row<T> row, in ReadOnlySequence<byte> payload)
        where T : class
    {
        if (row.KeepsBytes)
        {
            var kept = GC.AllocateUninitializedArray<byte>((int)payload.Length);
            payload.CopyTo(kept);
            return Read(row, new ByteReader(kept.AsMemory()));
        }

        if (payload.IsSingleSegment)
        {
            return Read(row, new ByteReader(payload.FirstSpan));
        }

        Span<byte> scratch = payload.Length <= StackBytesMax ? stackalloc byte[(int)payload.Length] : new byte[payload.Length];
        payload.CopyTo(scratch);
        return Read(row, new ByteReader(scratch));
    }

    private static T? Read<T>(MessageTable.Row<T> row, ByteReader from)
        where T : class
    {
        var message = row.Read(ref from);
        return from.IsWhole ? message : null;
    }
}
