using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <content>Stores the records of chosen proposals. From then on they are ordinary writes.</content>
internal sealed partial class Proposer
{
    private async Unawaited StoreAsync(SlotCalls votes, List<Proposal> chosen)
    {
        // Step 7 of an INCR (ARCHITECTURE.md): the owners store the chosen records, and then the client is answered.
        var open = new List<Proposal>(chosen);
        try
        {
            var (calls, due) = (CallsFor(VoteKind.Store, chosen), BeginStep(chosen));
            chosen.ForEach(proposal => AskToStore(votes, calls, proposal));
            if (Followers.MayExist(cluster))
            {
                chosen.ForEach(SendToFollowers);
            }

            for (calls.Send(due); open.Count > 0; )
            {
                var (arrivals, areOver, now) = (calls.Arrivals, calls.AreOver, parts.Time.GetTimestamp());
                open.RemoveAll(proposal => TryAnswer(calls, proposal, !areOver && now < proposal.Due.Timestamp));
                await NextAsync(calls, arrivals, open);
            }

            await calls.UntilAsync(due);
            chosen.ForEach(proposal => BringMissed(calls, proposal, due));
        }
        catch (Exception problem) when (open.Count > 0)
        {
            Fail(open, problem);
        }
    }

    // An owner that has voted has the records already.
    private void AskToStore(SlotCalls votes, SlotCalls calls, Proposal proposal)
    {
        var holds = proposal.IsPartial ? [] : proposal.Holds;
        foreach (var part in proposal.Parts)
        {
            Invariant.Require(TallyOf(votes, part).HasQuorum, "no record enters a copy before it is chosen (rule 2)");
            var (whole, bare) = (default(SlotQuestion), default(SlotQuestion));
            var (vote, first) = (part.FirstCall, int.MaxValue);
            foreach (var owner in cluster.Ring.AllOwners(part.Slot))
            {
                var question =
                    votes[vote++]?.Verdict == VoteVerdict.Yes && owner != cluster.Self
                        ? bare ??= new SlotQuestion(part.Slot, part.Vote with { Open = null }) { Holds = holds }
                        : whole ??= new SlotQuestion(part.Slot, part.Vote) { IsKnown = proposal.IsKnown, Holds = holds };
                first = Math.Min(first, calls.Add(owner, question));
            }

            part.FirstCall = first;
        }
    }

    // Receipts go too: anti-entropy compares them, and a follower may become a voter.
    private void SendToFollowers(Proposal proposal)
    {
        foreach (var part in proposal.Parts)
        {
            foreach (var stores in part.Vote.Open!.Records.Select(record => StoreOf(record, proposal)).Chunk(ushort.MaxValue))
            {
                parts.Coordination.Followers.Send(cluster, part.Slot, new PeerRequest.StoreTogether(stores), proposal.IsKnown);
            }
        }
    }

    // Returns false if the proposal has to wait for more answers.
    private bool TryAnswer(SlotCalls calls, Proposal proposal, bool mayWait)
    {
        // The protocol needs only a quorum, but the client may have asked for a higher W.
        var tally = TallyOf(calls, proposal);
        var asked = proposal.W is null ? tally : TallyOf(calls, proposal, w: proposal.W);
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
            Announce(proposal);
        }

        var now = parts.Time.GetTimestamp();
        foreach (var part in proposal.Parts)
        {
            part.Lead.Confirm(now);
            if (proposal.IsVoted)
            {
                Invariant.Require(!part.Lead.IsIdle, "a proposal occupies its slot until it is stored (rule 3)");
                part.Lead.Finish(proposal.Name);
            }

            // An owner that has promised a rival would take no part until the next ballot.
            if (TallyOf(calls, part).Has(VoteVerdict.Outvoted) && !proposal.IsRecovery)
            {
                part.Lead.End();
            }
        }

        End(proposal, outcome);
    }

    private void Announce(Proposal proposal)
    {
        var own = new List<FinishedProposal>(proposal.Parts.Count);
        foreach (var part in proposal.Parts)
        {
            if (cluster.Owns(part.Slot))
            {
                own.Add(part.Finished);
            }
        }

        parts.Log.Finish(CollectionsMarshal.AsSpan(own));
        parts.Notices.Add(cluster, proposal);
    }

    // Owners that have missed the records get them as they would any other write. One that is being refilled has stored them.
    private void BringMissed(SlotCalls calls, Proposal proposal, Deadline deadline)
    {
        foreach (var part in proposal.Parts)
        {
            var call = part.FirstCall;
            foreach (var owner in TallyOf(calls, part).HasQuorum ? cluster.Ring.AllOwners(part.Slot) : [])
            {
                var verdict = calls[call++]?.Verdict;
                if (verdict is not (VoteVerdict.Yes or VoteVerdict.Refilling) && VotingParts.IsOther(cluster, owner))
                {
                    PeerReply? reply =
                        verdict == VoteVerdict.Unreachable ? new PeerReply.Unreachable("")
                        : verdict == VoteVerdict.Busy ? PeerReply.Overloaded.Instance
                        : null;
                    foreach (var record in part.Vote.Open!.Records)
                    {
                        Replication.BringMissed(
                            parts.Coordination,
                            parts.Coordinator,
                            cluster,
                            owner,
                            StoreOf(record, proposal),
                            reply,
                            deadline
                        );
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
