using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Storage;

/// <summary>A hint: the part of a key that an owner missed.</summary>
/// <param name="Container">The versions and values that the owner must get.</param>
/// <param name="Since">The time at which the oldest part of the hint was stored.</param>
/// <param name="Counts">True if some of the hint was counted towards W. It must then not be dropped before W owners hold it.</param>
internal sealed record HintRecord(Container Container, UnixTime Since, bool Counts);

/// <summary>
/// The format of a stored hint. It has the same frame and checksum as containers (<c>docs/protocols/storage.md</c>):
/// <code>i64 milliseconds since 1970, little endian | what <see cref="ContainerCodec"/> writes</code>
/// </summary>
internal static class HintFormat
{
    private const byte Kind = 0x41;
    private const byte CountsFlag = 1;
    private const int SinceLength = 8;

    /// <summary>Returns the length of a hint's record, in bytes.</summary>
    public static int SizeOf(HintRecord hint) => RecordFrame.HeaderLength + SinceLength + ContainerCodec.SizeOf(hint.Container);

    /// <summary>Returns the record of a hint. Allocates its array and nothing else.</summary>
    public static byte[] Encode(StoreKey key, HintRecord hint)
    {
        var record = GC.AllocateUninitializedArray<byte>(SizeOf(hint));
        var payload = record.AsSpan(RecordFrame.HeaderLength);
        BinaryPrimitives.WriteInt64LittleEndian(payload, hint.Since.Milliseconds);
        ContainerCodec.Write(hint.Container, payload[SinceLength..]);
        RecordFrame.Seal(key, Kind, hint.Counts ? CountsFlag : (byte)0, record);
        return record;
    }

    /// <summary>
    /// Reads a record back; values are slices of it. Returns null if the bytes are damaged, belong to another key, or were written by an
    /// unknown version.
    /// </summary>
    public static HintRecord? Decode(StoreKey key, ReadOnlyMemory<byte> record)
    {
        if (
            !RecordFrame.TryOpen(key, Kind, record, out var flags, out var payload)
            || (flags & ~CountsFlag) != 0
            || payload.Length < SinceLength
            || !ContainerCodec.TryRead(payload[SinceLength..], out var container, out var consumed)
            || consumed != payload.Length - SinceLength
        )
        {
            return null;
        }

        return new HintRecord(container, new UnixTime(BinaryPrimitives.ReadInt64LittleEndian(payload.Span)), flags != 0);
    }
}
