using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Voting;

/// <summary>
/// Encodes or decodes the votes of one record (docs/protocols/storage.md). The votes of a proposal share its list of slots, which
/// is written only with the first of them: a proposal for n slots would otherwise take n * n entries.
/// </summary>
internal struct VoteCodec
{
    // Equal lists may be different buffers, if separate elections have found the votes of one proposal.
    private static readonly EqualityComparer<Entries<ProposedSlot>> ByContent = EqualityComparer<Entries<ProposedSlot>>.Create(
        static (one, other) => one.Bytes.Span.SequenceEqual(other.Bytes.Span),
        static slots => HashCode.Combine(slots.Bytes.Length, slots.First())
    );

    private Entries<ProposedSlot> _first; // list number 1, which is mostly the only one
    private Dictionary<Entries<ProposedSlot>, int>? _byReference; // so that the content of a buffer is compared only once
    private Dictionary<Entries<ProposedSlot>, int>? _byContent;
    private List<Entries<ProposedSlot>>? _read;
    private ProposalHead? _lastRead;

    /// <summary>Writes the next vote.</summary>
    public void Write(ByteWriter to, in SlotVote vote)
    {
        to.Ballot(vote.Ballot);
        to.Number(vote.Number);
        to.Bool(vote.Open is not null);
        if (vote.Open is { } open)
        {
            to.U64(open.Name);
            to.U64(vote.Lowest.Value);
            WriteSlots(to, open.Slots);
            vote.Records.Write(to);
        }
    }

    /// <summary>Reads the next vote, whose records are a slice of the bytes.</summary>
    public SlotVote Read(ref ByteReader from)
    {
        var ballot = from.Ballot();
        var number = from.Number();
        if (!from.Bool())
        {
            return new SlotVote(ballot, number, null);
        }

        var name = from.U64();
        var lowest = new HybridTime(from.U64());
        var slots = ReadSlots(ref from);
        if (_lastRead?.Name != name || _lastRead.Slots != slots)
        {
            _lastRead = new ProposalHead(name, slots);
        }

        return new SlotVote(ballot, number, _lastRead) { Lowest = lowest, Records = Entries<VotedRecord>.Read(ref from) };
    }

    // Returns true if the list is new. Lists are numbered from 1, and an empty one has 0.
    private bool TryAdd(Entries<ProposedSlot> slots, out int number)
    {
        number = slots.IsEmpty ? 0 : 1;
        if (slots.IsEmpty || slots == _first)
        {
            return false;
        }

        if (_first.IsEmpty)
        {
            _first = slots;
            return true;
        }

        _byReference ??= [];
        if (_byReference.TryGetValue(slots, out number))
        {
            return false;
        }

        _byContent ??= new(ByContent) { [_first] = 1 };
        var isNew = _byContent.TryAdd(slots, _byContent.Count + 1);
        number = _byContent[slots];
        _byReference[slots] = number;
        return isNew;
    }

    // The number of a list is followed by its slots if it is new.
    private void WriteSlots(ByteWriter to, Entries<ProposedSlot> slots)
    {
        var isNew = TryAdd(slots, out var number);
        to.Count(number);
        if (isNew)
        {
            slots.Write(to);
        }
    }

    private Entries<ProposedSlot> ReadSlots(ref ByteReader from)
    {
        var known = _read?.Count ?? 0;
        var number = from.Number(limit: known + 2);
        if (number <= known)
        {
            return number == 0 ? default : _read![number - 1];
        }

        var slots = Entries<ProposedSlot>.Read(ref from);
        from.Require(slots.Count <= Slot.Count);
        (_read ??= []).Add(slots);
        return slots;
    }
}
