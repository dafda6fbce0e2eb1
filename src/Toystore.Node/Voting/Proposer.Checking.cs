using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <content>
/// Asks the owners a question without records first, where a failed vote would do harm. A healthy cluster never takes this round trip.
/// </content>
internal sealed partial class Proposer
{
    // Refuses the proposals for which too few owners have free space. If some owners voted for one and the full owners refused it, a
    // recovery would store it in the full disks' reserve (atomic.md, rule 12).
    private async Task RefuseWithoutRoomAsync()
    {
        var needingRoom = _open.FindAll(static each => each.NeedsRoom);
        foreach (var proposal in await FindRefusedAsync(needingRoom, VoteOptions.NeedsRoom, VoteVerdict.Full))
        {
            services.StoreRefusals.NoteFullDisks();
            proposal.Parts.ForEach(static part => part.Lead.Withdraw());
            _open.Remove(proposal);
            End(proposal, VoteRefusals.RefusalOf(VoteVerdict.Full));
        }
    }

    // Restarts the proposals whose ballots turn out to be stale. In a vote under a stale ballot, a silent owner would be the only one that
    // has not refused. The outcome would then be unknown.
    private async Task RestartStaleAsync()
    {
        foreach (var proposal in await FindRefusedAsync(_open.FindAll(MustCheckBallots), VoteOptions.None, VoteVerdict.Outvoted))
        {
            proposal.Parts.ForEach(static part => part.Lead.End());
            _open.Remove(proposal);
            End(proposal, WriteAttempt.StartAgain);
        }
    }

    private bool AnyMustCheckBallots()
    {
        foreach (var proposal in _open)
        {
            if (MustCheckBallots(proposal))
            {
                return true;
            }
        }

        return false;
    }

    private bool MustCheckBallots(Proposal proposal)
    {
        if (proposal is not { HasRecords: true, IsRecovery: false } || !MayHaveStaleBallot(proposal))
        {
            return false;
        }

        // Each question about an owner takes a lock, and the slots of a proposal mostly have the same owners.
        var first = proposal.Parts[0].Slot;
        foreach (var part in proposal.Parts)
        {
            var isCovered = part.Slot != first && Leads.HaveSameOwners(cluster, first, part.Slot);
            if (!isCovered && HasOverdueOwner(part.Slot))
            {
                return true;
            }
        }

        return false;
    }

    private bool HasOverdueOwner(Slot slot)
    {
        foreach (var owner in cluster.Ring.AllOwners(slot))
        {
            if (IsOverdue(owner))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsOverdue(NodeId owner) =>
        owner != cluster.Self
        && services.Peers.Health(owner) is { IsConnected: true, UnansweredSince: { } since }
        && services.Time.GetElapsedTime(since) >= Voter.HeardLately;

    // Returns the proposals that have a slot without a quorum, in which some owner has answered with the refusal.
    private async Task<List<Proposal>> FindRefusedAsync(List<Proposal> proposals, VoteOptions options, VoteVerdict refusal)
    {
        if (proposals.Count == 0)
        {
            return proposals; // the overdue owner has just answered
        }

        var table = TableFor(proposals);
        foreach (var (row, part) in proposals.SelectMany(static proposal => proposal.Parts).Index())
        {
            table[row] = new SlotQuestion(part.Slot, new SlotVote(part.Lead.Ballot, 0, null), options);
        }

        var calls = CallsFor(VoteKind.Propose, [], table);
        var due = Deadline.After(proposals.Min(proposal => proposal.Deadline.Remaining(services.Time)) / 4, services.Time);
        calls.Send(due);
        await calls.UntilAsync(due, () => proposals.SelectMany(proposal => TalliesOf(calls, proposal)).All(IsSettled));
        return proposals.FindAll(proposal => TalliesOf(calls, proposal).Any(tally => !tally.HasQuorum && tally.Has(refusal)));

        // One owner is enough to show a later ballot.
        bool IsSettled(SlotTally tally) => !tally.IsPending || (refusal == VoteVerdict.Outvoted && tally.Has(refusal));
    }
}
