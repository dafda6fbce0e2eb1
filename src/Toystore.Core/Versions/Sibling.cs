using System.Text;

namespace Toystore.Core.Versions;

/// <summary>
/// The kind of value that a sibling holds: a byte in every record.
/// </summary>
internal enum ValueKind : byte
{
    /// <summary>Opaque bytes.</summary>
    Bytes = 0,

    /// <summary>A delete: a write like any other, with a dot and no bytes, that reads as absence.</summary>
    Tombstone = 1,

    /// <summary>The head of a collection, under the collection's key.</summary>
    Collection = 2,

    /// <summary>An element of a collection, under a key that no client sees.</summary>
    Element = 3,

    /// <summary>A number with what was added to it without a strict quorum.</summary>
    Counter = 4,
}

/// <summary>One live value of a key, with the dot of its write. Immutable: a dot names the same content everywhere and forever.</summary>
internal sealed class Sibling
{
    private readonly Rare? _rare; // siblings are created with every read and write, and most have none of it

    /// <summary>
    /// Creates a live value. The content type, and the content of a tombstone, must have been checked where they came in.
    /// </summary>
    public Sibling(
        Dot dot,
        ReadOnlyMemory<byte> value,
        string? contentType = null,
        UnixTime? expiresAt = null,
        Guid? requestId = null,
        ValueKind kind = ValueKind.Bytes
    )
    {
        Invariant.Require(
            contentType is null
                || contentType.Length <= RequestRules.ContentTypeBytesMax / 3
                || Encoding.UTF8.GetByteCount(contentType) <= RequestRules.ContentTypeBytesMax,
            "a content type has at most 255 bytes"
        );
        Invariant.Require(kind != ValueKind.Tombstone || (value.IsEmpty && contentType is null), "a tombstone has no content");
        Dot = dot;
        Value = value;
        ContentType = contentType;
        Kind = kind;
        _rare = expiresAt is null && requestId is null ? null : new Rare(expiresAt, requestId, null);
    }

    /// <summary>The dot of the write that made the value.</summary>
    public Dot Dot { get; }

    /// <summary>The kind of the value.</summary>
    public ValueKind Kind { get; }

    /// <summary>The bytes of the value. Not copied.</summary>
    public ReadOnlyMemory<byte> Value { get; }

    /// <summary>The media type that the writer gave, at most <see cref="RequestRules.ContentTypeBytesMax"/> bytes; null if none.</summary>
    public string? ContentType { get; }

    /// <summary>
    /// The encoding of the bytes, as HTTP names it (<c>gzip</c>): at most <see cref="RequestRules.ContentEncodingBytesMax"/> ASCII
    /// characters; null if they are not encoded.
    /// </summary>
    public string? ContentEncoding
    {
        get => _rare?.ContentEncoding;
        init => _rare = value is null && _rare is null ? null : new Rare(ExpiresAt, RequestId, value);
    }

    /// <summary>The moment from which on the value is treated as absent; null for never.</summary>
    public UnixTime? ExpiresAt => _rare?.ExpiresAt;

    /// <summary>The caller's id for the write, which makes a retry the same write; null if none was given.</summary>
    public Guid? RequestId => _rare?.RequestId;

    /// <summary>True if the sibling shows a value at <paramref name="now"/>: neither a tombstone nor expired.</summary>
    public bool IsVisible(UnixTime now) => Kind != ValueKind.Tombstone && !(ExpiresAt is { } at && at <= now);

    /// <summary>Returns the same write with other bytes for its value; a tombstone has none.</summary>
    public Sibling WithValue(ReadOnlyMemory<byte> value) =>
        new(Dot, value, ContentType, ExpiresAt, RequestId, Kind) { ContentEncoding = ContentEncoding };

    private sealed record Rare(UnixTime? ExpiresAt, Guid? RequestId, string? ContentEncoding);
}
