using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>Reads and writes the parts of an exchange's messages.</summary>
internal static class ExchangeParts
{
    private const byte WholeRow = 0x80;

    /// <summary>Writes a row and some of its slots; all of them take one byte.</summary>
    public static void Row(this ByteWriter writer, int row, UInt128 slots)
    {
        writer.U8((byte)(slots == UInt128.MaxValue ? row | WholeRow : row));
        if (slots != UInt128.MaxValue)
        {
            writer.U128(slots);
        }
    }

    /// <summary>Reads a row above <paramref name="above"/>, and some of its slots.</summary>
    public static (byte Row, UInt128 Slots) Row(this ref ByteReader reader, int above)
    {
        var first = reader.U8();
        var slots = first >= WholeRow ? UInt128.MaxValue : reader.U128();
        var row = (byte)(first & ~WholeRow);
        reader.Require(row > above && slots != 0 && (first >= WholeRow || slots != UInt128.MaxValue));
        return (row, slots);
    }

    /// <summary>Reads the number of rows that follow: no more than fit into the remaining bytes.</summary>
    public static int RowCount(this ref ByteReader reader, int bytesEach)
    {
        var count = reader.U8(SlotSet.RowLength);
        reader.Require(count <= reader.Left / bytesEach);
        return reader.HasFailed ? 0 : count;
    }

    public static void Slots(this ByteWriter writer, SlotSet slots)
    {
        var rows = 0;
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            rows += slots[row] == 0 ? 0 : 1;
        }

        writer.U8((byte)rows);
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            if (slots[row] != 0)
            {
                writer.Row(row, slots[row]);
            }
        }
    }

    public static SlotSet Slots(this ref ByteReader reader)
    {
        var slots = new SlotSet();
        var last = -1;
        for (var rows = reader.RowCount(bytesEach: 1); rows > 0 && !reader.HasFailed; rows--)
        {
            var (row, some) = reader.Row(last);
            slots[row] = some;
            last = row;
        }

        return slots;
    }

    public static ushort[] U16s(this ref ByteReader reader, int count)
    {
        reader.Require(count <= reader.Left / 2);
        return reader.Items(reader.HasFailed ? 0 : count, static (ref ByteReader item) => item.U16());
    }

    public static void Records(this ByteWriter writer, IReadOnlyList<HeldRecord> records)
    {
        writer.Count(records.Count);
        writer.Reserve(records.Sum(static record => sizeof(ushort) + record.Key.Length + ContainerCodec.SizeOf(record.Container)));
        foreach (var record in records)
        {
            writer.Key(record.Key);
            writer.Container(record.Container);
        }
    }

    public static HeldRecord[] Records(this ref ByteReader reader) =>
        reader.Items(reader.Count(bytesEach: 6), static (ref ByteReader item) => new HeldRecord(item.Key(), item.Container()));
}
