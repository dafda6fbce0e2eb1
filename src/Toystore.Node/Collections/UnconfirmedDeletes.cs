using System.Buffers.Binary;
using Toystore.Core.Versions;

namespace Toystore.Node.Collections;

/// <summary>
/// Marks the tombstone with which a fallback ends a collection that has element records (docs/protocols/collections.md, rule 8). Most
/// owners may lack the tombstones of its elements. The mark is the first half of the request id, which earlier releases store and ignore.
/// </summary>
internal static class UnconfirmedDeletes
{
    private const int IdBytes = 16;

    private static ReadOnlySpan<byte> Mark => "elements"u8;

    /// <summary>Returns the request id for such a tombstone, given a random number.</summary>
    public static Guid IdOf(ulong random)
    {
        Span<byte> id = stackalloc byte[IdBytes];
        Mark.CopyTo(id);
        BinaryPrimitives.WriteUInt64LittleEndian(id[Mark.Length..], random);
        return new Guid(id);
    }

    /// <summary>True if a record has such a tombstone.</summary>
    public static bool AreIn(Container record)
    {
        foreach (var version in record.Siblings)
        {
            if (version is { Kind: ValueKind.Tombstone, RequestId: { } id } && id.ToByteArray().AsSpan().StartsWith(Mark))
            {
                return true;
            }
        }

        return false;
    }
}
