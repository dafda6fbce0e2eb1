using System.Diagnostics;
using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Has proposals voted on, then stored, and only then answered (docs/protocols/atomic.md, rules 2 to 6). Each step of all proposals takes
/// one message to each owner. Each proposal succeeds or fails by itself. For one use.
/// </summary>
/// <param name="parts">The parts.</param>
/// <param name="cluster">The topology of the proposals' ballots.</param>
/// <param name="settle">Finds out what has become of a proposal that has failed after a vote may have been cast.</param>
/// <param name="deposed">Is called when a rival turns out to have taken one of this node's slots unasked.</param>
internal sealed partial class Proposer(
    VotingParts parts,
    ClusterSnapshot cluster,
    Func<Proposal, Task<ProposalFate>> settle,
    Action deposed
)
{
    private readonly List<Proposal> _open = [];
    private Dictionary<SlotLead, Proposal>? _shared; // the proposals that others of their slot may join
    private bool _isDeposed;

    /// <summary>
    /// Adds a proposal, before <see cref="Run"/>. <paramref name="mayShare"/>: true if its slot may have others in the same round.
    /// </summary>
    public void Add(Proposal proposal, ICommitListener listener, bool mayShare = false)
    {
        proposal.Listener = listener;
        if (mayShare && !(_shared ??= []).TryAdd(proposal.Parts[0].Lead, proposal))
        {
            _shared[proposal.Parts[0].Lead].Absorb(proposal);
            return;
        }

        _open.Add(proposal);
    }

    /// <summary>Begins to run all proposals.</summary>
    public void Run()
    {
        // Step 6 of an INCR (ARCHITECTURE.md): the owners vote on the records.
        _open.RemoveAll(proposal => !TryBegin(proposal));
        if (_open.Count > 0)
        {
            _ = VoteAsync();
        }
    }

    private static void End(Proposal proposal, WriteAttempt attempt)
    {
        (var listener, proposal.Listener) = (proposal.Listener, null!);
        listener.Committed(attempt);
    }

    private static void Fail(List<Proposal> proposals, Exception problem)
    {
        foreach (var proposal in proposals.Where(static proposal => proposal.Listener is not null))
        {
            proposal.Parts.ForEach(static part => part.Lead.End());
            proposal.Listener.Failed(problem);
        }
    }

    // Ends a proposal, and returns false, if one of its ballots has ended or has a proposal under way.
    private bool TryBegin(Proposal proposal)
    {
        Invariant.Require(proposal.IsVoted || !proposal.HasRecords, "all changes of a round are voted on (rule 5)");
        Invariant.Require(!(proposal.IsRecovery && proposal.NeedsRoom), "a recovery needs no free space (rule 12)");
        var begun = 0;
        while (
            begun < proposal.Parts.Count
            && proposal.Parts[begun].Lead is var lead
            && IsCurrent(lead)
            && (!proposal.IsVoted || lead.TryPropose(proposal.IsRecovery))
        )
        {
            begun++;
        }

        if (begun < proposal.Parts.Count)
        {
            proposal.Parts[..(proposal.IsVoted ? begun : 0)].ForEach(static part => part.Lead.Withdraw());
            End(proposal, WriteAttempt.StartAgain);
            return false;
        }

        foreach (var part in proposal.Parts)
        {
            part.Owners = cluster.Ring.AllOwners(part.Slot).Length;
            part.Quorum = OwnersNeeded.Votes(cluster, part.Slot).Begin();
        }

        ProposedSlot[] slots = proposal is { Parts.Count: > 1, HasRecords: true }
            ? [.. proposal.Parts.Select(static part => new ProposedSlot(part.Slot, part.Lead.Ballot))]
            : [];
        for (var index = 0; proposal.IsVoted && index < proposal.Parts.Count; index++)
        {
            proposal.Parts[index].Seal(proposal.Name, slots);
        }

        return true;
    }

    private bool IsCurrent(SlotLead lead) => !lead.HasEnded && cluster.Topology.SinceOf(lead.Slot) == lead.Ballot.Since;

    private SlotCalls CallsFor(VoteKind kind, List<Proposal> proposals)
    {
        var isSynced = proposals.Exists(static proposal => proposal.IsVoted && proposal.Durability == WriteDurability.Fsync);
        var message = new PeerRequest.Votes(kind, cluster.Self, []) { Durability = isSynced ? Durability.Fsync : Durability.Os };
        var calls = new SlotCalls(parts, cluster, message);
        calls.Expect(proposals.Sum(static proposal => proposal.Parts.Count * proposal.Parts[0].Owners));
        return calls;
    }

    // Gives each proposal half of its time for a step, and leaves the rest for the next one or for a recovery. Returns the last deadline.
    private Deadline BeginStep(List<Proposal> proposals)
    {
        var (now, last) = (parts.Time.GetTimestamp(), long.MinValue);
        foreach (var proposal in proposals)
        {
            proposal.Due = new Deadline(now + ((proposal.Deadline.Timestamp - now) / 2));
            last = Math.Max(last, proposal.Deadline.Timestamp);
        }

        return new Deadline(last);
    }

    private static ValueTask NextAsync(SlotCalls calls, int arrivals, List<Proposal> open) =>
        open.Count > 0 ? calls.NextAsync(arrivals, new Deadline(open.Min(static each => each.Due.Timestamp))) : default;

    private async Unawaited VoteAsync()
    {
        try
        {
            if (parts.Coordinator.HasMetFullDisks && _open.Exists(static proposal => proposal.NeedsRoom))
            {
                await RefuseWithoutRoomAsync();
            }

            var (calls, due) = (CallsFor(VoteKind.Propose, _open), BeginStep(_open));
            var held = Ask(calls);
            for (calls.Send(due); _open.Count > 0; )
            {
                var (arrivals, areOver, now) = (calls.Arrivals, calls.AreOver, parts.Time.GetTimestamp());
                if (held?.RemoveWhere(part => TryRelease(calls, part)) > 0)
                {
                    calls.Send(due);
                    continue;
                }

                List<Proposal>? chosen = null;
                _open.RemoveAll(proposal => TryAdvance(calls, proposal, held, !areOver && now < proposal.Due.Timestamp, ref chosen));
                if (chosen is not null)
                {
                    _ = StoreAsync(calls, chosen);
                }

                await NextAsync(calls, arrivals, _open);
            }
        }
        catch (Exception problem)
        {
            Fail(_open, problem);
        }
    }

    // A proposal that some owners vote for and full ones refuse would be recovered into their reserve (rule 12).
    private async Task RefuseWithoutRoomAsync()
    {
        var (growing, calls) = (_open.FindAll(static proposal => proposal.NeedsRoom), CallsFor(VoteKind.Propose, []));
        foreach (var part in growing.SelectMany(static proposal => proposal.Parts))
        {
            part.FirstCall = calls.AddForOwners(
                new SlotQuestion(part.Slot, new SlotVote(part.Lead.Ballot, 0, null), VoteOptions.NeedsRoom)
            );
        }

        var due = Deadline.After(growing.Min(proposal => proposal.Deadline.Remaining(parts.Time)) / 4, parts.Time);
        calls.Send(due);
        await calls.UntilAsync(due, () =>
            growing.TrueForAll(proposal => proposal.Parts.TrueForAll(part => !TallyOf(calls, part).IsPending))
        );
        foreach (
            var proposal in growing.Where(proposal =>
                proposal.Parts.Exists(part => TallyOf(calls, part) is { HasQuorum: false } tally && tally.Has(VoteVerdict.Full))
            )
        )
        {
            parts.Coordinator.NoteFullDisks();
            proposal.Parts.ForEach(static part => part.Lead.Withdraw());
            _open.Remove(proposal);
            End(proposal, VotingParts.RefusalOf(VoteVerdict.Full));
        }
    }

    // Returns the parts in which this node votes only after another owner has, since a recovery could choose a proposal on its vote alone.
    // Its own digests prove nothing, and its vote under a stale ballot would make the outcome unknown.
    private HashSet<ProposalPart>? Ask(SlotCalls calls)
    {
        HashSet<ProposalPart>? held = null;
        foreach (var proposal in _open)
        {
            var options =
                proposal.IsRecovery ? VoteOptions.IsRecovered | VoteOptions.UsesReserve
                : proposal.NeedsRoom ? VoteOptions.None
                : VoteOptions.UsesReserve;
            proposal.Prospect = proposal.HasRecords ? Prospect.MayBeChosen : Prospect.NotProposed;
            var mayBeStale = proposal is { HasRecords: true, IsRecovery: false } && MayHaveStaleBallot(proposal);
            foreach (var part in proposal.Parts)
            {
                var question = new SlotQuestion(part.Slot, part.Vote, options);
                var isInDoubt =
                    part.Digests.Length > 0 || (mayBeStale && cluster.Owns(part.Slot) && !Leads.IsSoleOwner(cluster, part.Slot));
                var isHeld = proposal.IsVoted && isInDoubt;
                var checking =
                    part.Digests.Length > 0
                        ? question with
                        {
                            Digests = part.Digests,
                            Holds = proposal.Holds,
                            HoldBy = proposal.HoldBy,
                        }
                        : question;
                var first = int.MaxValue;
                foreach (var owner in cluster.Ring.AllOwners(part.Slot))
                {
                    first = Math.Min(first, owner == cluster.Self ? calls.Add(owner, question, isHeld) : calls.Add(owner, checking));
                }

                part.FirstCall = first;
                if (isHeld)
                {
                    (held ??= new(proposal.Parts.Count)).Add(part);
                }
            }
        }

        return held;
    }

    // A busy ballot vouches for an idle one if it has stood all the while, since a rival would have taken the busy slot first.
    private bool MayHaveStaleBallot(Proposal proposal)
    {
        var (leadingSince, idleSince) = (long.MaxValue, long.MaxValue);
        foreach (var part in proposal.Parts)
        {
            if (parts.IsConfirmedLately(part.Lead))
            {
                leadingSince = Math.Min(leadingSince, part.Lead.FirstConfirmed);
            }
            else
            {
                idleSince = Math.Min(idleSince, part.Lead.LastConfirmed);
            }
        }

        return idleSince < (proposal.IsShared ? long.MaxValue : leadingSince);
    }

    private bool TryRelease(SlotCalls calls, ProposalPart part)
    {
        var tally = TallyOf(calls, part);
        var mayVote = tally.Agreed > 0 && !part.Lead.HasEnded;
        if (mayVote && tally.IsPending)
        {
            calls.Release(part.FirstCall + cluster.PositionOfSelf(part.Slot));
        }

        return mayVote;
    }

    private SlotTally TallyOf(SlotCalls calls, ProposalPart part, int? w = null)
    {
        var tally = new SlotTally(w is null ? part.Quorum : OwnersNeeded.Votes(cluster, part.Slot, w).Begin());
        for (var owner = 0; owner < part.Owners; owner++)
        {
            tally.Add(owner, calls[part.FirstCall + owner]?.Verdict);
        }

        return tally;
    }

    private ProposalTally TallyOf(SlotCalls calls, Proposal proposal, HashSet<ProposalPart>? held = null, int? w = null)
    {
        var tally = new ProposalTally(proposal.IsVoted, proposal.HasRecords, proposal.IsRecovery);
        foreach (var part in proposal.Parts)
        {
            tally.Add(TallyOf(calls, part, w), isOwnVoteHeld: held?.Contains(part) == true);
        }

        return tally;
    }

    // Takes the step that the votes call for. Returns false if the proposal has to wait for more of them.
    private bool TryAdvance(SlotCalls calls, Proposal proposal, HashSet<ProposalPart>? held, bool mayWait, ref List<Proposal>? chosen)
    {
        var tally = TallyOf(calls, proposal, held);
        var step = tally.AfterVoting(mayWait);
        if (step == ProposalStep.Wait && IsQuickerToRetry(proposal, tally) && !MayWaitAfterRefusal(calls, proposal))
        {
            step = tally.AfterVoting(mayWait: false);
        }
        else if (proposal.IsHurried && !mayWait)
        {
            NoteQuietOwners(calls, proposal);
        }

        switch (step)
        {
            case ProposalStep.Wait:
                return false;
            case ProposalStep.Chosen:
                (chosen ??= []).Add(proposal);
                return true;
            case ProposalStep.Stored:
                Finish(calls, proposal, new WriteOutcome.Done(default, tally.Copies, proposal.Durability));
                return true;
            case ProposalStep.Refused:
                Abandon(calls, proposal, tally, held);
                proposal.Prospect = proposal.HasRecords ? Prospect.NeverChosen : Prospect.NotProposed;
                End(proposal, tally.MayRunAgain ? WriteAttempt.StartAgain : RefusalOf(calls, proposal, tally.Reason));
                return true;
            case ProposalStep.Recover:
                Abandon(calls, proposal, tally, held);

                // If a recovery shows that the proposal is void, it also shows that the owners are within reach.
                var mayRunAgain = tally.MayRunAgain || tally.Reason is VoteVerdict.Unreachable or VoteVerdict.Unsure;
                _ = SettleAsync(proposal, mayRunAgain ? WriteAttempt.StartAgain : RefusalOf(calls, proposal, tally.Reason));
                return true;
            default:
                throw new UnreachableException();
        }
    }

    // The owners may only be slow if that is so in each of the proposal's slots.
    private WriteOutcome.NotDone RefusalOf(SlotCalls calls, Proposal proposal, VoteVerdict verdict) =>
        proposal
            .Parts.Select(part => parts.RefusalOf(cluster, part.Slot, verdict, position => calls[part.FirstCall + position]?.Verdict))
            .FirstOrDefault(static each => each != Refusals.SlowOwners)
        ?? Refusals.SlowOwners;

    // Ends the ballots of a proposal whose vote has failed, or frees them for the next proposal.
    private void Abandon(SlotCalls calls, Proposal proposal, in ProposalTally tally, HashSet<ProposalPart>? held)
    {
        if (tally.Reason == VoteVerdict.Full)
        {
            parts.Coordinator.NoteFullDisks();
        }

        // A ballot that was already stale when it was lent says nothing about this node's others.
        if (
            !_isDeposed
            && proposal.Parts.Exists(part =>
                part.Lead.WasConfirmed && TallyOf(calls, part) is { HasQuorum: false, Reason: VoteVerdict.Outvoted }
            )
        )
        {
            _isDeposed = true;
            deposed();
        }

        if (!tally.EndsBallots && proposal is { IsVoted: true, Parts.Count: > 1 })
        {
            Announce(proposal); // the votes in its other slots can never be chosen (rule 8)
        }

        foreach (var part in proposal.Parts)
        {
            held?.Remove(part);
            part.Lead.MustRead = part.Digests.Length > 0;
            if (tally.EndsBallots)
            {
                part.Lead.End();
            }
            else if (proposal.IsVoted)
            {
                part.Lead.Withdraw();
            }
        }
    }

    // Rule 6: only a recovery can tell what has become of the proposal. `refusal`: the outcome if it was never chosen.
    private async Unawaited SettleAsync(Proposal proposal, WriteAttempt refusal)
    {
        try
        {
            var (usual, asked) = (
                OwnersNeeded.Votes(cluster, proposal.Parts[0].Slot),
                OwnersNeeded.Votes(cluster, proposal.Parts[0].Slot, proposal.W)
            );
            var fate = await settle(proposal);
            proposal.Prospect = fate == ProposalFate.NeverChosen ? Prospect.NeverChosen : Prospect.MayBeChosen;
            End(
                proposal,
                fate == ProposalFate.NeverChosen ? refusal
                    : fate == ProposalFate.Stored && asked == usual ? new WriteOutcome.Done(default, usual.Most, proposal.Durability)
                    : new WriteOutcome.Unknown(asked.Most, 0, "The leader lost its quorum before the key's owners confirmed the write.")
            );
        }
        catch (Exception problem)
        {
            Fail([proposal], problem);
        }
    }
}
