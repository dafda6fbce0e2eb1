using Toystore.Core.Voting;

namespace Toystore.Tests.Core.Voting;

/// <summary>The rules of docs/protocols/atomic.md at one owner.</summary>
public sealed class SlotAcceptorTests
{
    private static readonly SlotBallot Low = new(1, 1, 9);
    private static readonly SlotBallot High = new(1, 2, 0);
    private static readonly ProposalHead Proposal = new(7, []);

    private SlotAcceptor _acceptor;

    [Fact]
    public void A_later_topology_outranks_any_number() => Assert.True(new SlotBallot(2, 1, 0) > new SlotBallot(1, 99, 99));

    [Fact]
    public void A_promise_refuses_lower_ballots()
    {
        Assert.True(_acceptor.TryPromise(High, fence: 0));
        Assert.False(_acceptor.TryPromise(Low, fence: 0));
        Assert.False(_acceptor.TryVote(new SlotVote(Low, 1, Proposal), fence: 0));
        Assert.Equal((High, default(SlotVote)), (_acceptor.Promise, _acceptor.Vote));
    }

    [Fact]
    public void A_vote_is_a_promise_too()
    {
        Assert.True(_acceptor.TryVote(new SlotVote(High, 1, Proposal), fence: 0));
        Assert.False(_acceptor.Admits(Low, fence: 0));
    }

    [Fact]
    public void A_fence_refuses_ballots_up_to_its_number_in_any_topology()
    {
        Assert.False(_acceptor.TryPromise(new SlotBallot(5, 2, 0), fence: 2));
        Assert.True(_acceptor.TryPromise(new SlotBallot(1, 3, 0), fence: 2));
    }

    [Fact]
    public void A_late_proposal_does_not_replace_the_open_vote()
    {
        Assert.True(_acceptor.TryVote(new SlotVote(Low, 2, Proposal), fence: 0));
        Assert.False(_acceptor.TryVote(new SlotVote(Low, 1, Proposal), fence: 0));
        Assert.Equal(2UL, _acceptor.Vote.Number);
    }

    [Fact]
    public void A_dropped_vote_still_hides_those_of_earlier_ballots()
    {
        _ = _acceptor.TryVote(new SlotVote(High, 1, Proposal), fence: 0);
        _acceptor.Finish(High, 1);
        Assert.Equal(new SlotVote(High, 0, null), SlotVote.Later(new SlotVote(Low, 5, Proposal), _acceptor.Vote));
    }

    [Fact]
    public void A_notice_drops_no_later_vote()
    {
        _ = _acceptor.TryVote(new SlotVote(High, 2, Proposal), fence: 0);
        _acceptor.Finish(High, 1);
        _acceptor.Finish(Low, 9);
        Assert.Same(Proposal, _acceptor.Vote.Open);
    }

    [Fact]
    public void A_vote_that_comes_after_its_notice_is_dropped_at_once()
    {
        _acceptor.Finish(Low, 3);
        Assert.True(_acceptor.TryVote(new SlotVote(Low, 3, Proposal), fence: 0));
        Assert.Null(_acceptor.Vote.Open);
    }

    [Fact]
    public void A_forgotten_vote_hides_none_that_was_chosen_before()
    {
        _ = _acceptor.TryVote(new SlotVote(High, 1, Proposal), fence: 0);
        _acceptor.Forget(dropped: default);
        Assert.Same(Proposal, SlotVote.Later(_acceptor.Vote, new SlotVote(Low, 1, Proposal)).Open);
    }
}
