using System.Buffers.Binary;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Versions;

namespace Toystore.Node.Copies;

/// <summary>
/// The parts of a collection's records that say when the fields of a hash expire (docs/protocols/collections.md). Watches read them too.
/// </summary>
internal static class ExpiringFields
{
    /// <summary>The content type of an element whose value ends with its expiry.</summary>
    public const string ContentType = "x";

    /// <summary>The format of a head that expires with its last field.</summary>
    public const byte HeadFormat = 2;

    /// <summary>Returns the expiry of a version of an element; null if it has none.</summary>
    public static UnixTime? ExpiryOf(Sibling version) =>
        version is { Kind: ValueKind.Element, ContentType: ContentType, Value.Length: >= sizeof(long) }
            ? new UnixTime(BinaryPrimitives.ReadInt64LittleEndian(version.Value.Span[^sizeof(long)..]))
            : null;

    /// <summary>Returns the expiry of the last element in a record, even beside a tombstone; null if it has none.</summary>
    public static UnixTime? ExpiryOf(Container record)
    {
        UnixTime? expiry = null;
        foreach (var version in record.Siblings)
        {
            if (version.Kind == ValueKind.Element)
            {
                expiry = ExpiryOf(version);
            }
        }

        return expiry;
    }

    /// <summary>True if a version is the head of a hash.</summary>
    public static bool IsHeadOfHash(Sibling version) => version is { Kind: ValueKind.Collection, Value.Span: [_, (byte)KeyType.Hash, ..] };

    /// <summary>True if a version is the head of a hash that expires with its last field.</summary>
    public static bool EndsWithLastField(Sibling version) => version is { Kind: ValueKind.Collection, Value.Span: [HeadFormat, ..] };

    /// <summary>Returns a container without values, except for a last write that <see cref="EndsWithLastField"/>.</summary>
    public static Container ForWatches(this Container container)
    {
        if (container.LastWrite is not { } last || !EndsWithLastField(last))
        {
            return container.WithoutValues();
        }

        var values = new ReadOnlyMemory<byte>[container.Siblings.Length];
        values[^1] = last.Value.ToArray();
        return container.WithoutValues().WithValues(values);
    }
}
