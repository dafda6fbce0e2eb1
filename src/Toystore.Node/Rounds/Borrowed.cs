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
internal sealed class Borrowed(LeaderParts parts, ClusterSnapshot cluster, WorkQueues queues, Slot home, Claim claim)
    : Authority(parts, cluster, home, claim)
{
    private readonly Dictionary<Slot, Claim> _claims = claim == default ? [] : new() { [home] = claim };

    /// <inheritdoc/>
    public override bool IsVoted => _claims.Count > 0;

    /// <inheritdoc/>
    public override bool SpansSlots => true;

    /// <inheritdoc/>
    protected override bool IsAtomicWithoutVote => !Cluster.HasBallots;

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request)
    {
        if (!queues.BelongsToHub(request.Slot, request.Role))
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
        var admission = queues.BelongsToHub(Home, role) || Claim.Redirect is not null ? base.Admit(role) : Admission.Later;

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

        if (!queues.IsBorrowed(slot) || Parts.Leads.ReadyFor(Cluster, slot) is not { } lead)
        {
            return false;
        }

        _claims[slot] = lead;
        return true;
    }

    /// <inheritdoc/>
    public override async ValueTask EnterAsync(IEnumerable<Slot> slots)
    {
        var lacking = slots.Distinct().Where(slot => !TryEnter(slot) && !_claims.ContainsKey(slot)).ToList();
        if (lacking.Count > 0)
        {
            foreach (var (slot, loan) in await Parts.Leads.ClaimAsync(Cluster, lacking, asHub: true))
            {
                _claims[slot] = loan;
            }
        }
    }

    /// <inheritdoc/>
    public override void NoteUse(ReadOnlySpan<Key> keys)
    {
        foreach (var key in keys)
        {
            queues.NoteUse(Slot.Of(key));
        }
    }

    /// <inheritdoc/>
    /// <remarks>The hub runs nothing without a vote. It gives up a slot that lacks a quorum, and goes on serving the others.</remarks>
    public override bool TryAccept(StoredKey key)
    {
        if (key.Certainty == Certainty.Strict)
        {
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
    /// <remarks>A slot that was given up counts too, since a job may have read it before.</remarks>
    protected override void AddBallots(Proposal proposal, KeyDigest[]? digests)
    {
        foreach (var (slot, loan) in _claims)
        {
            if (loan.Lead is { } lead)
            {
                proposal.Add(lead, slot == Home ? digests : null);
            }
        }
    }

    private static bool IsUsable(Claim loan) => loan is { Lead: not null, Refusal: null };
}
