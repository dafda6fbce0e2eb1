using System.Buffers;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Voting;

/// <summary>An owner's latest vote in a slot. The default stands for none.</summary>
/// <param name="Ballot">The ballot under which it was cast.</param>
/// <param name="Number">The number of the proposal under that ballot, from 1; 0 once the vote was dropped.</param>
/// <param name="Open">The proposal; null once the vote was dropped, because a quorum has stored its records.</param>
internal readonly record struct SlotVote(SlotBallot Ballot, ulong Number, ProposalHead? Open)
{
    /// <summary>The records that an open vote stores in its slot.</summary>
    public Entries<VotedRecord> Records { get; init; }

    /// <summary>The lowest reading of a new dot in them. Marks and floors go by it.</summary>
    public HybridTime Lowest { get; init; }

    /// <summary>The length of the keys and containers, in bytes.</summary>
    public long Bytes => Records.Sum(static record => (long)record.Key.Length + record.Container.Length);

    /// <summary>Returns the vote of the higher ballot, and then of the higher number.</summary>
    public static SlotVote Later(SlotVote one, SlotVote other) =>
        (other.Ballot, other.Number).CompareTo((one.Ballot, one.Number)) > 0 ? other : one;
}

/// <summary>The part of a proposal that the votes of all its slots share.</summary>
/// <param name="Name">A random number, which stays the same when the proposal is recovered; 0 for an empty proposal.</param>
/// <param name="Slots">All slots of the proposal with their ballots; empty if it has only one.</param>
internal sealed record ProposalHead(ulong Name, Entries<ProposedSlot> Slots);

/// <summary>A record of a proposal. Its container stays encoded, since most owners only copy it.</summary>
internal readonly record struct VotedRecord(Key Key, ReadOnlyMemory<byte> Container) : IEntry<VotedRecord>
{
    /// <inheritdoc/>
    public static VotedRecord Read(ref ByteReader from) => new(from.Key(), from.Memory(from.Count(bytesEach: 1)));
}

/// <summary>A slot of a proposal, and the ballot under which it was proposed there.</summary>
internal readonly record struct ProposedSlot(Slot Slot, SlotBallot Ballot) : IEntry<ProposedSlot>
{
    /// <inheritdoc/>
    public static ProposedSlot Read(ref ByteReader from) => new(from.VotedSlot(), from.Ballot());

    /// <summary>Encodes a list of slots.</summary>
    public static Entries<ProposedSlot> ListOf(int count, IEnumerable<ProposedSlot> slots)
    {
        var list = new ArrayBufferWriter<byte>(Varint.BytesMax + (count * 14)); // grows if the ballots are longer than usual
        var to = new ByteWriter(list);
        to.Count(count);
        foreach (var (slot, ballot) in slots)
        {
            to.U16(slot.Index);
            to.Ballot(ballot);
        }

        return count == 0 ? default : new Entries<ProposedSlot>(list.WrittenMemory);
    }
}
