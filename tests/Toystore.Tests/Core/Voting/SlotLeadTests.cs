using Toystore.Core.Placement;
using Toystore.Core.Voting;

namespace Toystore.Tests.Core.Voting;

/// <summary>The decisions of a new leader. The proposal P was made under the ballot 5, for slot A alone or for A and B.</summary>
public sealed class SlotLeadTests
{
    private const ulong P = 7;
    private const ulong Other = 9;
    private static readonly Slot A = new(1);
    private static readonly Slot B = new(2);
    private static readonly ProposedSlot[] Both = [new(A, Ballot(5)), new(B, Ballot(5))];

    [Fact]
    public void An_open_vote_is_proposed_again()
    {
        var lead = new SlotLead(A, Ballot(6), Open(5, P));
        Assert.Equal([lead], lead.PlanRecovery(static _ => null)!);
    }

    [Fact]
    public void A_slot_without_an_open_vote_gets_an_empty_proposal() =>
        Assert.Empty(new SlotLead(A, Ballot(6), new SlotVote(Ballot(5), 0, null)).PlanRecovery(static _ => null)!);

    [Theory]
    [InlineData(6, P, 2)] // it is the latest vote in both slots
    [InlineData(6, Other, 0)] // it was never chosen, or is completely stored
    [InlineData(4, Other, null)] // an older ballot is no evidence
    [InlineData(5, Other, null)]
    [InlineData(0, Other, null)] // B has no lead
    public void A_proposal_for_two_slots_is_recovered_in_both_or_in_neither(ulong ballotOfB, ulong foundInB, int? recovered)
    {
        var ofB = ballotOfB == 0 ? null : new SlotLead(B, Ballot(ballotOfB), Open(3, foundInB, Both));
        Assert.Equal(recovered, new SlotLead(A, Ballot(6), Open(5, P, Both)).PlanRecovery(_ => ofB)?.Length);
    }

    [Theory]
    [InlineData(5, P, P, "Stored")]
    [InlineData(8, P, P, "Stored")] // another leader had proposed it again
    [InlineData(5, P, 0, "Unknown")] // another of its slots has to tell
    [InlineData(5, Other, Other, "NeverChosen")]
    [InlineData(4, Other, Other, "NeverChosen")]
    [InlineData(8, Other, Other, "Unknown")] // another leader may have completed it
    public void The_recovery_tells_what_has_become_of_a_failed_proposal(ulong votedUnder, ulong found, ulong recovered, string fate)
    {
        var lead = new SlotLead(A, Ballot(9), Open(votedUnder, found));
        Assert.Equal(ProposalFate.Unknown, lead.FateOf(P, Ballot(5)));
        Assert.True(lead.TryPropose());
        lead.Finish(recovered);
        Assert.Equal(fate, lead.FateOf(P, Ballot(5)).ToString());
    }

    [Fact]
    public void An_empty_recovery_does_not_complete_an_earlier_empty_proposal()
    {
        var lead = new SlotLead(A, Ballot(9), default(SlotVote));
        Assert.True(lead.TryPropose());
        lead.Finish(ProposalHead.NameOfEmpty);
        Assert.NotEqual(ProposalFate.Stored, lead.FateOf(ProposalHead.NameOfEmpty, Ballot(5)));
    }

    [Fact]
    public void A_ballot_that_was_recovered_elsewhere_tells_nothing() =>
        Assert.Equal(ProposalFate.Unknown, new SlotLead(A, Ballot(9), found: null, number: 3).FateOf(P, Ballot(5)));

    [Fact]
    public void A_ballot_has_one_proposal_at_a_time_and_none_after_its_end()
    {
        var lead = new SlotLead(A, Ballot(9), found: null, number: 3);
        Assert.Equal((true, false), (lead.TryPropose(), lead.TryPropose()));
        lead.Finish(P);
        Assert.Equal((true, 5UL), (lead.TryPropose(), lead.Number));
        lead.Withdraw();
        lead.End();
        Assert.False(lead.TryPropose());
    }

    [Fact]
    public void A_ballot_has_only_one_recovery()
    {
        var lead = new SlotLead(A, Ballot(6), Open(5, P));
        Assert.True(lead.TryPropose(isRecovery: true));
        lead.Finish(P);
        Assert.False(lead.TryPropose(isRecovery: true));
        Assert.Equal((true, 2UL), (lead.TryPropose(), lead.Number));
    }

    [Theory]
    [InlineData(6, false)]
    [InlineData(9, true)]
    public void A_recovery_uses_no_ballot_that_an_earlier_recovery_has_outbid(ulong ballotOfA, bool begins)
    {
        var ofA = new SlotLead(A, Ballot(ballotOfA), Open(5, P, Both));
        var ofB = new SlotLead(B, Ballot(9), Open(8, P, [new(A, Ballot(8)), new(B, Ballot(8))]));
        var plan = new RecoveryPlans(slot => slot == A ? ofA : ofB).Of(ofA)!;
        Assert.Equal([begins, true], plan.Select(static lead => lead.TryPropose(isRecovery: true)).ToList());
    }

    private static SlotBallot Ballot(ulong number) => new(1, number, 0);

    private static SlotVote Open(ulong ballot, ulong name, ProposedSlot[]? slots = null) =>
        new(Ballot(ballot), 1, new ProposalHead(name, ProposedSlot.ListOf(slots?.Length ?? 0, slots ?? [])));
}
