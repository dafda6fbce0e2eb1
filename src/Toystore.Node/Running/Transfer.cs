using System.Buffers;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Running;

/// <summary>Slots that one log has given up, with all that another needs to run them.</summary>
/// <param name="Slots">The slots.</param>
/// <param name="Parts">Their records that the giver has not cut.</param>
/// <param name="Horizon">The giver's <see cref="CallReceipts.Horizon"/>.</param>
/// <param name="Receipts">All its receipts of numbered writes. One for another slot may have replaced one for these.</param>
internal sealed record Transfer(
    IReadOnlyList<Handover> Slots,
    IReadOnlyList<RecordPart> Parts,
    long Horizon,
    IReadOnlyCollection<CallReceipt> Receipts
)
{
    /// <summary>The offered slots that the main log wants back.</summary>
    public IReadOnlyList<Slot> Recalled { get; init; } = [];

    /// <summary>Decodes a transfer; null if the bytes are malformed.</summary>
    public static Transfer? Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var transfer = new Transfer(
            from.Items(from.Count(bytesEach: 4), Handover.Read),
            from.Items(from.Count(bytesEach: 7), RecordPart.Read),
            (long)from.U64(),
            from.Items(from.Count(bytesEach: 17), CallReceipt.Read)
        )
        {
            Recalled = from.Items(from.Count(bytesEach: 2), static (ref each) => each.Slot()),
        };
        return from.IsWhole ? transfer : null;
    }

    /// <summary>Encodes the transfer.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var bytes = new ArrayBufferWriter<byte>();
        WriteAll(Slots, static (slot, to) => slot.Write(to));
        WriteAll(Parts, static (part, to) => part.Write(to));
        new ByteWriter(bytes).U64((ulong)Horizon);
        WriteAll(Receipts, static (receipt, to) => receipt.Write(to));
        WriteAll(Recalled, static (slot, to) => to.U16(slot.Index));
        return bytes.WrittenMemory;

        void WriteAll<T>(IReadOnlyCollection<T> items, Action<T, ByteWriter> write)
        {
            var writer = new ByteWriter(bytes);
            writer.Count(items.Count);
            foreach (var item in items)
            {
                write(item, writer);
            }
        }
    }
}
