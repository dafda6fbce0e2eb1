using System.Runtime.InteropServices;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of work that has the ballots of several slots: its leader's own (<see cref="SharedBallots"/>), or those that the hub has
/// <see cref="Borrowed"/>. All its changes are voted on, as one proposal (docs/protocols/atomic.md, rule 8). A cluster's only member may
/// store them as one write instead (docs/protocols/rounds.md, "Shared batches").
/// </summary>
internal abstract class ManyBallots : Authority
{
    private readonly Dictionary<Slot, SlotUse> _slots;
    private readonly List<SlotLead> _entered;
    private int _checkedCount; // the number of entered slots that were asked whether they allow a saved read
    private bool _maySaveRead = true;

    protected ManyBallots(AuthorityServices services, ClusterSnapshot cluster, RoundWork work, Claim claim)
        : base(services, cluster, work.Slot, claim)
    {
        Work = work;
        IsAtomicWithoutVote = IsOnlyMember(cluster, work.Slot) && services.Store.IsAtomicAcrossSlots && work.HasIndependentJobs;
        _slots = new(work.Lines.Count);
        _entered = new(work.Lines.Count);
        if (claim != default)
        {
            Enter(work.Slot, claim);
        }
        else if (work.FailedClaims is { } failed)
        {
            foreach (var (slot, refused) in failed)
            {
                Enter(slot, refused);
            }
        }
    }

    /// <inheritdoc/>
    public override bool IsVoted => IsAtomicWithoutVote ? NeedsOwners : _slots.Count > 0;

    /// <inheritdoc/>
    public override bool SpansSlots => true;

    /// <inheritdoc/>
    protected sealed override bool IsAtomicWithoutVote { get; }

    /// <summary>The work.</summary>
    protected RoundWork Work { get; }

    /// <summary>The slots that the work has tried to enter, and cannot use.</summary>
    protected IEnumerable<Slot> Unusable => _slots.Where(static each => !each.Value.IsUsable).Select(static each => each.Key);

    /// <inheritdoc/>
    public override SlotLead? LeadOf(Slot slot) => ClaimOf(slot).Lead;

    /// <inheritdoc/>
    public override bool IsExclusiveIn(Slot slot) => LeadOf(slot) is not null;

    /// <inheritdoc/>
    public override bool TryEnter(Slot slot)
    {
        if (_slots.TryGetValue(slot, out var known))
        {
            return known.IsUsable;
        }

        if (TakeReady(slot) is not { } lead)
        {
            return false;
        }

        Enter(slot, lead);
        return true;
    }

    /// <inheritdoc/>
    /// <remarks>Nothing runs here without a ballot. The work gives up a slot that lacks a quorum, and goes on with the others.</remarks>
    public override bool TryAccept(StoredKey key)
    {
        ref var use = ref UseOf(Slot.Of(key.Key));
        if (key.Certainty == Certainty.Strict)
        {
            use.IsUsed = true;
            return true;
        }

        use.Claim = use.Claim with { Refusal = key.Transient ?? VoteRefusals.RefusalOf(VoteVerdict.Unreachable) };
        return false;
    }

    /// <summary>Returns the ballot under which the work may use one more slot without waiting; null if there is none.</summary>
    protected abstract SlotLead? TakeReady(Slot slot);

    /// <summary>Returns the result of the attempt to enter a slot; <c>default</c> if there is none.</summary>
    protected Claim ClaimOf(Slot slot) => _slots.GetValueOrDefault(slot).Claim;

    /// <summary>Notes that a reply may depend on a slot, if the work has entered it.</summary>
    protected void NoteUsed(Slot slot)
    {
        if (_slots.ContainsKey(slot))
        {
            UseOf(slot).IsUsed = true;
        }
    }

    /// <summary>Takes the result of the attempt to enter a slot.</summary>
    protected void Enter(Slot slot, Claim claim)
    {
        _slots[slot] = new SlotUse { Claim = claim };
        if (claim.Lead is { } lead)
        {
            _entered.Add(lead);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// A slot that the work has given up is left out, unless a job may have used it before. It would block the proposal's other slots
    /// (atomic.md, rule 8).
    /// </remarks>
    protected override void AddBallots(Proposal proposal)
    {
        proposal.Parts.EnsureCapacity(_entered.Count);
        foreach (var lead in _entered)
        {
            if (_slots[lead.Slot] is { IsUsable: false, IsUsed: false })
            {
                continue;
            }

            proposal.Add(lead);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Several slots save the read only if they have the same owners, and these are all up. A real read finds a slot without a quorum
    /// before anything is proposed, whereas a proposal would fail there, and block its other slots too (atomic.md, rule 8). And while an
    /// owner is silent, one differing digest would end all ballots.
    /// </remarks>
    protected override bool AllSlotsMaySaveRead()
    {
        for (; _checkedCount < _entered.Count; _checkedCount++)
        {
            var lead = _entered[_checkedCount];
            _maySaveRead &= MaySaveReadUnder(lead) && Leads.HaveSameOwners(Cluster, _entered[0].Slot, lead.Slot);
            if (_checkedCount == 1)
            {
                _maySaveRead &= Services.Leaders.AreOwnersUp(lead.Slot);
            }
        }

        return _maySaveRead;
    }

    private static bool IsOnlyMember(ClusterSnapshot cluster, Slot slot) =>
        cluster.Topology.Members.Length == 1 && !Followers.MayExist(cluster) && Leads.IsSoleOwner(cluster, slot);

    private ref SlotUse UseOf(Slot slot) => ref CollectionsMarshal.GetValueRefOrNullRef(_slots, slot);

    private struct SlotUse
    {
        public Claim Claim;
        public bool IsUsed; // true if a reply may depend on the slot

        public readonly bool IsUsable => Claim is { Lead: not null, Refusal: null };
    }
}
