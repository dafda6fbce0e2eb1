using System.Buffers.Binary;

namespace Toystore.Caching.Output;

/// <summary>A cached response, with the version that each of its tags had when it was rendered.</summary>
/// <remarks>Stored as a format byte, the number of tags (4 bytes), each tag's id and version (16 bytes each), and the response.</remarks>
internal sealed record OutputEntry(IReadOnlyList<TagVersion> Tags, ReadOnlyMemory<byte> Response)
{
    private const byte Format = 1;
    private const int HeaderBytes = 5;
    private const int IdBytes = 16;
    private const int TagBytes = 2 * IdBytes;

    /// <summary>Parses an entry; null if the bytes have another format.</summary>
    public static OutputEntry? Parse(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderBytes || bytes.Span[0] != Format)
        {
            return null;
        }

        var count = BinaryPrimitives.ReadUInt32LittleEndian(bytes.Span[1..]);
        var rest = bytes[HeaderBytes..];
        if (count > rest.Length / TagBytes)
        {
            return null;
        }

        var tags = new TagVersion[count];
        for (var index = 0; index < tags.Length; index++)
        {
            tags[index] = new(new Guid(rest.Span[..IdBytes]), new Guid(rest.Span[IdBytes..TagBytes]));
            rest = rest[TagBytes..];
        }

        return new(tags, rest);
    }

    /// <summary>Returns the stored form.</summary>
    public byte[] ToBytes()
    {
        var bytes = new byte[HeaderBytes + (Tags.Count * TagBytes) + Response.Length];
        bytes[0] = Format;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(1), Tags.Count);
        var rest = bytes.AsSpan(HeaderBytes);
        foreach (var (tag, version) in Tags)
        {
            tag.TryWriteBytes(rest);
            version.TryWriteBytes(rest[IdBytes..]);
            rest = rest[TagBytes..];
        }

        Response.Span.CopyTo(rest);
        return bytes;
    }
}
