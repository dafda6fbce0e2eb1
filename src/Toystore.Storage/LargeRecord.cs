using System.Buffers.Binary;
using System.IO.Hashing;
using Toystore.Core.Versions;

namespace Toystore.Storage;

/// <summary>
/// The format of records with large values: a head with everything but the bytes of the values, and a body with these. A store may keep the
/// two apart, so that callers who do not need the values read heads alone.
/// <code>
/// head: u8 0xC2 | u8 flags | u64 checksum | u32 length of the head | u32 length of the body | u64 XXH3-64 of the body | the container,
/// with empty values body: u32 length of each value | the values
/// </code>
/// The head has the frame of all records (<see cref="RecordFrame"/>). Numbers are little-endian.
/// </summary>
internal static class LargeRecord
{
    /// <summary>The first byte of the record.</summary>
    public const byte Kind = 0xC2;

    /// <summary>The number of bytes before the container.</summary>
    public const int HeaderLength = BodyHashAt + 8;

    /// <summary>
    /// The least size of all values together, in bytes, for which this format is used: for less, a second read costs more than it saves.
    /// </summary>
    public const int ValueBytesMin = 16 << 10;

    private const int HeadLengthAt = RecordFrame.HeaderLength;
    private const int BodyLengthAt = HeadLengthAt + 4;
    private const int BodyHashAt = BodyLengthAt + 4;

    /// <summary>True if a container is to be written in this format.</summary>
    public static bool Suits(Container container)
    {
        var bytes = 0L;
        foreach (var sibling in container.Siblings)
        {
            bytes += sibling.Value.Length;
        }

        return bytes >= ValueBytesMin;
    }

    /// <summary>Returns the record of a container.</summary>
    public static byte[] Encode(in StoreKey key, Container container, RecordFlags flags)
    {
        var siblings = container.Siblings;
        var bare = container.WithValues(new ReadOnlyMemory<byte>[siblings.Length]);
        var headLength = HeaderLength + ContainerCodec.SizeOf(bare);
        var length = headLength + (4L * siblings.Length);
        foreach (var sibling in siblings)
        {
            length += sibling.Value.Length;
        }

        var record = GC.AllocateUninitializedArray<byte>(checked((int)length));
        var head = record.AsSpan(0, headLength);
        var body = record.AsSpan(headLength);
        var at = 4 * siblings.Length;
        for (var i = 0; i < siblings.Length; i++)
        {
            var value = siblings[i].Value.Span;
            BinaryPrimitives.WriteInt32LittleEndian(body[(4 * i)..], value.Length);
            value.CopyTo(body[at..]);
            at += value.Length;
        }

        BinaryPrimitives.WriteInt32LittleEndian(head[HeadLengthAt..], headLength);
        BinaryPrimitives.WriteInt32LittleEndian(head[BodyLengthAt..], body.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(head[BodyHashAt..], XxHash3.HashToUInt64(body));
        ContainerCodec.Write(bare, head[HeaderLength..]);
        RecordFrame.Seal(key, Kind, (byte)flags, head);
        return record;
    }

    /// <summary>Returns the length of a record's head; 0 if the record has another format. The bytes may be the head alone.</summary>
    public static int HeadLengthOf(ReadOnlySpan<byte> record)
    {
        if (record.Length < HeaderLength || record[0] != Kind)
        {
            return 0;
        }

        var head = BinaryPrimitives.ReadUInt32LittleEndian(record[HeadLengthAt..]);
        var body = BinaryPrimitives.ReadUInt32LittleEndian(record[BodyLengthAt..]);
        return head >= HeaderLength && body > 0 && (record.Length == head || record.Length == (long)head + body) ? (int)head : 0;
    }

    /// <summary>Returns the length of the body if these bytes are a head without it; otherwise 0.</summary>
    public static int MissingLengthOf(ReadOnlySpan<byte> record) =>
        HeadLengthOf(record) == record.Length && record.Length > 0
            ? (int)Math.Min(int.MaxValue, BinaryPrimitives.ReadUInt32LittleEndian(record[BodyLengthAt..]))
            : 0;

    /// <summary>
    /// Adds the values in a record's body to its container, as slices of the record. Returns false if the body is damaged or missing.
    /// </summary>
    public static bool TryReadValues(ReadOnlyMemory<byte> record, ref Container container)
    {
        var headLength = HeadLengthOf(record.Span);
        var body = record[headLength..];
        var values = new ReadOnlyMemory<byte>[container.Siblings.Length];
        if (
            headLength == 0
            || body.Length < 4L * values.Length
            || XxHash3.HashToUInt64(body.Span) != BinaryPrimitives.ReadUInt64LittleEndian(record.Span[BodyHashAt..])
        )
        {
            return false;
        }

        var at = 4 * values.Length;
        for (var i = 0; i < values.Length; i++)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(body.Span[(4 * i)..]);
            if (length < 0 || length > body.Length - at || (length > 0 && container.Siblings[i].Kind == ValueKind.Tombstone))
            {
                return false;
            }

            values[i] = body.Slice(at, length);
            at += length;
        }

        container = container.WithValues(values);
        return at == body.Length;
    }
}
