using Toystore.Calls;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>
/// The records of one seal of a slot (<see cref="Backlog"/>), or as many of them as fit into a message. A slot's seals are numbered.
/// </summary>
/// <param name="Slot">The slot.</param>
/// <param name="Number">The number of the seal. An owner that has stored all parts of all numbers up to it is at that position.</param>
/// <param name="Offset">The number of parts before this one.</param>
/// <param name="IsLast">True if no part follows.</param>
/// <param name="Count">The number of records.</param>
/// <param name="Bytes">For each record its key, and its container with a length before it.</param>
internal sealed record RecordPart(Slot Slot, long Number, int Offset, bool IsLast, int Count, ReadOnlyMemory<byte> Bytes)
{
    private const int WeightOfRecord = 200;

    /// <summary>The work of storing the part, in bytes.</summary>
    public long Weight => WeightOf(Count, Bytes.Length);

    /// <summary>Returns the work of storing some records, in bytes.</summary>
    public static long WeightOf(int records, long bytes) => bytes + (WeightOfRecord * (1L + records));

    /// <summary>Writes a record as <see cref="Bytes"/> has it.</summary>
    public static void WriteRecord(ByteWriter to, Key key, Container container)
    {
        var length = ContainerCodec.SizeOf(container);
        to.Key(key);
        to.Count(length);
        ContainerCodec.Write(container, to.Take(length));
    }

    /// <summary>Reads what <see cref="WriteRecord"/> has written.</summary>
    public static (Key Key, Container Container) ReadRecord(ref ByteReader from)
    {
        var key = from.Key();
        var bytes = from.Counted();
        from.Require(ContainerCodec.TryRead(bytes, out var container, out var length) && length == bytes.Length);
        return (key, container);
    }

    /// <summary>Reads records up to the end of some bytes; null if they are malformed.</summary>
    public static List<(Key Key, Container Container)>? ReadRecords(ReadOnlyMemory<byte> bytes)
    {
        var records = new List<(Key, Container)>();
        var from = new ByteReader(bytes);
        while (!from.IsAtEnd && !from.HasFailed)
        {
            records.Add(ReadRecord(ref from));
        }

        return from.IsWhole ? records : null;
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public static RecordPart Read(ref ByteReader from) =>
        new(from.Slot(), from.Long(), from.Number(int.MaxValue), from.Bool(), from.Number(int.MaxValue), from.Counted());

    /// <summary>Adds the records to a list, without decoding their containers. Returns false if the bytes are malformed.</summary>
    public bool TryAddRecordsTo(List<EncodedRecord> records)
    {
        var from = new ByteReader(Bytes);
        while (!from.IsAtEnd && !from.HasFailed)
        {
            records.Add(new EncodedRecord(new StoreKey(StoreArea.Data, Slot, from.Key()), from.Counted()));
        }

        return from.IsWhole;
    }

    /// <summary>Writes the part.</summary>
    public void Write(ByteWriter to)
    {
        to.U16(Slot.Index);
        to.Long(Number);
        to.Count(Offset);
        to.Bool(IsLast);
        to.Count(Count);
        to.Counted(Bytes.Span);
    }
}

/// <summary>A record of a <see cref="RecordPart"/>, with the bytes of its container.</summary>
internal readonly record struct EncodedRecord(StoreKey Place, ReadOnlyMemory<byte> Container)
{
    /// <summary>Returns the container.</summary>
    /// <exception cref="StoreException">The bytes are malformed.</exception>
    public Container Decode() => RecordCommands.ContainerOf(Container) ?? throw new StoreException("A record is malformed.");
}
