using System.Buffers.Binary;
using System.Security.Cryptography;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Copies;

namespace Toystore.Node.Collections;

/// <summary>
/// The records of one collection's elements (docs/protocols/collections.md).
/// <code>
/// key      the prefix of ElementKeys | 0 | name      or, for a name of more than 512 bytes:  prefix | 1 | SHA-256 of the name
/// value    u64 generation | u64 stamp | value                                                ... stamp | i32 length | name | value
/// </code>
/// A stamp is a random number for each write. Their sum is the digest of the collection, known before any dot is. The version of a field
/// that expires has the content type <c>x</c>, and its value ends with an i64 of milliseconds. An expiry of the version itself would have
/// it swept by the clock, and so change the digest.
/// </summary>
internal readonly struct ElementRecords(Key collection)
{
    private const int NameBytesMax = 512;
    private const int HeaderBytes = 2 * sizeof(ulong);
    private const byte Named = 0;
    private const byte Hashed = 1;

    /// <summary>The bytes with which the keys of all these records begin.</summary>
    public byte[] Prefix { get; } = ElementKeys.PrefixOf(collection);

    /// <summary>True if the key of an element's record does not contain its name.</summary>
    public static bool IsHashed(Element element) => element.Name.Length > NameBytesMax;

    /// <summary>Returns the generation of a record's version; null for a tombstone.</summary>
    public static ulong? GenerationOf(Sibling version) =>
        version.Kind == ValueKind.Element ? BinaryPrimitives.ReadUInt64LittleEndian(version.Value.Span) : null;

    /// <summary>Returns the value of the record for an element that has its stamp.</summary>
    public static Value ValueOf(Element element, ulong generation)
    {
        var end = HeaderBytes + element.Value.Length + (IsHashed(element) ? sizeof(int) + element.Name.Length : 0);
        var bytes = new byte[end + (element.ExpiresAt is null ? 0 : sizeof(long))];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, generation);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(sizeof(ulong)), element.Stamp);
        if (IsHashed(element))
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(HeaderBytes), element.Name.Length);
            element.Name.Span.CopyTo(bytes.AsSpan(HeaderBytes + sizeof(int)));
        }

        element.Value.Span.CopyTo(bytes.AsSpan(end - element.Value.Length));
        if (element.ExpiresAt is { } moment)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(end), moment.Milliseconds);
        }

        return new Value(bytes, element.ExpiresAt is null ? null : ExpiringFields.ContentType);
    }

    /// <summary>Returns the key of an element's record.</summary>
    public Key KeyOf(Element element) =>
        Key.From(
            IsHashed(element)
                ? (byte[])[.. Prefix, Hashed, .. SHA256.HashData(element.Name.Span)]
                : [.. Prefix, Named, .. element.Name.Span]
        );

    /// <summary>Finds the name of an element in the key of its record. False if that has only a hash of it.</summary>
    public bool TryGetName(Key record, out ReadOnlySpan<byte> name)
    {
        name = record.Span[(Prefix.Length + 1)..];
        return record.Span[Prefix.Length] == Named;
    }

    /// <summary>
    /// Returns the element that a record shows: the last value of these generations, whatever tombstones stand beside it. Null if there is
    /// none.
    /// </summary>
    public Element? Read(Key record, Container container, ulong[] generations)
    {
        var last = default(Sibling);
        var stamp = 0UL;
        Dot[]? earlier = null;
        foreach (var version in container.Siblings)
        {
            if (GenerationOf(version) is { } generation && generations.Contains(generation))
            {
                earlier = last is null ? null : [.. earlier ?? [], last.Dot];
                last = version;
                stamp += BinaryPrimitives.ReadUInt64LittleEndian(version.Value.Span[sizeof(ulong)..]);
            }
        }

        if (last is null)
        {
            return null;
        }

        var value = last.Value.Span[HeaderBytes..];
        if (!TryGetName(record, out var name))
        {
            name = value.Slice(sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(value));
            value = value[(sizeof(int) + name.Length)..];
        }

        var expiresAt = ExpiringFields.ExpiryOf(last);
        var element = Element.Of(name, expiresAt is null ? value : value[..^sizeof(long)], expiresAt);
        element.Stamp = stamp;
        element.Dot = last.Dot;
        element.EarlierDots = earlier;
        return element;
    }
}
