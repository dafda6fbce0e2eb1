using System.Buffers.Binary;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Voting;

/// <summary>
/// Encodes ballots and votes, alike in messages and on the disk (docs/protocols/wire.md). The votes of a proposal share its list of slots,
/// which is written only with the first of them: a proposal for n slots would otherwise take n * n entries.
/// </summary>
internal static class VoteParts
{
    private const int BallotBytesMax = (2 * Varint.BytesMax) + 8;

    /// <summary>Returns an upper bound for the length of a vote and its slot, in bytes, without its list of slots.</summary>
    public static long SizeBound(in SlotVote vote) =>
        80 + (vote.Open is { } open ? open.Bytes + (16L * open.Records.Length) + (open.Slots.Length > 0 ? 2 + BallotBytesMax : 0) : 0);

    public static void Ballot(this ByteWriter to, SlotBallot ballot)
    {
        var bytes = to.Reserve(BallotBytesMax);
        var length = Varint.Write(bytes, ballot.Number);
        if (ballot.Number > 0)
        {
            length += Varint.Write(bytes[length..], ballot.Since);
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[length..], ballot.Chance);
            length += sizeof(ulong);
        }

        to.Advance(length);
    }

    public static SlotBallot Ballot(this ref ByteReader from) =>
        from.Number() is > 0 and var number ? new SlotBallot(from.Number(), number, from.U64()) : default;

    public static Slot VotedSlot(this ref ByteReader from)
    {
        var index = from.U16();
        from.Require(index < Slot.Count);
        return new Slot(from.HasFailed ? default : index);
    }

    /// <summary>Writes a vote. <paramref name="lists"/>: the lists of slots that were written before it.</summary>
    public static void Vote(this ByteWriter to, in SlotVote vote, SlotLists lists)
    {
        to.Ballot(vote.Ballot);
        to.Number(vote.Number);
        to.Bool(vote.Open is not null);
        if (vote.Open is not { } open)
        {
            return;
        }

        to.U64(open.Name);
        to.U64(open.Lowest.Value);
        WriteSlots(to, open.Slots, lists);
        to.Count(open.Records.Length);
        foreach (var (key, container) in open.Records)
        {
            to.Key(key);
            to.Count(container.Length);
            to.Bytes(container.Span);
        }
    }

    /// <summary>Reads a vote, whose records are slices of the bytes. <paramref name="lists"/>: the lists of slots read before it.</summary>
    public static SlotVote Vote(this ref ByteReader from, List<ProposedSlot[]> lists)
    {
        var (ballot, number) = (from.Ballot(), from.Number());
        if (!from.Bool())
        {
            return new SlotVote(ballot, number, null);
        }

        var (name, lowest, slots) = (from.U64(), new HybridTime(from.U64()), ReadSlots(ref from, lists));
        var records = from.Count(bytesEach: 4) is > 0 and var count ? new VotedRecord[count] : [];
        for (var index = 0; index < records.Length; index++)
        {
            records[index] = new VotedRecord(from.Key(), from.Memory(from.Count(bytesEach: 1)));
        }

        return new SlotVote(ballot, number, new SlotProposal(name, records, lowest, slots));
    }

    // 0 stands for no list, and n for the n-th one, which follows if it is new.
    private static void WriteSlots(ByteWriter to, ProposedSlot[] slots, SlotLists lists)
    {
        var isNew = lists.TryAdd(slots, out var number);
        to.Count(number);
        if (!isNew)
        {
            return;
        }

        to.Count(slots.Length);
        foreach (var (slot, ballot) in slots)
        {
            to.U16(slot.Index);
            to.Ballot(ballot);
        }
    }

    private static ProposedSlot[] ReadSlots(ref ByteReader from, List<ProposedSlot[]> lists)
    {
        var number = from.Number(limit: lists.Count + 2);
        if (number <= lists.Count)
        {
            return number == 0 ? [] : lists[number - 1];
        }

        var slots = new ProposedSlot[from.Count(bytesEach: 3, max: Slot.Count)];
        for (var index = 0; index < slots.Length; index++)
        {
            slots[index] = new ProposedSlot(from.VotedSlot(), from.Ballot());
        }

        lists.Add(slots);
        return slots;
    }
}
