using System.Buffers.Binary;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// The floors on the disk: 128 system records of 128 slots each, so that raising a few floors does not rewrite all. Layout of
/// <c>healing/floors/&lt;row&gt;</c>: u8 version 1, then for each slot of the row u64 floor, 0 if there is none, 2^64 - 1 if it was lost;
/// little-endian.
/// </summary>
internal static class FloorRecords
{
    /// <summary>The number of records.</summary>
    public const int Rows = Slot.Count / SlotsOfARow;

    /// <summary>The number of slots in one record.</summary>
    public const int SlotsOfARow = 128;

    /// <summary>The value that marks a lost floor.</summary>
    public const ulong Lost = ulong.MaxValue;

    private const byte Version = 1;

    private static readonly StoreKey[] Places =
    [
        .. Enumerable.Range(0, Rows).Select(row => StoreKey.System(FormattableString.Invariant($"healing/floors/{row}"))),
    ];

    /// <summary>Returns the store key of a row.</summary>
    public static StoreKey PlaceOf(int row) => Places[row];

    /// <summary>Encodes the floors of a row, in the order of slots.</summary>
    public static byte[] Encode(int row, ReadOnlySpan<ulong> floors)
    {
        Span<byte> payload = stackalloc byte[1 + (SlotsOfARow * sizeof(ulong))];
        payload[0] = Version;
        var at = 1;
        foreach (var floor in floors)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(payload[at..], floor);
            at += sizeof(ulong);
        }

        return SystemRecord.Encode(PlaceOf(row), payload);
    }

    /// <summary>Decodes the record of a row. If it exists but cannot be read, marks all its floors as lost and returns false.</summary>
    public static bool TryRead(int row, StoreRead read, Span<ulong> into)
    {
        if (read.Status == StoreReadStatus.Absent)
        {
            into.Clear();
            return true;
        }

        if (
            read.Status != StoreReadStatus.Found
            || !SystemRecord.TryDecode(PlaceOf(row), read.Bytes, out var payload)
            || payload.Length != 1 + (SlotsOfARow * sizeof(ulong))
            || payload.Span[0] != Version
        )
        {
            into.Fill(Lost);
            return false;
        }

        var floors = payload.Span[1..];
        for (var slot = 0; slot < into.Length; slot++)
        {
            into[slot] = BinaryPrimitives.ReadUInt64LittleEndian(floors[(slot * sizeof(ulong))..]);
        }

        return true;
    }
}
