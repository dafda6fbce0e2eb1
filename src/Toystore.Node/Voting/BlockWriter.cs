using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Voting;

/// <summary>
/// Encodes the records and digests of a <see cref="Proposal"/> into one buffer, those of each slot together. Ask for the slots in the order
/// of the proposal's parts.
/// </summary>
internal ref struct BlockWriter
{
    private const int BytesBesideEntry = 12; // for its lengths or its digest, and for the length of its list

    private readonly ArrayBufferWriter<byte> _buffer;
    private ReadOnlySpan<ProposalEntry> _records; // those that are not written yet
    private ReadOnlySpan<ProposalEntry> _reads;

    public BlockWriter(List<ProposalPart> parts, List<ProposalEntry>? records, List<ProposalEntry>? reads)
    {
        _records = InOrderOf(parts, CollectionsMarshal.AsSpan(records));
        _reads = InOrderOf(parts, CollectionsMarshal.AsSpan(reads));
        var bytes = Varint.BytesMax;
        foreach (ref readonly var entry in _records)
        {
            bytes += BytesBesideEntry + entry.Key.Length + ContainerCodec.SizeOf(entry.Record);
        }

        foreach (ref readonly var entry in _reads)
        {
            bytes += BytesBesideEntry + entry.Key.Length;
        }

        _buffer = new ArrayBufferWriter<byte>(bytes);
    }

    /// <summary>True if no record is left over.</summary>
    public readonly bool HasAllRecords => _records.IsEmpty;

    /// <summary>Returns a vote with the records of its slot.</summary>
    public SlotVote WithRecords(Slot slot, SlotVote vote)
    {
        var start = _buffer.WrittenCount;
        var lowest = SlotVote.NoDot;
        var to = new ByteWriter(_buffer);
        foreach (ref readonly var entry in BeginList(ref _records, slot))
        {
            var length = ContainerCodec.SizeOf(entry.Record);
            to.Key(entry.Key);
            to.Count(length);
            ContainerCodec.Write(entry.Record, to.Take(length));
            if (entry.Minted < lowest)
            {
                lowest = entry.Minted;
            }
        }

        return vote with
        {
            Records = new Entries<VotedRecord>(_buffer.WrittenMemory[start..]),
            Lowest = lowest,
        };
    }

    /// <summary>Returns the digests of the records that were read in a slot.</summary>
    public Entries<KeyDigest> DigestsOf(Slot slot)
    {
        var start = _buffer.WrittenCount;
        var to = new ByteWriter(_buffer);
        foreach (ref readonly var entry in BeginList(ref _reads, slot))
        {
            to.Key(entry.Key);
            to.U64(entry.Record.Digest);
        }

        return new Entries<KeyDigest>(_buffer.WrittenMemory[start..]);
    }

    // Sorts entries by the row of their slot. The sort is stable, and entries of a slot without a row come last.
    [SkipLocalsInit]
    private static Span<ProposalEntry> InOrderOf(List<ProposalPart> parts, Span<ProposalEntry> entries)
    {
        Span<ushort> rows = stackalloc ushort[Slot.Count]; // holds any number for a slot without a part
        for (var row = 0; row < parts.Count; row++)
        {
            rows[parts[row].Slot.Index] = (ushort)row;
        }

        var order = ArrayPool<long>.Shared.Rent(entries.Length);
        for (var index = 0; index < entries.Length; index++)
        {
            var row = rows[entries[index].Slot.Index];
            order[index] = ((row < parts.Count && parts[row].Slot == entries[index].Slot ? (long)row : Slot.Count) << 32) + index;
        }

        order.AsSpan(0, entries.Length).Sort(entries);
        ArrayPool<long>.Shared.Return(order);
        return entries;
    }

    // Takes the entries of a slot, and writes their number unless there are none.
    private readonly ReadOnlySpan<ProposalEntry> BeginList(scoped ref ReadOnlySpan<ProposalEntry> rest, Slot slot)
    {
        var count = 0;
        while (count < rest.Length && rest[count].Slot == slot)
        {
            count++;
        }

        if (count > 0)
        {
            new ByteWriter(_buffer).Count(count);
        }

        var taken = rest[..count];
        rest = rest[count..];
        return taken;
    }
}
