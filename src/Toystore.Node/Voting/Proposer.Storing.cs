using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <content>Stores the records of chosen proposals. From then on they are ordinary writes.</content>
internal sealed partial class Proposer
{
    private async Unawaited StoreAsync(SlotCalls votes, List<Proposal> chosen)
    {
        // Step 7a of an INCR (ARCHITECTURE.md): the owners store the chosen records, and then the client is answered. Next:
        // RoundWork.Committed, the proposal's listener.
        var open = new List<Proposal>(chosen);
        try
        {
            var calls = AskToStore(votes, chosen);
            var due = BeginStep(chosen);
            if (Followers.MayExist(cluster))
            {
                chosen.ForEach(SendToFollowers);
            }

            for (calls.Send(due); open.Count > 0; )
            {
                var arrivals = calls.Arrivals;
                var areOver = calls.AreOver;
                var now = services.Time.GetTimestamp();
                Keep(open, new CallsSnapshot(this, calls, areOver, now), static (proposal, at) =>
                    !at.Self.TryAnswer(at.Calls, proposal, at.MayWait(proposal))
                );
                await NextAsync(calls, arrivals, open);
            }

            await calls.UntilAsync(due);
            foreach (var proposal in chosen)
            {
                BringMissed(calls, proposal, due);
            }
        }
        catch (Exception problem) when (open.Count > 0)
        {
            Fail(open, problem);
        }
    }

    // Leaves the records out for owners that have voted, since their votes contain them.
    private SlotCalls AskToStore(SlotCalls votes, List<Proposal> chosen)
    {
        var table = TableFor(chosen);
        foreach (var proposal in chosen)
        {
            var terms = new QuestionTerms { Holds = proposal.IsPartial ? [] : proposal.Holds, IsKnown = proposal.IsKnown };
            var row = proposal.FirstRow;
            foreach (ref readonly var voted in proposal.Rows.AsSpan())
            {
                table[row++] = new SlotQuestion(voted.Slot, voted.Vote) { Terms = terms };
            }
        }

        var calls = CallsFor(VoteKind.Store, chosen, table);
        foreach (var proposal in chosen)
        {
            var voted = proposal.Rows.Offset;
            var row = proposal.FirstRow;
            foreach (ref var part in CollectionsMarshal.AsSpan(proposal.Parts))
            {
                Invariant.Require(
                    votes.Tally(voted, part.Needed.Begin()).HasQuorum,
                    "no record enters a copy before it is chosen (rule 2)"
                );
                part.IsOwnVoteHeld = false;
                var owners = cluster.Ring.AllOwners(part.Slot);
                for (var position = 0; position < owners.Length; position++)
                {
                    if (votes[voted, position]?.Verdict == VoteVerdict.Yes && owners[position] != cluster.Self)
                    {
                        calls.OmitRecords(row, position);
                    }
                }

                voted++;
                row++;
            }
        }

        return calls;
    }

    // Followers also get the receipts (the records by which a retried request is recognized): anti-entropy compares them, and a follower
    // may become a voter.
    private void SendToFollowers(Proposal proposal)
    {
        foreach (var row in proposal.Rows)
        {
            foreach (var stores in row.Vote.Records.Select(record => StoreOf(record, proposal)).Chunk(ushort.MaxValue))
            {
                services.Followers.Send(cluster, row.Slot, new PeerRequest.StoreTogether(stores), proposal.IsKnown);
            }
        }
    }

    // Returns false if the proposal has to wait for more answers.
    private bool TryAnswer(SlotCalls calls, Proposal proposal, bool mayWait)
    {
        // The protocol needs only a quorum, but the client may have asked for a higher W.
        var tally = SumOf(calls, proposal);
        var asked = proposal.W is null ? tally : SumOf(calls, proposal, proposal.W);
        if (tally.AfterStoring(mayWait) == ProposalStep.Wait && tally.Reason == VoteVerdict.Outvoted)
        {
            mayWait = MayWaitAfterRefusal(calls, proposal); // a recovery is quicker than the timeout of an owner that is out of reach
        }

        var step = tally.AfterStoring(mayWait);
        if (step == ProposalStep.Wait || asked.AfterStoring(mayWait) == ProposalStep.Wait)
        {
            return false;
        }

        if (step == ProposalStep.Stored)
        {
            var stored = asked.Copies;
            Finish(
                calls,
                proposal,
                asked.AfterStoring(mayWait) == ProposalStep.Stored
                    ? new WriteOutcome.Done(default, stored, proposal.Durability)
                    : new WriteOutcome.Unknown(
                        proposal.W!.Value,
                        stored,
                        "A majority of the key's owners stored the write, but fewer than W."
                    )
            );
            return true;
        }

        proposal.Parts.ForEach(static part => part.Lead.End());
        if (step == ProposalStep.Refused)
        {
            End(proposal, RefusalOf(calls, proposal, tally.Reason));
        }
        else
        {
            _ = SettleAsync(proposal, refusal: new WriteOutcome.Unknown(0, 0, "The write was chosen, but its owners then lost it."));
        }

        return true;
    }

    private void Finish(SlotCalls calls, Proposal proposal, WriteOutcome outcome)
    {
        if (proposal.IsVoted)
        {
            AnnounceFinished(proposal);
        }

        var now = services.Time.GetTimestamp();
        for (var index = 0; index < proposal.Parts.Count; index++)
        {
            var part = proposal.Parts[index];
            part.Lead.Confirm(now);
            if (proposal.IsVoted)
            {
                Invariant.Require(!part.Lead.IsIdle, "a proposal occupies its slot until it is stored (rule 3)");
                part.Lead.Finish(proposal.Name);
            }

            // End the ballot if an owner has promised a rival, since that owner would take no part until the next ballot.
            if (TallyOf(calls, proposal, index).Has(VoteVerdict.Outvoted) && !proposal.IsRecovery)
            {
                part.Lead.End();
            }
        }

        End(proposal, outcome);
    }

    private void AnnounceFinished(Proposal proposal)
    {
        services.VoteLog.Finish(proposal.Rows, cluster);
        services.FinishedVotes.Add(cluster, proposal.Rows);
    }

    // Owners that have missed the records get them as they would any other write. One that is being refilled has stored them.
    private void BringMissed(SlotCalls calls, Proposal proposal, Deadline deadline)
    {
        for (var index = 0; index < proposal.Parts.Count; index++)
        {
            if (!TallyOf(calls, proposal, index).HasQuorum)
            {
                continue;
            }

            var position = 0;
            foreach (var owner in cluster.Ring.AllOwners(proposal.Parts[index].Slot))
            {
                var verdict = calls[proposal.FirstRow + index, position++]?.Verdict;
                if (verdict is not (VoteVerdict.Yes or VoteVerdict.Refilling) && cluster.IsOtherMember(owner))
                {
                    PeerReply? reply =
                        verdict == VoteVerdict.Unreachable ? new PeerReply.Unreachable("")
                        : verdict == VoteVerdict.Busy ? PeerReply.Overloaded.Instance
                        : null;
                    foreach (var record in proposal.Rows[index].Vote.Records)
                    {
                        services.Spreader.BringMissed(cluster, owner, StoreOf(record, proposal), reply, deadline);
                    }
                }
            }
        }
    }

    private static PeerRequest.Store StoreOf(VotedRecord record, Proposal proposal)
    {
        _ = ContainerCodec.TryRead(record.Container, out var container, out _);
        return new PeerRequest.Store(record.Key, container, proposal.Durability.ToStore(), TellHigher: false, Completes: false)
        {
            Newest = container.Siblings is [var only] ? only.Dot : default,
        };
    }
}
