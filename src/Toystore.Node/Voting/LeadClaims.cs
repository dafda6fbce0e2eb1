using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Gets ballots for this node's <see cref="Leads"/>, by elections and loans, and recovers the slots under them (docs/protocols/atomic.md).
/// A slot gets its ballot when an atomic operation first needs it, or <see cref="BallotsAhead">ahead of that</see>.
/// </summary>
/// <remarks>
/// An owner wins a ballot in an <em>election</em>. The hub, which runs jobs across slots with different owners, gets a ballot as a
/// <em>loan</em> from an owner. Before either uses a new ballot, a <em>recovery</em> completes or voids the last proposal of the previous
/// ballot.
/// </remarks>
internal sealed partial class LeadClaims(
    CurrentCluster current,
    LeaderCalls leaders,
    Reach reach,
    VoteLog voteLog,
    LeaderEvents events,
    VoteRefusals voteRefusals,
    VotingMetrics metrics,
    ElectionServices electionServices,
    ProposerServices proposerServices,
    NodeLimits limits,
    TimeProvider time,
    Leads leads,
    ISlotQueues queues
)
{
    private const int ElectionsMax = 8; // so that a few which wait for a silent node do not hold up the rest
    private static readonly TimeSpan BetweenElections = TimeSpan.FromMilliseconds(25);

    private readonly ConcurrentDictionary<Slot, bool> _electing = new(); // true if the election is for the recovery of another slot
    private ClaimQueue? _elections;
    private ClaimQueue? _loans;

    /// <summary>The handler of <see cref="Won"/>.</summary>
    public delegate void WonHandler(ClusterSnapshot cluster, IEnumerable<Slot> slots, bool asHub);

    /// <summary>Raised for ballots that were needed, and that could have been claimed ahead.</summary>
    public event WonHandler? Won;

    /// <summary>The time for getting a ballot.</summary>
    public TimeSpan ClaimTimeout => limits.Timeout * 3 / 4;

    /// <summary>Returns a proposer for proposals under this node's leads.</summary>
    public Proposer NewProposer(ClusterSnapshot cluster) => new(proposerServices, cluster, leads, this);

    /// <summary>
    /// Asks the leaders of some slots whether they keep them. Returns a redirect for each that does, and takes no ballot.
    /// </summary>
    public async Task<Dictionary<Slot, Claim>> AskLeadersAsync(ClusterSnapshot cluster, IEnumerable<Slot> slots, Deadline deadline)
    {
        var election = ElectionFor(cluster, slots, cluster.Self, isForHub: false, deadline);
        await election.AskRivalsAsync();
        return election.Claims.ToDictionary();
    }

    /// <summary>
    /// Makes this node the leader of some slots, and recovers them: of its own, or of any if it acts <paramref name="asHub"/>. Tries for
    /// most of a timeout while the owners are busy or rivals interfere, unless the topology changes.
    /// </summary>
    public async Task<Dictionary<Slot, Claim>> ClaimAsync(ClusterSnapshot cluster, List<Slot> slots, bool asHub)
    {
        var claims = await ClaimUntilAsync(cluster, slots, asHub, Deadline.After(ClaimTimeout, time));
        NoteClaims(cluster, claims, asHub);
        return claims;
    }

    /// <summary>
    /// Returns the queue of attempts. The hub makes one at a time, since the recoveries of different slots may need the same other slots.
    /// </summary>
    public ClaimQueue QueueOf(bool asHub) =>
        asHub
            ? LazyInitializer.EnsureInitialized(ref _loans, () => new ClaimQueue(attemptsMax: 1, BorrowAsync, time))
            : LazyInitializer.EnsureInitialized(ref _elections, () => new ClaimQueue(ElectionsMax, TakeAsync, time));

    private async Task<Dictionary<Slot, Claim>> ClaimUntilAsync(ClusterSnapshot cluster, List<Slot> slots, bool asHub, Deadline deadline)
    {
        var claims = new Dictionary<Slot, Claim>();
        var queued = time.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var attempt = await QueueOf(asHub).AttemptAsync(cluster, slots, deadline.Remaining(time), mayShare: true);
            if (isFirst)
            {
                deadline = new Deadline(deadline.Timestamp + (attempt.Began - queued)); // the time begins with the first attempt
            }

            slots.ForEach(slot => claims[slot] = attempt.Claims[slot]);
            slots = slots.FindAll(slot => claims[slot].Refusal.Is(RefusalCode.NoLeader) && (asHub || cluster.Owns(slot)));
            if (slots.Count == 0 || deadline.Remaining(time) < 4 * BetweenElections || !ReferenceEquals(cluster, current.Now))
            {
                return claims;
            }

            await Task.Delay(BetweenElections, time);
        }
    }

    private async Task<Dictionary<Slot, Claim>> TakeAsync(ClusterSnapshot cluster, List<Slot> slots, Deadline deadline)
    {
        var claims = await ElectAsync(
            cluster,
            slots.ToDictionary(static slot => slot, static _ => default(SlotBallot)),
            isForRecovery: false,
            deadline
        );

        // A proposal for several slots needs all their ballots, so it is recovered apart from the others.
        var interrupted = slots.FindAll(slot => claims[slot].Lead is { SlotsToRecover.IsEmpty: false });
        interrupted.ForEach(slot => claims[slot] = Redirect.ToHub);
        await RecoverAsync(cluster, claims, deadline);
        if (interrupted.Count > 0)
        {
            var attempt = await SharedRecoveries.AttemptAsync(cluster, interrupted, deadline.Remaining(time), mayShare: true);
            interrupted.ForEach(slot => claims[slot] = attempt.Claims[slot]);
        }

        return claims;
    }

    // Gets ballots above the given ones. A slot that is in another election of this node has to try again: the two would outbid each other.
    private async Task<Dictionary<Slot, Claim>> ElectAsync(
        ClusterSnapshot cluster,
        Dictionary<Slot, SlotBallot> above,
        bool isForRecovery,
        Deadline deadline
    )
    {
        var claims = new Dictionary<Slot, Claim>();
        var electing = new List<Slot>();
        foreach (var (slot, ballot) in above)
        {
            voteLog.Observe(ballot.Number);
            claims[slot] = leads.Held(cluster, slot) is { } lead && lead.Ballot > ballot ? lead : Refusals.NoLeader;
            if (claims[slot].Lead is null && _electing.TryAdd(slot, isForRecovery))
            {
                electing.Add(slot);
            }
        }

        try
        {
            var election = ElectionFor(cluster, electing, cluster.Self, isForHub: isForRecovery, deadline);
            await election.RunAsync();
            foreach (var (slot, claim) in election.Claims)
            {
                claims[slot] = claim;
                leads.Replace(slot, claim.Lead);
            }

            return claims;
        }
        finally
        {
            electing.ForEach(slot => _electing.TryRemove(slot, out _));
        }
    }

    private Election ElectionFor(ClusterSnapshot cluster, IEnumerable<Slot> slots, NodeId leader, bool isForHub, Deadline deadline)
    {
        var election = new Election(electionServices, cluster, leader, isForHub, deadline);
        foreach (var slot in slots)
        {
            election.Add(slot, voteLog.LeaderOf(slot));
        }

        return election;
    }

    // Completes or voids the proposals that the new leads have found (atomic.md, rules 4 and 8). A claim whose lead is not recovered in the
    // end becomes a refusal.
    private async Task RecoverAsync(ClusterSnapshot cluster, Dictionary<Slot, Claim> claims, Deadline deadline)
    {
        var proposer = NewProposer(cluster);
        var outcomes = new Dictionary<SlotLead, Task<WriteAttempt>>();
        var unrecovered = claims
            .Values.Select(static claim => claim.Lead)
            .OfType<SlotLead>()
            .Where(static lead => !lead.IsRecovered)
            .ToList();
        var plans = new RecoveryPlans(slot => leads.Held(cluster, slot));
        foreach (var lead in unrecovered)
        {
            if (!outcomes.ContainsKey(lead) && plans.Of(lead) is { } plan)
            {
                var proposal = RecoveryOf(lead, plan, deadline);
                var outcome = new AwaitedOutcome();
                proposer.Add(proposal, outcome);
                var ended = outcome.Result.AsTask();
                proposal.Parts.ForEach(part => outcomes[part.Lead] = ended);
            }
        }

        proposer.Run();
        await Task.WhenAll(outcomes.Values.Distinct().Select(static async outcome => await outcome));
        foreach (var lead in unrecovered.Where(static lead => !lead.IsRecovered))
        {
            claims[lead.Slot] = outcomes.TryGetValue(lead, out var outcome)
                ? (await outcome).Outcome as WriteOutcome.NotDone ?? Refusals.NoLeader
                : Refusals.Interrupted;
        }
    }

    private Proposal RecoveryOf(SlotLead lead, SlotLead[] plan, Deadline deadline)
    {
        var proposal = new Proposal(RecoveryDeadline(deadline, plan.Sum(static each => each.Found!.Value.Bytes)))
        {
            Name = plan.Length == 0 ? 0 : lead.Found!.Value.Open!.Name,
            IsVoted = true,
            IsRecovery = true,
            Durability = plan.Length == 0 ? limits.Durability : WriteDurability.Fsync,
        };
        foreach (var each in plan.Length == 0 ? [lead] : plan)
        {
            proposal.Add(each);
        }

        if (plan.Length > 0)
        {
            metrics.CountRecovery();
            events.NoteRecovery(lead.Slot);
        }

        return proposal;
    }

    // A recovery gets a timeout of its own, longer for more records. A recovery that timed out would leave another open vote to recover, so
    // a large proposal or a slow network would block its slots for ever. Each step may take only half of that time, so the recovery gets a
    // second timeout if the election took more than half of one. After a quick election, the extra time would only prolong the wait for an
    // owner that has failed.
    private Deadline RecoveryDeadline(Deadline deadline, long bytes)
    {
        var wasElectionSlow = deadline.Remaining(time) < ClaimTimeout - (limits.Timeout / 2);
        var timeout = limits.TimeoutOf(4 * bytes) + (wasElectionSlow ? limits.Timeout : TimeSpan.Zero);
        return new(Math.Max(deadline.Timestamp, Deadline.After(timeout, time).Timestamp));
    }

    /// <summary>Takes new ballots for a proposal that has failed. Their recovery completes it, or shows that it is void (rule 6).</summary>
    public async Task<ProposalFate> SettleAsync(Proposal proposal)
    {
        Invariant.Require(proposal.Parts.TrueForAll(static part => part.Lead.HasEnded), "a failed proposal ends its ballots (rule 6)");
        var slots = proposal.Parts.ConvertAll(static part => part.Slot);
        while (true)
        {
            var cluster = current.Now;
            var claims = await ClaimUntilAsync(cluster, slots, asHub: queues.IsBorrowed(slots[0]), proposal.Deadline);
            var fates = proposal.Parts.ConvertAll(part => claims[part.Slot].Lead?.FateOf(proposal.Name, part.Lead.Ballot));
            if (fates.Contains(ProposalFate.Stored) || fates.Contains(ProposalFate.NeverChosen))
            {
                return fates.Contains(ProposalFate.Stored) ? ProposalFate.Stored : ProposalFate.NeverChosen;
            }

            if (ReferenceEquals(cluster, current.Now) || proposal.Deadline.HasPassed(time))
            {
                return ProposalFate.Unknown;
            }
        }
    }

    /// <summary>True if this node needs a slot to recover a proposal.</summary>
    public bool IsRecovering(ClusterSnapshot cluster, Slot slot) => _electing.GetValueOrDefault(slot) || HasToRecover(cluster, slot);

    // A hub that returns unused loans must not borrow ahead, or it would borrow and return the same slots endlessly.
    private void NoteClaims(ClusterSnapshot cluster, Dictionary<Slot, Claim> claims, bool asHub)
    {
        if (!asHub || cluster.HasOneOwnerSet)
        {
            Won?.Invoke(cluster, claims.Where(static each => each.Value.Lead is not null).Select(static each => each.Key), asHub);
        }
    }

    /// <summary>
    /// Notes the ballots that were won for a loan. Where the hub borrows nothing ahead, its lenders get their ballots ahead, which they can
    /// then lend without an election.
    /// </summary>
    public void NoteElectionForLoans(ClusterSnapshot cluster, Election election)
    {
        if (!cluster.HasOneOwnerSet)
        {
            var won = election.Claims.Where(static each => each.Claim.Lead is not null).Select(static each => each.Slot);
            Won?.Invoke(cluster, won, asHub: false);
        }
    }
}
