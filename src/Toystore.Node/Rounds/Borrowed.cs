using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of the hub's work: the borrowed ballots of all slots that it has used (docs/protocols/atomic.md, rules 7 and 8). All its
/// changes are voted on, as one proposal.
/// </summary>
/// <remarks>
/// The work starts with the slots that its jobs name. It takes others if they are free, and never waits for one. A batch that needs a busy
/// slot goes back into the queues instead (<see cref="JobRequest.TryRestart"/>).
/// </remarks>
internal sealed class Borrowed(LeaderParts parts, ClusterSnapshot cluster, RoundWork work, Claim claim)
    : Authority(parts, cluster, work.Slot, claim)
{
    private readonly Dictionary<Slot, Claim> _claims = claim == default ? work.FailedLoans ?? [] : new() { [work.Slot] = claim };
    private readonly List<SlotLead> _entered = claim.Lead is { } lead ? [lead] : [];
    private readonly HashSet<Slot> _used = []; // the slots on which a reply may depend
    private HashSet<Slot>? _found; // the slots of the keys that jobs have missed
    private HashSet<Slot>? _busy; // those of them that other work has
    private int _checked; // the number of entered slots that were asked whether they allow a saved read
    private bool _maySaveRead = true;

    /// <inheritdoc/>
    public override bool HasMetBusySlots => _busy is not null;

    /// <inheritdoc/>
    public override bool IsVoted => _claims.Count > 0;

    /// <inheritdoc/>
    public override bool SpansSlots => true;

    /// <inheritdoc/>
    protected override bool IsAtomicWithoutVote => !Cluster.HasBallots;

    private WorkQueues Queues => work.Queues!;

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request)
    {
        if (!Queues.BelongsToHub(request.Slot, request.Role))
        {
            return request.Role == LeaderRole.Hub ? new Admission.Redirected(Redirect.ToOwners) : Admission.Later;
        }

        // A hub that is asked as an owner says that it is the hub. The sender then knows that all writes are voted on, and names receipts.
        return request is { Role: LeaderRole.Owner, Batch: { IsToFallback: false, IsWrite: true } }
            ? new Admission.Redirected(new Redirect(LeaderRole.Hub, Cluster.Self))
            : Admission.Yes;
    }

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request, Job job, Slot slot)
    {
        if (job.Purpose != SlotPurpose.None)
        {
            _used.Add(slot);
        }

        if (_busy?.Contains(slot) == true)
        {
            request.NoteFoundSlots(_found!);
            return Admission.Later;
        }

        if (TryEnter(slot) || !_claims.TryGetValue(slot, out var failed))
        {
            return Admission.Yes;
        }

        var needsNoHub =
            (job.OnlySlot == slot || job.Purpose != SlotPurpose.None) && (request.Role != LeaderRole.Borrower || !job.IsAtomic);
        return failed.Redirect is { } leader ? new Admission.Redirected(leader)
            : needsNoHub ? new Admission.Redirected(Redirect.ToOwners)
            : Parts.Coordination.Cluster.IsSince(slot, Cluster.Topology.SinceOf(slot)) ? new Admission.Refused(failed.Refusal!)
            : Admission.Later;
    }

    /// <inheritdoc/>
    public override Admission Admit(LeaderRole role)
    {
        var admission = Queues.BelongsToHub(Home, role) || Claim.Redirect is not null ? base.Admit(role) : Admission.Later;

        // The owners may be able to do without the hub.
        return role == LeaderRole.Hub && admission is Admission.Postponed or Admission.Refused
            ? new Admission.Redirected(Redirect.ToOwners)
            : admission;
    }

    /// <inheritdoc/>
    public override SlotLead? LeadOf(Slot slot) => _claims.GetValueOrDefault(slot).Lead;

    /// <inheritdoc/>
    public override bool TryEnter(Slot slot)
    {
        if (_claims.TryGetValue(slot, out var known))
        {
            return IsUsable(known);
        }

        if (!TryTake(slot) || Parts.Leads.ReadyAtHub(Cluster, slot) is not { } lead)
        {
            return false;
        }

        Enter(slot, lead);
        return true;
    }

    /// <inheritdoc/>
    public override async ValueTask<bool> EnterAsync(IEnumerable<Slot> slots)
    {
        List<Slot>? lacking = null;
        _found ??= [];
        foreach (var slot in slots)
        {
            if (!_found.Add(slot) || TryEnter(slot) || _claims.ContainsKey(slot))
            {
                continue;
            }

            if (TryTake(slot))
            {
                (lacking ??= []).Add(slot);
            }
            else
            {
                (_busy ??= []).Add(slot);
            }
        }

        if (lacking is null)
        {
            return false;
        }

        var loans = await Parts.Leads.ClaimAsync(Cluster, lacking, asHub: true);
        lacking.ForEach(slot => Enter(slot, loans[slot]));
        return lacking.TrueForAll(TryEnter);
    }

    /// <inheritdoc/>
    public override void NoteUse(ReadOnlySpan<Key> keys)
    {
        foreach (var key in keys)
        {
            Queues.NoteUse(Slot.Of(key));
        }
    }

    /// <inheritdoc/>
    /// <remarks>The hub runs nothing without a vote. It gives up a slot that lacks a quorum, and goes on serving the others.</remarks>
    public override bool TryAccept(StoredKey key)
    {
        if (key.Certainty == Certainty.Strict)
        {
            _used.Add(Slot.Of(key.Key));
            return true;
        }

        var slot = Slot.Of(key.Key);
        _claims[slot] = _claims[slot] with { Refusal = key.Transient ?? VotingParts.RefusalOf(VoteVerdict.Unreachable) };
        return false;
    }

    /// <inheritdoc/>
    public override void Release()
    {
        foreach (var (slot, loan) in _claims)
        {
            if (!IsUsable(loan))
            {
                Parts.Leads.Return(slot);
            }
        }
    }

    /// <inheritdoc/>
    /// <remarks>A slot that was given up counts only if a job may have used it before. It would block the others (rule 8).</remarks>
    protected override void AddBallots(Proposal proposal, KeyDigest[]? digests)
    {
        var bySlot = _entered.Count > 1 ? digests?.ToLookup(static digest => Slot.Of(digest.Key)) : null;
        foreach (var lead in _entered)
        {
            if (!IsUsable(_claims[lead.Slot]) && !_used.Contains(lead.Slot))
            {
                continue;
            }

            proposal.Add(lead, bySlot is null ? digests : [.. bySlot[lead.Slot]]);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// A read finds a slot without a quorum before anything is proposed. A proposal would fail there, and block its other slots too (rule
    /// 8). So several slots save the read only if they have the same owners, and these are all up.
    /// </remarks>
    protected override bool AllSlotsMaySaveRead()
    {
        for (; _checked < _entered.Count; _checked++)
        {
            var lead = _entered[_checked];
            _maySaveRead &= MaySaveReadUnder(lead) && (_checked == 0 || HaveSameLiveOwners(_entered[0].Slot, lead.Slot));
        }

        return _maySaveRead;
    }

    private static bool IsUsable(Claim loan) => loan is { Lead: not null, Refusal: null };

    private bool TryTake(Slot slot) => _busy?.Contains(slot) != true && Queues.TryTake(work, slot);

    private void Enter(Slot slot, Claim loan)
    {
        _claims[slot] = loan;
        if (loan.Lead is { } lead)
        {
            _entered.Add(lead);
        }
    }

    private bool HaveSameLiveOwners(Slot first, Slot other)
    {
        foreach (var owner in Cluster.Ring.Owners(other))
        {
            if (!Cluster.Ring.Owners(first).Contains(owner) || !Parts.Coordination.Leaders.CanReach(owner))
            {
                return false;
            }
        }

        return true;
    }
}
