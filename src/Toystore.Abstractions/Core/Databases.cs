using Toystore.Core.Placement;

namespace Toystore.Core;

/// <summary>
/// The numbered databases of Redis, as prefixes of keys. A key of database 0 is its name. In any other database a reserved prefix stands
/// before the name, so versions, quorums, repair and backups need to know nothing of databases. Patterns and policies go by the name.
/// <code>FF FE 'D' 'B' | u8 database | u16 CRC-16 of these five bytes, big endian | name</code>
/// </summary>
/// <remarks>
/// The CRC-16 of a whole prefix is 0, and no prefix has a brace. So a name is in the same <see cref="Slot"/> in every database, with or
/// without a hash tag.
/// </remarks>
internal static class Databases
{
    /// <summary>The number of databases.</summary>
    public const int Count = 16;

    /// <summary>The length of a prefix, by which names are shorter than <see cref="Key.BytesMax"/> outside database 0.</summary>
    public const int PrefixBytes = 7;

    private const int NumberAt = 4;

    private static readonly byte[][] Prefixes =
    [
        [],
        .. Enumerable.Range(1, Count - 1).Select(MakePrefix),
    ];

    /// <summary>Returns the bytes with which the keys of a database begin; none for database 0.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The number is not from 0 to 15.</exception>
    public static ReadOnlyMemory<byte> PrefixOf(int database)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)database, (uint)Count, nameof(database));
        return Prefixes[database];
    }

    /// <summary>Returns the database of a key.</summary>
    public static int Of(ReadOnlySpan<byte> key) => key.Length > PrefixBytes ? OfPrefix(key) : 0;

    /// <summary>Returns the database that a listing with a prefix shows.</summary>
    public static int OfPrefix(ReadOnlySpan<byte> prefix) =>
        prefix is [0xFF, _, _, _, > 0 and < Count, ..] && prefix.StartsWith(Prefixes[prefix[NumberAt]]) ? prefix[NumberAt] : 0;

    /// <summary>Returns a key without the prefix of its database.</summary>
    public static ReadOnlySpan<byte> NameOf(ReadOnlySpan<byte> key) => Of(key) == 0 ? key : key[PrefixBytes..];

    /// <summary>Returns a key without the prefix of its database.</summary>
    public static ReadOnlyMemory<byte> NameOf(Key key) => Of(key.Span) == 0 ? key.Memory : key.Memory[PrefixBytes..];

    /// <summary>Returns a name, or the beginning of names, behind the prefix of a database. For database 0 nothing is copied.</summary>
    public static ReadOnlyMemory<byte> Join(int database, ReadOnlyMemory<byte> name) =>
        database == 0 ? name : (byte[])[.. PrefixOf(database).Span, .. name.Span];

    /// <summary>Creates the key of a name in a database; false if the name is empty or too long.</summary>
    public static bool TryCreateKey(int database, ReadOnlyMemory<byte> name, out Key key) =>
        Key.TryCreate(name.IsEmpty ? name : Join(database, name), out key);

    private static byte[] MakePrefix(int database)
    {
        byte[] head = [0xFF, 0xFE, (byte)'D', (byte)'B', (byte)database];
        var checksum = Crc16.Xmodem(head);
        return [.. head, (byte)(checksum >> 8), (byte)checksum];
    }
}
