namespace Toystore.Core.Placement;

/// <summary>
/// One of <see cref="Count"/> equal parts of the key space, and the only unit of placement, transfer and repair. Slots are those of Redis
/// Cluster (specification, "Key distribution model" and "Hash tags"), so that cluster-aware Redis clients compute the same: CRC-16/XMODEM
/// of the key, or of what stands in its first <c>{…}</c> if that is not empty, modulo 16384.
/// </summary>
internal readonly record struct Slot(ushort Index) : IComparable<Slot>
{
    /// <summary>The number of slots.</summary>
    public const int Count = 16384;

    /// <summary>Returns the slot of a key.</summary>
    public static Slot Of(Key key) => Of(key.Span);

    /// <summary>Returns the slot of a key's bytes.</summary>
    public static Slot Of(ReadOnlySpan<byte> key) => new((ushort)(Crc16.Xmodem(HashTag(key)) % Count));

    /// <inheritdoc/>
    public int CompareTo(Slot other) => Index.CompareTo(other.Index);

    /// <inheritdoc/>
    public override string ToString() => Index.ToString(System.Globalization.CultureInfo.InvariantCulture);

    private static ReadOnlySpan<byte> HashTag(ReadOnlySpan<byte> key)
    {
        var open = key.IndexOf((byte)'{');
        if (open < 0)
        {
            return key;
        }

        var tag = key[(open + 1)..];
        var length = tag.IndexOf((byte)'}');
        return length > 0 ? tag[..length] : key;
    }
}

/// <summary>CRC-16/XMODEM: polynomial 0x1021, initial value 0, no reflection, check("123456789") = 0x31C3.</summary>
internal static class Crc16
{
    // Four tables: the checksums of each byte, followed by none to three zeros. They take four bytes in one step.
    private static readonly ushort[] Table = BuildTable();

    /// <summary>Returns the checksum of <paramref name="bytes"/>.</summary>
    public static ushort Xmodem(ReadOnlySpan<byte> bytes)
    {
        ushort crc = 0;
        for (; bytes.Length >= 4; bytes = bytes[4..])
        {
            crc = (ushort)(
                Table[768 + ((crc >> 8) ^ bytes[0])] ^ Table[512 + ((byte)crc ^ bytes[1])] ^ Table[256 + bytes[2]] ^ Table[bytes[3]]
            );
        }

        foreach (var b in bytes)
        {
            crc = (ushort)((crc << 8) ^ Table[(crc >> 8) ^ b]);
        }

        return crc;
    }

    private static ushort[] BuildTable()
    {
        var table = new ushort[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            var crc = i < 256 ? (ushort)(i << 8) : table[i - 256];
            for (var bit = 0; bit < 8; bit++)
            {
                crc = (crc & 0x8000) != 0 ? (ushort)((crc << 1) ^ 0x1021) : (ushort)(crc << 1);
            }

            table[i] = crc;
        }

        return table;
    }
}
