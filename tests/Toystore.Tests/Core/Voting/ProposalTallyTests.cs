using Toystore.Core.Quorum;
using Toystore.Core.Voting;

namespace Toystore.Tests.Core.Voting;

/// <summary>Each slot has three owners, and a comma separates slots. "?" is an awaited answer, and "held" the leader's held vote.</summary>
public sealed class ProposalTallyTests
{
    [Theory]
    [InlineData("write", "Yes Yes ?", "Chosen", "Chosen")]
    [InlineData("write", "Yes Outvoted Yes", "Chosen", "Chosen")]
    [InlineData("write", "Yes ? ?", "Wait", "Recover")]
    [InlineData("write", "? ? ?", "Wait", "Recover")]
    [InlineData("write", "Yes Full Full", "Recover", "Recover")]
    [InlineData("write", "Full Full ?", "Wait", "Recover")]
    [InlineData("write", "Full Full Full", "Refused", "Refused")]
    [InlineData("write", "Full Unsure ?", "Recover", "Recover")]
    [InlineData("write", "held Differs ?", "Wait", "Recover")]
    [InlineData("write", "held Differs Differs", "Refused", "Refused")]
    [InlineData("write", "Yes Yes ?, Yes ? Yes", "Chosen", "Chosen")]
    [InlineData("write", "Yes Yes Yes, Yes ? ?", "Wait", "Recover")]
    [InlineData("write", "Yes ? ?, Yes Busy Busy", "Recover", "Recover")]
    [InlineData("write", "Yes Yes Yes, Busy Busy Busy", "Refused", "Refused")]
    [InlineData("read", "Yes Yes ?", "Stored", "Stored")]
    [InlineData("read", "Yes ? ?", "Wait", "Refused")]
    [InlineData("read", "Differs Differs ?", "Refused", "Refused")]
    [InlineData("empty", "Yes Yes ?", "Stored", "Stored")]
    [InlineData("empty", "Yes Unsure Differs", "Refused", "Refused")]
    [InlineData("recovery", "Yes Yes ?", "Chosen", "Chosen")]
    [InlineData("recovery", "Yes Busy Busy", "Refused", "Refused")]
    public void The_votes_decide_the_next_step(string kind, string answers, string inTime, string afterTimeout)
    {
        var tally = TallyOf(kind, answers);
        Assert.Equal((inTime, afterTimeout), ($"{tally.AfterVoting(mayWait: true)}", $"{tally.AfterVoting(mayWait: false)}"));
    }

    [Theory]
    [InlineData("write", "Yes Yes ?", "Stored", "Stored")]
    [InlineData("write", "Yes Refilling ?", "Wait", "Recover")]
    [InlineData("write", "Outvoted Outvoted Outvoted", "Recover", "Recover")]
    [InlineData("write", "Yes Yes Yes, Busy Busy ?", "Recover", "Recover")]
    [InlineData("recovery", "Yes ? ?", "Wait", "Refused")]
    public void A_chosen_proposal_is_stored_only_when_each_slot_has_a_quorum(
        string kind,
        string answers,
        string inTime,
        string afterTimeout
    )
    {
        var tally = TallyOf(kind, answers);
        Assert.Equal((inTime, afterTimeout), ($"{tally.AfterStoring(mayWait: true)}", $"{tally.AfterStoring(mayWait: false)}"));
    }

    [Theory]
    [InlineData("write", "Full Full Unreachable", "Full", false, false)]
    [InlineData("write", "Yes Full Full", "Full", true, false)]
    [InlineData("write", "held Differs TooLow", "Differs", false, true)]
    [InlineData("write", "Full Outvoted Full", "Outvoted", true, true)]
    [InlineData("write", "Yes ? ?", "Unsure", true, false)]
    [InlineData("write", "Yes Yes Outvoted, Full Full Full", "Full", false, false)]
    [InlineData("write", "Yes Yes Yes, Differs Differs ?", "Differs", true, true)]
    [InlineData("read", "Yes Differs Differs", "Differs", false, true)]
    [InlineData("read", "Yes Unreachable Unreachable", "Unreachable", true, false)]
    [InlineData("recovery", "Busy Busy Busy", "Busy", true, false)]
    public void The_refusals_decide_whether_the_ballot_ends_and_the_jobs_run_again(
        string kind,
        string answers,
        string reason,
        bool endsBallots,
        bool mayRunAgain
    )
    {
        var tally = TallyOf(kind, answers);
        Assert.Equal((reason, endsBallots, mayRunAgain), ($"{tally.Reason}", tally.EndsBallots, tally.MayRunAgain));
    }

    private static ProposalTally TallyOf(string kind, string answers)
    {
        var tally = new ProposalTally(isVoted: kind != "read", hasRecords: kind is "write" or "recovery", isRecovery: kind == "recovery");
        foreach (var words in answers.Split(", ").Select(static slot => slot.Split(' ')))
        {
            var slot = new SlotTally(new WriteQuorum(owners: 3, needed: 2));
            foreach (var (owner, word) in words.Index())
            {
                slot.Add(owner, word is "?" or "held" ? null : Enum.Parse<VoteVerdict>(word));
            }

            tally.Add(slot, isOwnVoteHeld: words[0] == "held");
        }

        return tally;
    }
}
