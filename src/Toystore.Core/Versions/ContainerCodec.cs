using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Toystore.Core.Bytes;

namespace Toystore.Core.Versions;

/// <summary>
/// The encoding of a container, the same on disk and on the wire (<c>docs/protocols/storage.md</c>). Every actor of the context is listed
/// once, in a table that dots refer to.
/// </summary>
/// <remarks>
/// <code>
/// u8 version = 1, or 2 if there is a floor: then u64 floor (not 0); 3 and 4 are the same with packed elements
/// varint actors,   then each: u64 node, u64 generation, u64 reading seen of it (above the floor), ascending
/// [varint length (not 0), the packed elements: see PackedElement]
/// varint siblings, then each: varint actor, u64 reading (not 0), u8 kind,
///                             u8 has (1 expiry, 2 content type, 4 request id, 8 content encoding),
///                             [i64 expiry, ms], [u8 length, UTF-8 content type], [16 bytes request id],
///                             [u8 length, ASCII content encoding], varint length, value bytes
/// </code>
/// An actor is its position in the list above; the number of actors stands for an actor whose dots are all below the floor, and its u64
/// node and u64 generation follow. Numbers are little-endian; a varint is LEB128 of at most 5 bytes. Reading trusts nothing: a count is
/// checked against the remaining bytes before anything is allocated for it.
/// </remarks>
internal static partial class ContainerCodec
{
    private const byte WithoutFloor = 1;
    private const byte WithFloor = 2;
    private const byte PlusPacked = 2;
    private const int FloorBytes = 8;
    private const int ActorIdBytes = 16;
    private const int ActorBytes = ActorIdBytes + 8;
    private const int SiblingBytesMin = 1 + 8 + 1 + 1 + 1;
    private const byte HasExpiry = 1;
    private const byte HasContentType = 2;
    private const byte HasRequestId = 4;
    private const byte HasContentEncoding = 8;
    private const byte HasAll = HasExpiry | HasContentType | HasRequestId | HasContentEncoding;

    /// <summary>Returns the number of bytes of a container.</summary>
    public static int SizeOf(Container container)
    {
        VersionView view = container;
        var size = (long)SizeOfContext(view, container.Packed.Bytes.Length);
        foreach (var sibling in container.Siblings)
        {
            size += SizeOfVersion(view, sibling.Dot, sibling.ExpiresAt);
            size += SizeOfType(sibling.ContentType);
            size += sibling.RequestId is null ? 0 : 16;
            size += sibling.ContentEncoding is { } encoding ? 1 + encoding.Length : 0;
            size += VarintSize(sibling.Value.Length) + (long)sibling.Value.Length;
        }

        Invariant.Require(size <= int.MaxValue, "a container fits in one buffer");
        return (int)size;
    }

    /// <summary>Writes a container, and returns the number of bytes. The span needs room for <see cref="SizeOf(Container)"/>.</summary>
    public static int Write(Container container, Span<byte> to)
    {
        VersionView view = container;
        var at = WriteContext(view, container.Packed.Bytes.Span, to);
        foreach (var sibling in container.Siblings)
        {
            at += WriteSibling(sibling, view, to[at..]);
        }

        return at;
    }

    /// <summary>Returns the number of bytes of a plain container that has a version.</summary>
    internal static int SizeOf(in PlainContainer container)
    {
        var view = container.View;
        return SizeOfContext(view, container.Packed.Length)
            + SizeOfVersion(view, container.Dot, container.ExpiresAt)
            + container.TypeLength
            + VarintSize(container.ValueLength)
            + container.ValueLength;
    }

    /// <summary>Writes a plain container that has a version, with the bytes of its parts.</summary>
    internal static void Write(
        in PlainContainer container,
        ReadOnlySpan<byte> type,
        ReadOnlySpan<byte> value,
        Span<byte> to,
        ReadOnlySpan<byte> packed = default
    )
    {
        var view = container.View;
        var at = WriteContext(view, packed, to);
        at += WriteVersion(view, container.Dot, container.Kind, container.ExpiresAt, type.IsEmpty ? 0 : HasContentType, to[at..]);
        type.CopyTo(to[at..]);
        at += type.Length;
        at += WriteVarint(to[at..], value.Length);
        value.CopyTo(to[at..]);
    }

    /// <summary>Returns the number of bytes of an encoded content type; 0 for none.</summary>
    internal static int SizeOfType(string? type) => type is null ? 0 : 1 + Encoding.UTF8.GetByteCount(type);

    /// <summary>Encodes a content type, and returns the number of bytes; 0 for none.</summary>
    internal static int WriteType(string? type, Span<byte> to) =>
        type is null ? 0 : 1 + (to[0] = (byte)Encoding.UTF8.GetBytes(type, to[1..]));

    /// <summary>Returns the encoded content type in the bytes of a container that <paramref name="plain"/> describes in full.</summary>
    internal static ReadOnlySpan<byte> TypeIn(ReadOnlySpan<byte> bytes, in PlainContainer plain) =>
        bytes[..^(VarintSize(plain.ValueLength) + plain.ValueLength)][^plain.TypeLength..];

    /// <summary>
    /// Reads a container from the front of <paramref name="bytes"/>. Values are slices of them, not copies. False, with nothing consumed,
    /// for bytes that <see cref="Write(Container, Span{byte})"/> would not produce.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out Container container, out int consumed) =>
        TryReadAll(bytes.Span, bytes, out container, out consumed);

    /// <summary>
    /// Reads a container without the values' bytes, like <see cref="Container.WithoutValues"/>: keeps no reference to
    /// <paramref name="bytes"/>.
    /// </summary>
    public static bool TryReadWithoutValues(ReadOnlySpan<byte> bytes, out Container container, out int consumed) =>
        TryReadAll(bytes, default, out container, out consumed);

    private static bool TryReadAll(ReadOnlySpan<byte> span, ReadOnlyMemory<byte> values, out Container container, out int consumed)
    {
        container = Container.Empty;
        consumed = 0;
        if (
            !TryReadHead(span, out var at, out var floor)
            || !TryReadVarint(span, ref at, out var actors)
            || actors > (span.Length - at) / ActorBytes
        )
        {
            return false;
        }

        var table = span.Slice(at, actors * ActorBytes);
        var entries = new Dot[actors];
        for (var i = 0; i < actors; i++, at += ActorBytes)
        {
            entries[i] = new Dot(
                ReadActor(span[at..]),
                new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(span[(at + ActorIdBytes)..]))
            );
        }

        if (
            !VersionVector.TryFromSorted(floor, entries, out var context)
            || !TryFindPacked(span, table, floor, ref at, out var found)
            || !TryReadVarint(span, ref at, out var count)
            || count > (span.Length - at) / SiblingBytesMin
        )
        {
            return false;
        }

        var siblings = count == 0 ? [] : new Sibling[count];
        for (var i = 0; i < count; i++)
        {
            if (!TryReadSibling(span, values, context, ref at, out siblings[i]!))
            {
                return false;
            }
        }

        var packed =
            found.Length == 0 ? PackedElements.None
            : values.IsEmpty ? PackedElements.WithoutValues(found.In(span))
            : new PackedElements(values.Slice(found.Start, found.Length), found.Count, found.Digest);
        if (!Container.TryCreate(siblings, context, packed, out container))
        {
            container = Container.Empty;
            return false;
        }

        consumed = at;
        return true;
    }

    private static bool TryReadHead(ReadOnlySpan<byte> from, out int at, out HybridTime floor)
    {
        at = 1;
        floor = default;
        if (from.IsEmpty || from[0] is not (WithFloor or WithFloor + PlusPacked))
        {
            return !from.IsEmpty && from[0] is WithoutFloor or WithoutFloor + PlusPacked;
        }

        if (from.Length < 1 + FloorBytes)
        {
            return false;
        }

        at = 1 + FloorBytes;
        floor = new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(from[1..]));
        return floor.Value != 0;
    }

    private static void WriteActor(ActorId actor, Span<byte> to)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(to, actor.Node.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(to[8..], actor.Generation);
    }

    private static ActorId ReadActor(ReadOnlySpan<byte> from) =>
        new(new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(from)), BinaryPrimitives.ReadUInt64LittleEndian(from[8..]));

    // The bytes before the first version.
    private static int SizeOfContext(in VersionView view, int packedBytes) =>
        1
        + (view.Floor.Value == 0 ? 0 : FloorBytes)
        + VarintSize(view.Entries.Length)
        + (ActorBytes * view.Entries.Length)
        + (packedBytes == 0 ? 0 : VarintSize(packedBytes) + packedBytes)
        + VarintSize(view.LiveCount);

    private static int WriteContext(in VersionView view, ReadOnlySpan<byte> packed, Span<byte> to)
    {
        var at = 0;
        to[at++] = view.Floor.Value == 0 ? WithoutFloor : WithFloor;
        if (view.Floor.Value != 0)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(to[at..], view.Floor.Value);
            at += FloorBytes;
        }

        at += WriteVarint(to[at..], view.Entries.Length);
        foreach (ref readonly var entry in view.Entries)
        {
            WriteActor(entry.Actor, to[at..]);
            BinaryPrimitives.WriteUInt64LittleEndian(to[(at + ActorIdBytes)..], entry.Time.Value);
            at += ActorBytes;
        }

        if (!packed.IsEmpty)
        {
            to[0] += PlusPacked;
            at += WriteVarint(to[at..], packed.Length);
            packed.CopyTo(to[at..]);
            at += packed.Length;
        }

        return at + WriteVarint(to[at..], view.LiveCount);
    }

    // The bytes of a version up to its expiry.
    private static int SizeOfVersion(in VersionView view, in Dot dot, UnixTime? expiresAt)
    {
        var actor = IndexOf(view, dot.Actor);
        return VarintSize(actor) + (actor == view.Entries.Length ? ActorIdBytes : 0) + 8 + 1 + 1 + (expiresAt is null ? 0 : 8);
    }

    private static int WriteVersion(in VersionView view, in Dot dot, ValueKind kind, UnixTime? expiresAt, int has, Span<byte> to)
    {
        var actor = IndexOf(view, dot.Actor);
        var at = WriteVarint(to, actor);
        if (actor == view.Entries.Length)
        {
            WriteActor(dot.Actor, to[at..]);
            at += ActorIdBytes;
        }

        BinaryPrimitives.WriteUInt64LittleEndian(to[at..], dot.Time.Value);
        at += 8;
        to[at++] = (byte)kind;
        to[at++] = (byte)(has | (expiresAt is null ? 0 : HasExpiry));
        if (expiresAt is { } expiry)
        {
            BinaryPrimitives.WriteInt64LittleEndian(to[at..], expiry.Milliseconds);
            at += 8;
        }

        return at;
    }

    private static int WriteSibling(Sibling sibling, in VersionView view, Span<byte> to)
    {
        var has =
            (sibling.ContentType is null ? 0 : HasContentType)
            | (sibling.RequestId is null ? 0 : HasRequestId)
            | (sibling.ContentEncoding is null ? 0 : HasContentEncoding);
        var at = WriteVersion(view, sibling.Dot, sibling.Kind, sibling.ExpiresAt, has, to);
        at += WriteType(sibling.ContentType, to[at..]);
        if (sibling.RequestId is { } request)
        {
            request.TryWriteBytes(to[at..]);
            at += 16;
        }

        if (sibling.ContentEncoding is { } encoding)
        {
            to[at] = (byte)encoding.Length;
            at += 1 + Encoding.ASCII.GetBytes(encoding, to[(at + 1)..]);
        }

        at += WriteVarint(to[at..], sibling.Value.Length);
        sibling.Value.Span.CopyTo(to[at..]);
        return at + sibling.Value.Length;
    }

    private static bool TryReadSibling(
        ReadOnlySpan<byte> span,
        ReadOnlyMemory<byte> values,
        VersionVector context,
        ref int at,
        out Sibling? sibling
    )
    {
        sibling = null;
        if (
            !TryReadVarint(span, ref at, out var index)
            || index > context.Entries.Length
            || span.Length - at < 10 + (index == context.Entries.Length ? ActorIdBytes : 0)
        )
        {
            return false;
        }

        var actor = index < context.Entries.Length ? context.Entries[index].Actor : ReadActor(span[at..]);
        at += index < context.Entries.Length ? 0 : ActorIdBytes;
        if (index == context.Entries.Length && context.IndexOf(actor) >= 0)
        {
            return false;
        }

        var dot = new Dot(actor, new HybridTime(BinaryPrimitives.ReadUInt64LittleEndian(span[at..])));
        var kind = (ValueKind)span[at + 8];
        var has = span[at + 9];
        at += 10;
        if (kind > ValueKind.Counter || has > HasAll)
        {
            return false;
        }

        UnixTime? expiry = null;
        string? type = null;
        Guid? request = null;
        if ((has & HasExpiry) != 0)
        {
            if (span.Length - at < 8)
            {
                return false;
            }

            expiry = new UnixTime(BinaryPrimitives.ReadInt64LittleEndian(span[at..]));
            at += 8;
        }

        if ((has & HasContentType) != 0)
        {
            if (span.Length - at < 1 || span.Length - at - 1 < span[at] || !Utf8.IsValid(span.Slice(at + 1, span[at])))
            {
                return false;
            }

            type = MediaTypes.Intern(span.Slice(at + 1, span[at]));
            at += 1 + span[at];
        }

        if ((has & HasRequestId) != 0)
        {
            if (span.Length - at < 16)
            {
                return false;
            }

            request = new Guid(span.Slice(at, 16));
            at += 16;
        }

        string? encoding = null;
        if ((has & HasContentEncoding) != 0)
        {
            if (!IsEncoding(span[at..]))
            {
                return false;
            }

            encoding = MediaTypes.Intern(span.Slice(at + 1, span[at]));
            at += 1 + span[at];
        }

        if (!TryReadVarint(span, ref at, out var length) || length > span.Length - at)
        {
            return false;
        }

        if (kind == ValueKind.Tombstone && (length > 0 || type is not null || encoding is not null))
        {
            return false;
        }

        sibling = new Sibling(dot, values.IsEmpty ? default : values.Slice(at, length), type, expiry, request, kind)
        {
            ContentEncoding = encoding,
        };
        at += length;
        return true;
    }

    private static bool IsEncoding(ReadOnlySpan<byte> from) =>
        from.Length > 0
        && from[0] is > 0 and <= RequestRules.ContentEncodingBytesMax
        && from.Length > from[0]
        && !from.Slice(1, from[0]).ContainsAnyExceptInRange((byte)' ', (byte)'~');

    // Returns the number of entries if the context does not list the actor.
    private static int IndexOf(in VersionView context, ActorId actor)
    {
        var at = VersionVector.IndexOf(context.Entries, actor);
        Invariant.Require(at >= 0 || context.Floor.Value != 0, "the context covers every live dot");
        return at >= 0 ? at : context.Entries.Length;
    }

    private static int VarintSize(int value) => Varint.Size((ulong)value);

    private static int WriteVarint(Span<byte> to, int value) => Varint.Write(to, (ulong)value);

    private static bool TryReadVarint(ReadOnlySpan<byte> from, ref int at, out int value)
    {
        var isNumber = Varint.TryRead(from, ref at, out var read) && read <= int.MaxValue;
        value = isNumber ? (int)read : 0;
        return isNumber;
    }
}

/// <summary>Interns the content types and encodings that nearly every value has, so that reading one allocates no string.</summary>
internal static class MediaTypes
{
    /// <summary>The content type of a head whose collection has no element records, for readers that skip values.</summary>
    public const string OfPackedHead = "p";

    private static readonly (byte[] Utf8, string Text)[] Common =
    [
        .. new[]
        {
            OfPackedHead,
            "application/octet-stream",
            "application/json",
            "text/plain",
            "text/plain; charset=utf-8",
            "application/json; charset=utf-8",
            "application/x-www-form-urlencoded",
            "text/html",
            "image/png",
            "gzip",
            "br",
            "zstd",
            "deflate",
        }.Select(text => (Encoding.UTF8.GetBytes(text), text)),
    ];

    public static string Intern(ReadOnlySpan<byte> utf8)
    {
        foreach (var (bytes, text) in Common)
        {
            if (utf8.SequenceEqual(bytes))
            {
                return text;
            }
        }

        return Encoding.UTF8.GetString(utf8);
    }
}
