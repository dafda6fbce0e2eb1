using System.Buffers.Binary;
using System.IO.Hashing;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage;

/// <summary>The order in which a store scans an area: by slot, then by a hash of the key, then by the key.</summary>
internal static class StoreOrder
{
    /// <summary>Returns the hash that orders the keys of a slot.</summary>
    public static KeyHash HashOf(Key key) => HashOf(key.Span);

    /// <summary>Returns the hash that orders the keys of a slot.</summary>
    public static KeyHash HashOf(ReadOnlySpan<byte> key) => new(XxHash3.HashToUInt64(key));

    /// <summary>Compares two keys: less than 0 if <paramref name="left"/> comes first, 0 if they are equal.</summary>
    public static int Compare(Key left, Key right)
    {
        var order = Slot.Of(left).CompareTo(Slot.Of(right));
        if (order == 0)
        {
            order = HashOf(left).CompareTo(HashOf(right));
        }

        return order != 0 ? order : left.CompareTo(right);
    }
}

/// <summary>The hash of keys for tables in memory. Its seed differs from process to process; never store or send it.</summary>
internal static class SecretHash
{
    private static readonly long Seed = ((long)HashCode.Combine(1) << 32) | (uint)HashCode.Combine(2); // HashCode has a random seed

    /// <summary>Returns the hash of a key.</summary>
    public static int Of(ReadOnlySpan<byte> key) => (int)XxHash3.HashToUInt64(key, Seed);
}

/// <summary>
/// The format of a store key on disk, in which bytewise order is the store's order and a slot is one range:
/// <code>
/// area (1) | slot (2, big endian) | XXH3-64 of the key (8, big endian) | key (1..4096)
/// area 2 | target (8, big endian) | slot (2, big endian) | XXH3-64 of the key (8, big endian) | key (1..4096)
/// 3 | as a key of area 1: the body of a large record (<see cref="LargeRecord"/>)
/// 4 | key: the key of a record of area 1, in order (<see cref="IStore.NamesAsync"/>); 4 alone says that all of them are there
/// </code>
/// The hash scatters the keys of a slot evenly, which gives anti-entropy leaves of equal size.
/// </summary>
internal static class StoreKeyBytes
{
    /// <summary>The largest number of bytes before the hash.</summary>
    public const int PrefixLengthMax = 1 + TargetLength + 2;

    /// <summary>The largest length of a store key on disk.</summary>
    public const int LengthMax = PrefixLengthMax + HashLength + Key.BytesMax;

    /// <summary>The first byte of a body's key, which is otherwise the same as the key of its head.</summary>
    public const byte Bodies = 3;

    /// <summary>The first byte of the keys that are stored once more, in order.</summary>
    public const byte Names = 4;

    private const int TargetLength = 8;
    private const int HashLength = 8;

    /// <summary>Returns the number of bytes before the key.</summary>
    public static int HeaderLength(StoreArea area) =>
        (area == StoreArea.Hints ? PrefixLengthMax : PrefixLengthMax - TargetLength) + HashLength;

    /// <summary>Writes a key and returns the part of <paramref name="buffer"/> that was used.</summary>
    public static Span<byte> Write(in StoreKey key, Span<byte> buffer) => Write(key.Place, key.Key.Span, buffer);

    /// <summary>Writes the key of a record in a place, and returns the part of <paramref name="buffer"/> that was used.</summary>
    public static Span<byte> Write(scoped in StorePlace place, scoped ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var header = WriteHash(place, StoreOrder.HashOf(key), buffer).Length;
        key.CopyTo(buffer[header..]);
        return buffer[..(header + key.Length)];
    }

    /// <summary>
    /// Writes a bound that is after all keys of a place with a lower hash, and before those with this hash or a higher one.
    /// </summary>
    public static Span<byte> WriteHash(in StorePlace place, KeyHash hash, Span<byte> buffer)
    {
        var prefix = WritePrefix(place, place.Slot.Index, buffer);
        BinaryPrimitives.WriteUInt64BigEndian(buffer[prefix..], hash.Value);
        return buffer[..(prefix + HashLength)];
    }

    /// <summary>
    /// Writes the bytes with which every key of a place begins, and returns their length. <paramref name="slot"/> replaces the place's own
    /// slot; it may be <see cref="Slot.Count"/>, for the end of the last one.
    /// </summary>
    public static int WritePrefix(in StorePlace place, int slot, Span<byte> buffer)
    {
        buffer[0] = (byte)place.Area;
        if (place.Area != StoreArea.Hints)
        {
            BinaryPrimitives.WriteUInt16BigEndian(buffer[1..], (ushort)slot);
            return PrefixLengthMax - TargetLength;
        }

        BinaryPrimitives.WriteUInt64BigEndian(buffer[1..], place.Target.Value);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[(1 + TargetLength)..], (ushort)slot);
        return PrefixLengthMax;
    }

    /// <summary>Reads the place and the key from bytes that <c>Write</c> made; false for any other bytes.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out StorePlace place, out ReadOnlySpan<byte> key)
    {
        place = default;
        key = default;
        if (bytes.Length == 0 || bytes.Length > LengthMax)
        {
            return false;
        }

        var area = (StoreArea)bytes[0];
        var header = HeaderLength(area);
        if (bytes.Length <= header)
        {
            return false;
        }

        var index = BinaryPrimitives.ReadUInt16BigEndian(bytes[(header - HashLength - 2)..]);
        if (index >= Slot.Count)
        {
            return false;
        }

        place = new StorePlace(area, new Slot(index))
        {
            Target = area == StoreArea.Hints ? new NodeId(BinaryPrimitives.ReadUInt64BigEndian(bytes[1..])) : default,
        };
        key = bytes[header..];
        return key.Length <= Key.BytesMax;
    }
}
