using System.Collections.Concurrent;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Voting;

/// <summary>
/// The ballots that this node holds, and the ways to get one (docs/protocols/atomic.md). A slot gets its ballot when an atomic operation
/// first needs it, or ahead of that. Only the work whose turn it is in a slot's queue may run operations under the slot's lead.
/// </summary>
internal sealed partial class Leads(VotingParts parts, ISlotQueues queues)
{
    private const int ElectionsMax = 8; // so that a few which wait for a silent node do not hold up the rest
    private static readonly TimeSpan BetweenElections = TimeSpan.FromMilliseconds(25);

    private readonly ConcurrentDictionary<Slot, bool> _wanted = new();
    private readonly ConcurrentDictionary<Slot, bool> _electing = new(); // true if the election is for the recovery of another slot
    private SlotLead?[]? _leads; // by slot
    private ClaimQueue? _elections;
    private ClaimQueue? _loans;

    private TimeSpan ClaimTimeout => parts.Coordination.Limits.Timeout * 3 / 4;

    private SlotLead?[] All => _leads ?? Interlocked.CompareExchange(ref _leads, new SlotLead?[Slot.Count], null) ?? _leads;

    /// <summary>Returns the lead under which a slot's operations may run now; null if there is none.</summary>
    public SlotLead? ReadyFor(ClusterSnapshot cluster, Slot slot) => Held(cluster, slot) is { IsRecovered: true } lead ? lead : null;

    /// <summary>
    /// True if this node is the only owner of a slot, and has never given anybody a ballot there. It then needs none itself.
    /// </summary>
    public bool IsAlone(ClusterSnapshot cluster, Slot slot) =>
        IsSoleOwner(cluster, slot) && parts.Voter.IsLoaded && parts.Log.IsUnused(slot);

    /// <summary>True if this node is the only owner of a slot. Its store then writes a round whole or not at all, without a vote.</summary>
    public static bool IsSoleOwner(ClusterSnapshot cluster, Slot slot) =>
        cluster.View == OwnerView.Voters && cluster.Ring.AllOwners(slot) is [var only] && only == cluster.Self;

    /// <summary>
    /// True if a round may run on this node's copies alone, and put their digests into its proposal: with one other owner they are a read
    /// quorum. Ask once for each round.
    /// </summary>
    public bool MaySaveRead(ClusterSnapshot cluster, SlotLead lead)
    {
        var mustRead = lead.MustRead;
        lead.MustRead = false;
        return !mustRead
            && cluster.Ring.QuorumsOf(lead.Slot).Strict.Reads == 2
            && cluster.Ring.IsSettled(lead.Slot)
            && cluster.Owns(lead.Slot)
            && !parts.Coordination.Check.IsUnverified
            && !parts.Known.Missing.All.Contains(lead.Slot);
    }

    /// <inheritdoc cref="VotingParts.TooFew"/>
    public WriteOutcome.NotDone? TooFew(ClusterSnapshot cluster, Slot slot) => parts.TooFew(cluster, slot);

    /// <summary>Notes that a job of a slot has turned out to need a ballot.</summary>
    public void NoteWanted(Slot slot) => _wanted[slot] = true;

    /// <summary>Returns true, once, after <see cref="NoteWanted"/>.</summary>
    public bool TakeWanted(Slot slot) => _wanted.ContainsKey(slot) && _wanted.TryRemove(slot, out _);

    /// <summary>Returns a proposer for proposals under this node's leads.</summary>
    public Proposer NewProposer(ClusterSnapshot cluster) => new(parts, cluster, this);

    /// <summary>True if another node may lead a slot, so that operations that merge have to ask it before they run here.</summary>
    public bool MayBeLedElsewhere(ClusterSnapshot cluster, Slot slot)
    {
        var leader = parts.Log.LeaderOf(slot);
        return leader != default && leader != cluster.Self && parts.Coordination.Leaders.CanReach(leader);
    }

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
        var claims = await ClaimUntilAsync(cluster, slots, asHub, Deadline.After(ClaimTimeout, parts.Time));
        NoteClaims(cluster, claims, asHub);
        return claims;
    }

    // The hub makes one attempt at a time, since the recoveries of different slots may need the same other slots.
    private ClaimQueue QueueOf(bool asHub) =>
        asHub
            ? LazyInitializer.EnsureInitialized(ref _loans, () => new ClaimQueue(attemptsMax: 1, BorrowAsync, parts.Time))
            : LazyInitializer.EnsureInitialized(ref _elections, () => new ClaimQueue(ElectionsMax, TakeAsync, parts.Time));

    private async Task<Dictionary<Slot, Claim>> ClaimUntilAsync(ClusterSnapshot cluster, List<Slot> slots, bool asHub, Deadline deadline)
    {
        var claims = new Dictionary<Slot, Claim>();
        var queued = parts.Time.GetTimestamp();
        for (var isFirst = true; ; isFirst = false)
        {
            var attempt = await QueueOf(asHub).AttemptAsync(cluster, slots, deadline.Remaining(parts.Time), mayShare: true);
            if (isFirst)
            {
                deadline = new Deadline(deadline.Timestamp + (attempt.Began - queued)); // the time begins with the first attempt
            }

            slots.ForEach(slot => claims[slot] = attempt.Claims[slot]);
            slots = slots.FindAll(slot => claims[slot].Refusal == Refusals.NoLeader && (asHub || cluster.Owns(slot)));
            if (
                slots.Count == 0
                || deadline.Remaining(parts.Time) < 4 * BetweenElections
                || !ReferenceEquals(cluster, parts.Coordination.Cluster.Now)
            )
            {
                return claims;
            }

            await Task.Delay(BetweenElections, parts.Time);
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
            var attempt = await SharedRecoveries.AttemptAsync(cluster, interrupted, deadline.Remaining(parts.Time), mayShare: true);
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
            parts.Log.Observe(ballot.Number);
            claims[slot] = Held(cluster, slot) is { } lead && lead.Ballot > ballot ? lead : Refusals.NoLeader;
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
                Replace(slot, claim.Lead);
            }

            return claims;
        }
        finally
        {
            electing.ForEach(slot => _electing.TryRemove(slot, out _));
        }
    }

    private void Replace(Slot slot, SlotLead? lead)
    {
        if (Interlocked.Exchange(ref All[slot.Index], lead) is { } last)
        {
            last.End();
            Invariant.Require(last.Ballot != lead?.Ballot, "a ballot is handed over only once (rule 7)");
            lead?.MustRead = last.MustRead;
        }
    }

    /// <summary>
    /// Ends the idle ballots after a rival has taken one slot unasked, since it may have taken them all. New ballots come in batches, but
    /// stale ones would fail one by one. A slot in use keeps its ballot, since its work may be between two write sets.
    /// </summary>
    public void EndIdleLeads()
    {
        foreach (var lead in All)
        {
            if (
                lead is { HasEnded: false, IsRecovered: true, IsIdle: true }
                && !parts.IsConfirmedLately(lead)
                && !queues.IsInUse(lead.Slot)
            )
            {
                lead.End();
            }
        }
    }

    private SlotLead? Held(ClusterSnapshot cluster, Slot slot) =>
        _leads?[slot.Index] is { HasEnded: false } lead
        && lead.Ballot.Since == cluster.Topology.SinceOf(slot)
        && (!cluster.Owns(slot) || parts.Log.Admits(slot, lead.Ballot))
            ? lead
            : null;

    private Election ElectionFor(ClusterSnapshot cluster, IEnumerable<Slot> slots, NodeId leader, bool isForHub, Deadline deadline)
    {
        var election = new Election(parts, cluster, leader, isForHub, deadline);
        foreach (var slot in slots)
        {
            election.Add(slot, parts.Log.LeaderOf(slot));
        }

        return election;
    }

    // Rules 4 and 8. A claim whose lead is not recovered in the end becomes a refusal.
    private async Task RecoverAsync(ClusterSnapshot cluster, Dictionary<Slot, Claim> claims, Deadline deadline)
    {
        var proposer = NewProposer(cluster);
        var outcomes = new Dictionary<SlotLead, Task<WriteAttempt>>();
        var unrecovered = claims
            .Values.Select(static claim => claim.Lead)
            .OfType<SlotLead>()
            .Where(static lead => !lead.IsRecovered)
            .ToList();
        var plans = new RecoveryPlans(slot => Held(cluster, slot));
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
        var proposal = new Proposal(Later(deadline, plan.Sum(static each => each.Found!.Value.Bytes)))
        {
            Name = plan.Length == 0 ? 0 : lead.Found!.Value.Open!.Name,
            IsVoted = true,
            IsRecovery = true,
            Durability = plan.Length == 0 ? parts.Coordination.Limits.Durability : WriteDurability.Fsync,
        };
        foreach (var each in plan.Length == 0 ? [lead] : plan)
        {
            proposal.Add(each);
        }

        if (plan.Length > 0)
        {
            parts.Metrics.CountRecovery();
            parts.Events.NoteRecovery(lead.Slot);
        }

        return proposal;
    }

    // A recovery gets a timeout of its own, longer for more records. One that timed out would leave another open vote to recover, so a
    // large proposal or a slow network would block its slots for ever. A step may take half of that time, so after an election that has
    // taken so long, it gets a second timeout. Otherwise that would only prolong the wait for an owner that has failed.
    private Deadline Later(Deadline deadline, long bytes)
    {
        var limits = parts.Coordination.Limits;
        var wasElectionSlow = deadline.Remaining(parts.Time) < ClaimTimeout - (limits.Timeout / 2);
        var timeout = limits.TimeoutOf(4 * bytes) + (wasElectionSlow ? limits.Timeout : TimeSpan.Zero);
        return new(Math.Max(deadline.Timestamp, Deadline.After(timeout, parts.Time).Timestamp));
    }

    /// <summary>Takes new ballots for a proposal that has failed. Their recovery completes it, or shows that it is void (rule 6).</summary>
    public async Task<ProposalFate> SettleAsync(Proposal proposal)
    {
        Invariant.Require(proposal.Parts.TrueForAll(static part => part.Lead.HasEnded), "a failed proposal ends its ballots (rule 6)");
        var slots = proposal.Parts.ConvertAll(static part => part.Slot);
        while (true)
        {
            var cluster = parts.Coordination.Cluster.Now;
            var claims = await ClaimUntilAsync(cluster, slots, asHub: queues.IsBorrowed(slots[0]), proposal.Deadline);
            var fates = proposal.Parts.ConvertAll(part => claims[part.Slot].Lead?.FateOf(proposal.Name, part.Lead.Ballot));
            if (fates.Contains(ProposalFate.Stored) || fates.Contains(ProposalFate.NeverChosen))
            {
                return fates.Contains(ProposalFate.Stored) ? ProposalFate.Stored : ProposalFate.NeverChosen;
            }

            if (ReferenceEquals(cluster, parts.Coordination.Cluster.Now) || proposal.Deadline.HasPassed(parts.Time))
            {
                return ProposalFate.Unknown;
            }
        }
    }
}
