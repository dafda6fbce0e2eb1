using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <content>This node as the hub, which borrows the ballots of any slots (docs/protocols/atomic.md, rules 7 and 8).</content>
internal sealed partial class LeadClaims
{
    private const int LoanRoundsMax = 3;
    private static readonly TimeSpan UnusedLoanMax = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<Slot, bool> _borrowing = new(); // the slots of the one attempt that is under way

    /// <summary>
    /// Gives a slot back if it would need a new loan, if its loan is unused, or if this node is leaving. A slot stays while its loan is
    /// under way, since a recovery may depend on it. Only for work that has the slot, needs no hub, and has not read its keys.
    /// </summary>
    public void ReturnIfStale(ClusterSnapshot cluster, Slot slot)
    {
        // Keep a slot with an interrupted transaction, since its owners would only redirect the recovery to the hub.
        var isInterrupted = leads.Held(cluster, slot) is { IsRecovered: false, SlotsToRecover.IsEmpty: false };
        var needsLoan = leads.ReadyFor(cluster, slot) is null && !isInterrupted;
        if (queues.IsBorrowed(slot) && (IsLeaving(cluster) || needsLoan || IsUnusedLoan(cluster, slot)) && !_borrowing.ContainsKey(slot))
        {
            leads.Return(slot);
        }
    }

    /// <summary>
    /// True if the hub should give a slot back. Where the slots have different owners, a hub that kept unused loans would end up with the
    /// work of all leaders.
    /// </summary>
    public bool IsUnusedLoan(ClusterSnapshot cluster, Slot slot) =>
        !cluster.HasOneOwnerSet
        && queues.IsUnusedByHub(slot, UnusedLoanMax)
        && leads.ReadyFor(cluster, slot) is not null
        && !_borrowing.ContainsKey(slot);

    /// <summary>True if this node is leaving the cluster.</summary>
    public static bool IsLeaving(ClusterSnapshot cluster) => Leadership.RankAsHub(cluster, cluster.Self).IsLeaving;

    private async Task<Dictionary<Slot, Claim>> BorrowAsync(ClusterSnapshot cluster, List<Slot> slots, Deadline deadline)
    {
        try
        {
            return await BorrowAndRecoverAsync(cluster, slots, deadline);
        }
        finally
        {
            _borrowing.Clear();
        }
    }

    private async Task<Dictionary<Slot, Claim>> BorrowAndRecoverAsync(ClusterSnapshot cluster, List<Slot> slots, Deadline deadline)
    {
        var claims = await GetLoansAsync(cluster, slots.ToDictionary(static slot => slot, static _ => default(SlotBallot)), deadline);
        var lacksMajority = false;
        for (var rounds = 0; rounds < LoanRoundsMax && NeededToRecover(cluster, slots) is { Count: > 0 } others; rounds++)
        {
            var loans = await GetLoansAsync(cluster, others, deadline);
            slots.ForEach(slot => claims[slot] = loans.GetValueOrDefault(slot, claims[slot]));
            lacksMajority = loans.Values.Any(static loan => loan.Refusal is { IsTransient: false });
            if (loans.Values.All(static loan => loan.Lead is null))
            {
                break;
            }
        }

        await RecoverAsync(cluster, claims, deadline);

        // A transaction's other slots may only be changing their leaders. That is worth another try, and no reason for a fallback.
        foreach (var slot in slots.Where(slot => !lacksMajority && claims[slot].Refusal.Is(RefusalCode.Interrupted)))
        {
            claims[slot] = Refusals.NoLeader;
        }

        return claims;
    }

    // Returns the slots without which some of these cannot be recovered, each with the ballot that its loan has to exceed.
    private Dictionary<Slot, SlotBallot> NeededToRecover(ClusterSnapshot cluster, List<Slot> slots)
    {
        var needed = new Dictionary<Slot, SlotBallot>();
        var names = new HashSet<(ulong Name, Entries<ProposedSlot> Slots)>();
        foreach (var lead in slots.Select(slot => leads.Held(cluster, slot)))
        {
            if (
                lead is { SlotsToRecover: { IsEmpty: false } all }
                && names.Add((lead.Found!.Value.Open!.Name, all))
                && lead.PlanRecovery(slot => leads.Held(cluster, slot)) is null
            )
            {
                foreach (var (slot, ballot) in all.Where(each => !(leads.Held(cluster, each.Slot)?.Ballot > each.Ballot)))
                {
                    needed[slot] = ballot > needed.GetValueOrDefault(slot) ? ballot : needed.GetValueOrDefault(slot);
                }
            }
        }

        return needed;
    }

    private async Task<Dictionary<Slot, Claim>> GetLoansAsync(
        ClusterSnapshot cluster,
        Dictionary<Slot, SlotBallot> ballotsToExceed,
        Deadline deadline
    )
    {
        foreach (var slot in ballotsToExceed.Keys)
        {
            _borrowing[slot] = true;
        }

        var claims = ballotsToExceed.Keys.ToDictionary(
            static slot => slot,
            slot => new Claim(null, null, voteRefusals.TooFew(cluster, slot))
        );
        await Task.WhenAll(ballotsToExceed.Keys.Where(slot => claims[slot] == default).ToList().Select(queues.BorrowAsync));
        foreach (var (slot, ballot) in ballotsToExceed.Where(each => claims[each.Key] == default))
        {
            claims[slot] = leads.Held(cluster, slot) is { } lead && lead.Ballot > ballot ? lead : default(Claim);
        }

        // A lender that refuses is passed over in all its slots.
        var stateOf = leaders.StateOf;
        while (ballotsToExceed.Keys.Where(slot => claims[slot] == default).ToList() is { Count: > 0 } open)
        {
            var lenders = open.GroupBy(slot =>
                    deadline.HasPassed(time) ? null : Leadership.Choose(cluster, slot, OperationKind.Atomic, stateOf).Node
                )
                .ToList();
            var answers = await Task.WhenAll(
                lenders.Select(each =>
                    AskToLendAsync(
                        cluster,
                        each.Key,
                        [.. each.Select(slot => new SlotQuestion(slot, new SlotVote(ballotsToExceed[slot], 0, null)))],
                        deadline
                    )
                )
            );
            foreach (var (lender, loans) in lenders.Zip(answers))
            {
                if (loans is null)
                {
                    stateOf = stateOf.With(lender.Key!.Value, CandidateState.Declining);
                }

                foreach (var (slot, loan) in lender.Zip(loans ?? []))
                {
                    claims[slot] = Accept(slot, loan);
                }
            }
        }

        return claims;
    }

    // A slot that is in no round may have been given up while its loan was under way.
    private Claim Accept(Slot slot, Claim loan)
    {
        if (!queues.IsBorrowed(slot))
        {
            return Refusals.NoLeader;
        }

        leads.Replace(slot, loan.Lead);
        if (loan.Lead is not null)
        {
            events.NoteLoan(slot);
        }

        return loan;
    }

    // Returns null if another lender is to be asked.
    private async Task<Claim[]?> AskToLendAsync(ClusterSnapshot cluster, NodeId? lender, SlotQuestion[] slots, Deadline deadline)
    {
        if (lender is not { } node)
        {
            // A lender that was busy until the deadline is not out of reach.
            var isLate = deadline.HasPassed(time);
            return Array.ConvertAll(slots, each =>
                (Claim)(
                    isLate && reach.ReachesMajority(cluster, each.Slot)
                        ? Refusals.NoLeader
                        : voteRefusals.RefusalOf(cluster, each.Slot, VoteVerdict.Unreachable)
                )
            );
        }

        if (node == cluster.Self)
        {
            Array.ForEach(slots, question => voteLog.Observe(question.Vote.Ballot.Number));
            var election = ElectionFor(cluster, slots.Select(static question => question.Slot), node, isForHub: true, deadline);
            await election.RunAsync();
            NoteElectionForLoans(cluster, election);
            return [.. election.Claims.Select(static each => AsLoan(each.Claim))];
        }

        var request = new PeerRequest.Votes(VoteKind.Lend, cluster.Self, slots);
        var reply = await leaders.CallAsync(new LeaderChoice { Node = node }, cluster.Epoch, request, deadline, givesUp: true);
        return reply is PeerReply.Votes(var loans, _, _) && loans.Length == slots.Length
            ? [.. slots.Zip(loans, (question, loan) => ClaimOf(cluster, question.Slot, node, loan))]
            : null;
    }

    // The hub that keeps this slot may lack the job's other slots, so it has to be asked to borrow them.
    private static Claim AsLoan(Claim claim) => claim.Redirect is { } hub ? hub with { Role = LeaderRole.Borrower } : claim;

    private Claim ClaimOf(ClusterSnapshot cluster, Slot slot, NodeId lender, SlotAnswer loan)
    {
        if (loan.Verdict == VoteVerdict.Yes && loan.Lent.Since != cluster.Topology.SinceOf(slot))
        {
            current.HeardOf(lender, cluster.Epoch with { Number = loan.Lent.Since });
            return Refusals.NoLeader;
        }

        return loan.Verdict switch
        {
            VoteVerdict.Yes => new SlotLead(slot, loan.Lent, loan.Proposals == 0 ? loan.Vote : null, loan.Proposals),
            VoteVerdict.Borrowed => new Redirect(LeaderRole.Borrower, loan.Leader, lender),
            var verdict => voteRefusals.RefusalOf(cluster, slot, verdict),
        };
    }
}
