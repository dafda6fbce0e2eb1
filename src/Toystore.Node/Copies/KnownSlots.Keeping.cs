using System.Buffers.Binary;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Stores on the disk which slots are <em>known</em>: those of which this node has all the data.</summary>
internal sealed partial class KnownSlots
{
    private const byte Version = 2;
    private const int HeadBytes = 9;
    private const int RowBytes = SlotSet.RowLength / 8;
    private const int PayloadBytes = HeadBytes + (SlotSet.RowLength * RowBytes);

    /// <summary>The store key of the record.</summary>
    public static readonly StoreKey Place = StoreKey.System("healing/known");

    /// <summary>
    /// Returns the slots that a record marks as known, and the number of the topology that it refers to; null if the record is invalid.
    /// </summary>
    public static (SlotSet Known, ulong TopologyNumber)? Read(ReadOnlyMemory<byte> record)
    {
        if (!SystemRecord.TryDecode(Place, record, out var payload) || payload.Length != PayloadBytes || payload.Span[0] != Version)
        {
            return null;
        }

        var known = new SlotSet();
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            known[row] = BinaryPrimitives.ReadUInt128LittleEndian(payload.Span[(HeadBytes + (row * RowBytes))..]);
        }

        return (known, BinaryPrimitives.ReadUInt64LittleEndian(payload.Span[1..]));
    }

    /// <summary>Encodes a record that marks these slots as known, under the topology of that number.</summary>
    public static byte[] Record(SlotSet known, ulong topologyNumber)
    {
        var payload = new byte[PayloadBytes];
        payload[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), topologyNumber);
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            BinaryPrimitives.WriteUInt128LittleEndian(payload.AsSpan(HeadBytes + (row * RowBytes)), known[row]);
        }

        return SystemRecord.Encode(Place, payload);
    }

    // Makes these slots known, on the disk first, unless they are lost again meanwhile.
    private async ValueTask<bool> CommitAsync(SlotSet refilled)
    {
        using var turn = _turns.Take();
        await turn.Begun;
        SlotSet known;
        ulong topologyNumber;
        lock (_lock)
        {
            known = SlotSet.OwnedBy(_ring, _self);
            topologyNumber = _ring.Topology.Epoch.Number;
            known.ExceptWith(StillUnknown(refilled));
        }

        if (!await WriteAsync(known, topologyNumber))
        {
            return false;
        }

        lock (_lock)
        {
            var hadUnknownSlots = _unknown.Count > 0;
            _unknown.IntersectWith(StillUnknown(refilled));
            Publish();
            if (hadUnknownSlots && _unreadable is null)
            {
                Log.AllKnown(_logger);
            }
        }

        return true;
    }

    // Returns the slots that stay unknown: all but the refilled ones that were not lost again. Requires the lock.
    private SlotSet StillUnknown(SlotSet refilled) => _unknown.Except(refilled.Except(_refilling.Lacking));

    private ValueTask<bool> WriteAsync(SlotSet known, ulong topologyNumber) =>
        SystemWrites.SyncAsync(_store, new StoreBatch().Put(Place, Record(known, topologyNumber)));
}
