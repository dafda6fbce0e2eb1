using System.Diagnostics;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Voting;

/// <summary>
/// Has proposals voted on, then stored, and only then answered (docs/protocols/atomic.md, rules 2 to 6). Each step of all proposals takes
/// one message to each owner. Each proposal succeeds or fails by itself. For one use.
/// </summary>
/// <remarks>
/// A proposal is <em>chosen</em> once a quorum of owners has voted for it in each of its slots. A vote is only a synced note: no copy of a
/// key changes before the records are chosen and stored.
/// </remarks>
/// <param name="services">The node's services that it uses.</param>
/// <param name="cluster">The topology of the proposals' ballots.</param>
/// <param name="leads">The ballots of this node.</param>
/// <param name="claims">Gets new ballots, to settle a proposal whose outcome is unknown.</param>
internal sealed partial class Proposer(ProposerServices services, ClusterSnapshot cluster, Leads leads, LeadClaims claims)
{
    private readonly List<Proposal> _open = new(1);
    private Dictionary<SlotLead, Proposal>? _shared; // the proposals that others of their slot may join
    private List<Proposal>? _chosen; // by the latest votes
    private bool _isDeposed;

    /// <summary>
    /// Adds a proposal, before <see cref="Run"/>. <paramref name="mayShare"/>: true if its slot may have others in the same round.
    /// </summary>
    public void Add(Proposal proposal, ICommitListener listener, bool mayShare = false)
    {
        proposal.Listener = listener;
        if (mayShare)
        {
            _shared ??= [];
            var lead = proposal.Parts[0].Lead;
            if (!_shared.TryAdd(lead, proposal))
            {
                _shared[lead].Absorb(proposal);
                return;
            }
        }

        _open.Add(proposal);
    }

    /// <summary>Begins to run all proposals.</summary>
    public void Run()
    {
        // Step 6 of an INCR (ARCHITECTURE.md): the owners vote on the records. Next: Proposer.StoreAsync.
        // TryBegin marks each proposal's ballots as busy. A proposal that cannot begin is told to start again, and leaves the list.
        Keep(_open, this, static (proposal, self) => self.TryBegin(proposal));
        if (_open.Count > 0)
        {
            _ = VoteAsync();
        }
    }

    // Calls `stays` on each proposal, which may advance or end it, and removes those for which it returns false. Needs no closure.
    private static void Keep<TState>(List<Proposal> proposals, TState state, Func<Proposal, TState, bool> stays)
    {
        var kept = 0;
        for (var index = 0; index < proposals.Count; index++)
        {
            if (stays(proposals[index], state))
            {
                proposals[kept++] = proposals[index];
            }
        }

        proposals.RemoveRange(kept, proposals.Count - kept);
    }

    private static void End(Proposal proposal, WriteAttempt attempt)
    {
        var listener = proposal.Listener;
        proposal.Listener = null!;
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
        // IsVoted means "is put to a vote", not "has its votes". Any other proposal has no records, and only checks its ballots. The rules
        // are those of docs/protocols/atomic.md.
        Invariant.Require(proposal.IsVoted || !proposal.HasRecords, "all changes of a round are voted on (rule 5)");
        Invariant.Require(!(proposal.IsRecovery && proposal.NeedsRoom), "a recovery needs no free space (rule 12)");
        var begun = 0;
        while (begun < proposal.Parts.Count)
        {
            var lead = proposal.Parts[begun].Lead;
            if (!IsCurrent(lead) || (proposal.IsVoted && !lead.TryPropose(proposal.IsRecovery)))
            {
                break;
            }

            begun++;
        }

        if (begun < proposal.Parts.Count)
        {
            proposal.Parts[..(proposal.IsVoted ? begun : 0)].ForEach(static part => part.Lead.Withdraw());
            End(proposal, WriteAttempt.StartAgain);
            return false;
        }

        foreach (ref var part in CollectionsMarshal.AsSpan(proposal.Parts))
        {
            part.Needed = OwnersNeeded.Votes(cluster, part.Slot);
        }

        return true;
    }

    private bool IsCurrent(SlotLead lead) => !lead.HasEnded && cluster.Topology.SinceOf(lead.Slot) == lead.Ballot.Since;

    // Returns an empty table with a row for each part of some proposals, and tells these where their rows begin.
    private static SlotQuestion[] TableFor(List<Proposal> proposals)
    {
        var rows = 0;
        foreach (var proposal in proposals)
        {
            proposal.FirstRow = rows;
            rows += proposal.Parts.Count;
        }

        return new SlotQuestion[rows];
    }

    private SlotCalls CallsFor(VoteKind kind, List<Proposal> proposals, SlotQuestion[] table)
    {
        var isSynced = proposals.Exists(static proposal => proposal.IsVoted && proposal.Durability == WriteDurability.Fsync);
        var message = new PeerRequest.Votes(kind, cluster.Self, table) { Durability = isSynced ? Durability.Fsync : Durability.Os };
        return new SlotCalls(services.SlotCallsServices, cluster, message);
    }

    // Gives each proposal half of its time for a step, and leaves the rest for the next one or for a recovery. Returns the last deadline.
    private Deadline BeginStep(List<Proposal> proposals)
    {
        var now = services.Time.GetTimestamp();
        var last = long.MinValue;
        foreach (var proposal in proposals)
        {
            proposal.Due = new Deadline(now + ((proposal.Deadline.Timestamp - now) / 2));
            proposal.IsHurried = false;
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
            if (services.StoreRefusals.HasMetFullDisks && _open.Exists(static proposal => proposal.NeedsRoom))
            {
                await RefuseWithoutRoomAsync();
            }

            if (AnyMustCheckBallots())
            {
                await RestartStaleAsync();
            }

            var calls = AskToVote();
            var due = BeginStep(_open);
            for (calls.Send(due); _open.Count > 0; )
            {
                var arrivals = calls.Arrivals;
                var areOver = calls.AreOver;
                var now = services.Time.GetTimestamp();
                if (ReleaseOwnVotes(calls))
                {
                    calls.Send(due);
                    continue;
                }

                // TryAdvance acts on the votes so far: it ends a proposal, starts its recovery, or adds it to _chosen. Only the proposals
                // that wait for more votes stay in _open.
                Keep(_open, new CallsSnapshot(this, calls, areOver, now), static (proposal, at) =>
                    !at.Self.TryAdvance(at.Calls, proposal, at.MayWait(proposal))
                );
                if (_chosen is { } chosen)
                {
                    _chosen = null;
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

    // Prepares the calls for votes. A recovery could choose a proposal on this node's vote alone, so in two cases this node votes only
    // after another owner has. If the keys were read from this node's copies alone, only another owner can check their digests: here they
    // would be compared with the copies that they came from. And if the ballot may be stale, this node's vote would make the outcome
    // unknown.
    private SlotCalls AskToVote()
    {
        var table = TableFor(_open);
        foreach (var proposal in _open)
        {
            proposal.Seal(new ArraySegment<SlotQuestion>(table, proposal.FirstRow, proposal.Parts.Count));
        }

        var calls = CallsFor(VoteKind.Propose, _open, table);
        foreach (var proposal in _open)
        {
            proposal.Prospect = proposal.HasRecords ? Prospect.MayBeChosen : Prospect.NotProposed;
            var mayBeStale = proposal is { HasRecords: true, IsRecovery: false } && MayHaveStaleBallot(proposal);
            var row = proposal.FirstRow;
            foreach (ref var part in CollectionsMarshal.AsSpan(proposal.Parts))
            {
                var isInDoubt =
                    !table[row].Digests.IsEmpty || (mayBeStale && cluster.Owns(part.Slot) && !Leads.IsSoleOwner(cluster, part.Slot));
                part.IsOwnVoteHeld = proposal.IsVoted && isInDoubt;
                if (part.IsOwnVoteHeld)
                {
                    calls.HoldOwn(row);
                }

                row++;
            }
        }

        return calls;
    }

    // True if a rival may have replaced a ballot that no quorum has confirmed lately. Such an idle ballot is still trusted if another
    // ballot of the proposal has been valid from the idle one's last confirmation until lately, since a rival would have taken the busy
    // slot first. That does not apply to a shared proposal, whose slots a rival may take one by one.
    //
    // For example, the ballot of the idle slot B was last confirmed at 10:05, and that of the busy slot A just now. If A's ballot was first
    // confirmed at 10:00, B's is trusted. If it was first confirmed at 10:06, a rival may have led both slots in between.
    private bool MayHaveStaleBallot(Proposal proposal)
    {
        var leadingSince = long.MaxValue;
        var idleSince = long.MaxValue;
        var now = services.Time.GetTimestamp();
        foreach (var part in proposal.Parts)
        {
            if (leads.IsConfirmedLately(part.Lead, now))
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

    // Returns true if another owner has just agreed in a slot where this node has waited for that.
    private bool ReleaseOwnVotes(SlotCalls calls)
    {
        var hasReleased = false;
        foreach (var proposal in _open)
        {
            var row = proposal.FirstRow;
            foreach (ref var part in CollectionsMarshal.AsSpan(proposal.Parts))
            {
                if (part.IsOwnVoteHeld && calls.Tally(row, part.Needed.Begin()) is { Agreed: > 0 } tally && !part.Lead.HasEnded)
                {
                    part.IsOwnVoteHeld = false;
                    hasReleased = true;
                    if (tally.IsPending)
                    {
                        calls.ReleaseOwn(row);
                    }
                }

                row++;
            }
        }

        return hasReleased;
    }

    private static SlotTally TallyOf(SlotCalls calls, Proposal proposal, int part) =>
        calls.Tally(proposal.FirstRow + part, proposal.Parts[part].Needed.Begin());

    private static IEnumerable<SlotTally> TalliesOf(SlotCalls calls, Proposal proposal) =>
        proposal.Parts.Select((_, part) => TallyOf(calls, proposal, part));

    private ProposalTally SumOf(SlotCalls calls, Proposal proposal, int? w = null)
    {
        var sum = new ProposalTally(proposal.IsVoted, proposal.HasRecords, proposal.IsRecovery);
        var row = proposal.FirstRow;
        foreach (ref var part in CollectionsMarshal.AsSpan(proposal.Parts))
        {
            var needed = w is null ? part.Needed : OwnersNeeded.Votes(cluster, part.Slot, w);
            sum.Add(calls.Tally(row++, needed.Begin()), part.IsOwnVoteHeld);
        }

        return sum;
    }

    // Takes the step that the votes call for. Returns false if the proposal has to wait for more of them.
    private bool TryAdvance(SlotCalls calls, Proposal proposal, bool mayWait)
    {
        var tally = SumOf(calls, proposal);
        var step = tally.AfterVoting(mayWait);
        if (step == ProposalStep.Wait && IsQuickerToRetry(proposal, tally) && !MayWaitAfterRefusal(calls, proposal))
        {
            step = tally.AfterVoting(mayWait: false);
        }
        else if (proposal.IsHurried && !mayWait)
        {
            // An owner's refusal had shortened the wait for the other votes (IsHurried), and that wait is over.
            NoteQuietOwners(calls, proposal);
        }

        switch (step)
        {
            case ProposalStep.Wait:
                return false;
            case ProposalStep.Chosen:
                (_chosen ??= new(1)).Add(proposal);
                return true;
            case ProposalStep.Stored:
                Finish(calls, proposal, new WriteOutcome.Done(default, tally.Copies, proposal.Durability));
                return true;
            case ProposalStep.Refused:
                Abandon(calls, proposal, tally);
                proposal.Prospect = proposal.HasRecords ? Prospect.NeverChosen : Prospect.NotProposed;
                End(proposal, tally.MayRunAgain ? WriteAttempt.StartAgain : RefusalOf(calls, proposal, tally.Reason));
                return true;
            case ProposalStep.Recover:
                Abandon(calls, proposal, tally);

                // If a recovery shows that the proposal is void, it also shows that the owners are within reach.
                var mayRunAgain = tally.MayRunAgain || tally.Reason is VoteVerdict.Unreachable or VoteVerdict.Unsure;
                _ = SettleAsync(proposal, mayRunAgain ? WriteAttempt.StartAgain : RefusalOf(calls, proposal, tally.Reason));
                return true;
            default:
                throw new UnreachableException();
        }
    }

    // Reports slow owners only if that is the refusal in every slot of the proposal. Otherwise returns the first other refusal.
    private WriteOutcome.NotDone RefusalOf(SlotCalls calls, Proposal proposal, VoteVerdict verdict) =>
        proposal
            .Parts.Select(
                (part, index) =>
                    services.VoteRefusals.RefusalOf(cluster, part.Slot, verdict, position =>
                        calls[proposal.FirstRow + index, position]?.Verdict
                    )
            )
            .FirstOrDefault(static each => !each.Is(RefusalCode.SlowOwners))
        ?? Refusals.SlowOwners;

    // Ends the ballots of a proposal whose vote has failed, or frees them for the next proposal.
    private void Abandon(SlotCalls calls, Proposal proposal, in ProposalTally tally)
    {
        if (tally.Reason == VoteVerdict.Full)
        {
            services.StoreRefusals.NoteFullDisks();
        }

        // A ballot that was already stale when it was lent says nothing about this node's others.
        if (
            !_isDeposed
            && proposal
                .Parts.Zip(TalliesOf(calls, proposal))
                .Any(static each => each is ({ Lead.WasConfirmed: true }, { HasQuorum: false, Reason: VoteVerdict.Outvoted }))
        )
        {
            _isDeposed = true;
            leads.EndIdleLeads();
        }

        if (!tally.EndsBallots && proposal is { IsVoted: true, Parts.Count: > 1 })
        {
            AnnounceFinished(proposal); // the votes in its other slots can never be chosen (atomic.md, rule 8)
        }

        foreach (var (part, row) in proposal.Parts.Zip(proposal.Rows))
        {
            part.Lead.MustRead = !row.Digests.IsEmpty;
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

    // Ends a proposal whose fate is unknown, by running a recovery that shows it (atomic.md, rule 6). `refusal`: the outcome if it was
    // never chosen.
    private async Unawaited SettleAsync(Proposal proposal, WriteAttempt refusal)
    {
        try
        {
            var usual = OwnersNeeded.Votes(cluster, proposal.Parts[0].Slot);
            var asked = OwnersNeeded.Votes(cluster, proposal.Parts[0].Slot, proposal.W);
            var fate = await claims.SettleAsync(proposal);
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

    // The state of some calls at one moment.
    private readonly record struct CallsSnapshot(Proposer Self, SlotCalls Calls, bool AreOver, long Now)
    {
        public bool MayWait(Proposal proposal) => !AreOver && Now < proposal.Due.Timestamp;
    }
}

/// <summary>The services that every <see cref="Proposer"/> of a node uses.</summary>
internal sealed record ProposerServices(
    IPeers Peers,
    LeaderCalls Leaders,
    Followers Followers,
    StoreRefusals StoreRefusals,
    WriteSpreader Spreader,
    VoteLog VoteLog,
    FinishedVotes FinishedVotes,
    VoteRefusals VoteRefusals,
    SlotCallsServices SlotCallsServices,
    TimeProvider Time
);
