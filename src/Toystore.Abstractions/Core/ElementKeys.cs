using System.Buffers.Binary;
using Toystore.Core.Placement;

namespace Toystore.Core;

/// <summary>
/// The keys under which the elements of collections are stored (docs/protocols/collections.md). To versions, quorums, hints and moves they
/// are keys like any other, but no client may use them.
/// <code>FF FE 'e' 'l' FE FF | '{' two bytes '}' | u16 length, big endian | key of the collection | what names the element</code>
/// The hash tag puts them into the slot of their collection, and in the order of names the elements of one collection are one range.
/// </summary>
internal static class ElementKeys
{
    /// <summary>The problem of a request that names such a key.</summary>
    public const string Reserved =
        "Keys that begin with the bytes FF FE 65 6C FE FF 7B hold the elements of collections: choose another key.";

    private const int TagAt = 7;
    private const int LengthAt = 10;
    private const int KeyAt = 12;

    /// <summary>The bytes with which all of these keys begin. No text in UTF-8 does.</summary>
    public static ReadOnlySpan<byte> Mark => [0xFF, 0xFE, (byte)'e', (byte)'l', 0xFE, 0xFF, (byte)'{'];

    /// <summary>True if a key belongs to the elements of collections.</summary>
    public static bool Has(ReadOnlySpan<byte> key) => key.StartsWith(Mark);

    /// <summary>Returns the bytes with which the keys of a collection's elements begin.</summary>
    public static byte[] PrefixOf(Key collection)
    {
        var prefix = new byte[KeyAt + collection.Length];
        Mark.CopyTo(prefix);
        BinaryPrimitives.WriteUInt16BigEndian(prefix.AsSpan(TagAt), Tags.OfSlots[Slot.Of(collection).Index]);
        prefix[LengthAt - 1] = (byte)'}';
        BinaryPrimitives.WriteUInt16BigEndian(prefix.AsSpan(LengthAt), (ushort)collection.Length);
        collection.Span.CopyTo(prefix.AsSpan(KeyAt));
        return prefix;
    }

    /// <summary>Returns the bytes with which the keys of all elements in a slot begin.</summary>
    public static byte[] PrefixOfSlot(Slot slot) => [.. Mark, (byte)(Tags.OfSlots[slot.Index] >> 8), (byte)Tags.OfSlots[slot.Index]];

    /// <summary>Finds the key of the collection in the key of an element, as a slice of it. False for any other key.</summary>
    public static bool TryGetCollection(Key element, out Key collection)
    {
        collection = default;
        if (!Has(element.Span) || element.Length <= KeyAt)
        {
            return false;
        }

        var length = BinaryPrimitives.ReadUInt16BigEndian(element.Span[LengthAt..]);
        return length < element.Length - KeyAt && Key.TryCreate(element.Memory.Slice(KeyAt, length), out collection);
    }

    // A class of its own, so that the table is made only where there are collections.
    private static class Tags
    {
        public static readonly ushort[] OfSlots = Find();

        // Four pairs of bytes hash to each slot. The lowest one without a closing brace is its tag.
        private static ushort[] Find()
        {
            var tags = new ushort[Slot.Count];
            for (var tag = (int)ushort.MaxValue; tag >= 0; tag--)
            {
                var high = (byte)(tag >> 8);
                var low = (byte)tag;
                if (high != '}' && low != '}')
                {
                    tags[Crc16.Xmodem([high, low]) % Slot.Count] = (ushort)tag;
                }
            }

            return tags;
        }
    }
}
