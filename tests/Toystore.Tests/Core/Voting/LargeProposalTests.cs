using System.Buffers;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Voting;

namespace Toystore.Tests.Core.Voting;

/// <summary>The cost of a proposal grows with its slots, and not with their square.</summary>
public sealed class LargeProposalTests
{
    private const int Count = 500;
    private static readonly SlotBallot Old = new(1, 1, 7);
    private static readonly SlotBallot New = new(1, 2, 7);
    private static readonly ProposedSlot[] Slots =
    [
        .. Enumerable.Range(0, Count).Select(static index => new ProposedSlot(new Slot((ushort)index), Old)),
    ];

    [Fact]
    public void Votes_that_were_found_separately_are_written_with_one_list_of_slots()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var written = new VoteCodec();
        for (var index = 0; index < Count; index++)
        {
            written.Write(new ByteWriter(bytes), VoteFor(ListOf(Slots)));
        }

        ProposedSlot[] similar = [Slots[0], Slots[1] with { Ballot = New }, .. Slots[2..]];
        written.Write(new ByteWriter(bytes), VoteFor(ListOf(similar)));
        Assert.InRange(bytes.WrittenCount, 1, 64 * Count);

        var from = new ByteReader(bytes.WrittenMemory);
        var read = new VoteCodec();
        for (var index = 0; index < Count; index++)
        {
            Assert.True(Slots.SequenceEqual(read.Read(ref from).Open!.Slots));
        }

        Assert.Equal(similar, read.Read(ref from).Open!.Slots);
    }

    [Theory]
    [InlineData(true, true, Count)]
    [InlineData(true, false, 0)]
    [InlineData(false, false, null)]
    public void The_slots_of_a_proposal_share_the_plan_of_its_recovery(bool hasLastLead, bool hasLastVote, int? planned)
    {
        var list = ListOf(Slots);
        var leads = Slots[..^1].Select(each => new SlotLead(each.Slot, New, VoteFor(list))).ToList();
        var last = hasLastLead ? new SlotLead(Slots[^1].Slot, New, hasLastVote ? VoteFor(list) : default) : null;
        var lookups = 0;
        var plans = new RecoveryPlans(slot =>
        {
            lookups++;
            return leads.ElementAtOrDefault(slot.Index) ?? last;
        });
        Assert.All(leads, lead => Assert.Equal(planned, plans.Of(lead)?.Length));
        Assert.InRange(lookups, 1, 2 * Count);
    }

    private static Entries<ProposedSlot> ListOf(ProposedSlot[] slots) => ProposedSlot.ListOf(slots.Length, slots);

    private static SlotVote VoteFor(Entries<ProposedSlot> slots) => new(Old, 1, new ProposalHead(5, slots));
}
