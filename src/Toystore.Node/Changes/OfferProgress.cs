using System.Buffers.Binary;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>The number of offered records by outcome.</summary>
/// <param name="Taken">Records that an owner accepted, or knew already.</param>
/// <param name="SetAside">Records that every owner refused: they may have become outdated while the former member was away.</param>
/// <param name="Unreadable">Records that are damaged on the disk.</param>
internal readonly record struct OfferTally(long Taken, long SetAside, long Unreadable)
{
    /// <summary>Adds two tallies.</summary>
    public static OfferTally operator +(OfferTally one, OfferTally other) =>
        new(one.Taken + other.Taken, one.SetAside + other.SetAside, one.Unreadable + other.Unreadable);
}

/// <summary>
/// The progress of offering a former store. It lies in that store itself, at <c>returning/progress</c>, so that the next process continues
/// there: u8 version 1, u8 1 if the hints are done, i64 taken, set aside, unreadable, then the slots that are done as 256 u64, bit i of
/// word j for slot 64 j + i; little-endian.
/// </summary>
/// <param name="Slots">The slots whose records have all been offered.</param>
/// <param name="HasHints">True if the hints of the store have been offered.</param>
/// <param name="Tally">The outcomes of all records offered so far.</param>
internal sealed record OfferProgress(SlotSet Slots, bool HasHints, OfferTally Tally)
{
    private const byte Version = 1;
    private const int HeadBytes = 2 + (3 * sizeof(long));
    private const int Bytes = HeadBytes + (SlotSet.RowLength * 16);
    private static readonly StoreKey Place = StoreKey.System("returning/progress");

    /// <summary>Reads the progress from the store; nothing counts as done if there is no sound record.</summary>
    public static async Task<OfferProgress> ReadAsync(IStore store, CancellationToken cancellationToken)
    {
        var read = await store.GetAsync(Place, cancellationToken);
        if (
            read.Status != StoreReadStatus.Found
            || !SystemRecord.TryDecode(Place, read.Bytes, out var payload)
            || payload.Length != Bytes
            || payload.Span[0] != Version
        )
        {
            return new OfferProgress(new SlotSet(), false, default);
        }

        var slots = new SlotSet();
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            slots[row] = BinaryPrimitives.ReadUInt128LittleEndian(payload.Span[(HeadBytes + (row * 16))..]);
        }

        return new OfferProgress(slots, payload.Span[1] != 0, new OfferTally(Count(0), Count(1), Count(2)));

        long Count(int which) => BinaryPrimitives.ReadInt64LittleEndian(payload.Span[(2 + (which * sizeof(long)))..]);
    }

    /// <summary>Writes the progress to the store. If the write fails, the next process offers some records again.</summary>
    public async Task WriteAsync(IStore store)
    {
        var payload = new byte[Bytes];
        payload[0] = Version;
        payload[1] = (byte)(HasHints ? 1 : 0);
        BinaryPrimitives.WriteInt64LittleEndian(payload.AsSpan(2), Tally.Taken);
        BinaryPrimitives.WriteInt64LittleEndian(payload.AsSpan(2 + sizeof(long)), Tally.SetAside);
        BinaryPrimitives.WriteInt64LittleEndian(payload.AsSpan(2 + (2 * sizeof(long))), Tally.Unreadable);
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(payload.AsSpan(HeadBytes + (row * 16)), Slots[row]);
        }

        await store.WriteAsync(
            new StoreBatch { MakesRoom = true }.Put(Place, SystemRecord.Encode(Place, payload)),
            Durability.Fsync,
            CancellationToken.None
        );
    }
}
