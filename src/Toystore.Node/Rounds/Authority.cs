using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Storage;

namespace Toystore.Node.Rounds;

/// <summary>
/// Decides which slots a piece of work may use in its round, and whether the owners vote on its changes (docs/protocols/atomic.md). A
/// <em>ballot</em> is a leader's right to run a slot's jobs. Work has no ballot (<see cref="Unvoted"/>), the ballot of its slot
/// (<see cref="OwnBallot"/>), the ballots of a batch for several slots with one leader (<see cref="SharedBallots"/>), or the ballots that
/// the hub has borrowed from the slots' leaders (<see cref="Borrowed"/>).
/// </summary>
/// <remarks>
/// <para>
/// Redis jobs and conditional writes take the same three steps. <c>Admit</c> says whether a request runs here, <see cref="BeginRead"/>
/// holds and reads a key, and <c>Finish</c> says what has to happen before the client is answered. The virtual members default to work in
/// one slot.
/// </para>
/// <para>
/// To <em>hold</em> a key is to lock it at its owners against plain reads and writes. A <em>saved read</em> saves a round trip: the work
/// reads only this node's copy, and the owners check that copy when they vote on the proposal.
/// </para>
/// </remarks>
/// <param name="services">The node's services that it uses.</param>
/// <param name="cluster">The topology of the round.</param>
/// <param name="home">The slot for which the work was queued.</param>
/// <param name="claim">The result of the round's attempt to lead that slot.</param>
internal abstract class Authority(AuthorityServices services, ClusterSnapshot cluster, Slot home, Claim claim)
{
    private List<ProposalEntry>? _savedReads; // null unless keys are read from this node's copies alone
    private bool _mustVote; // true to have a vote even if there are no records
    private RoundHolds? _holds; // null until a key is held

    /// <summary>The parts of the leader.</summary>
    protected AuthorityServices Services => services;

    /// <summary>The topology of the round.</summary>
    public ClusterSnapshot Cluster => cluster;

    /// <summary>The slot for which the work was queued.</summary>
    public Slot Home => home;

    /// <summary>The value of <see cref="SlotSnapshots.Begun"/> before the round.</summary>
    public long SnapshotsBefore { get; } = services.Snapshots.Begun;

    /// <summary>The reason why the work's slot has no ballot; null if none was refused.</summary>
    public WriteOutcome.NotDone? Refusal => claim.Refusal;

    /// <summary>True if the replies so far are valid only once the owners have voted, or have confirmed the ballot.</summary>
    public bool NeedsOwners { get; private set; }

    /// <summary>True if the work reads its keys from this node's copies alone where it can (<see cref="SaveReadIfPossible"/>).</summary>
    public bool SavesReads => _savedReads is not null;

    /// <inheritdoc cref="WriteSet.ReadAloneAt"/>
    public long? ReadAloneAt { get; private set; } = services.Replica.WriteCounter;

    /// <summary>False if the work may read its keys without holding them (<see cref="RoundHolds.AreNeededBy"/>).</summary>
    public bool NeedsHolds { get; set; } = true;

    /// <summary>True if the work's changes are voted on.</summary>
    public virtual bool IsVoted => NeedsOwners;

    /// <summary>True if no later leader can miss the work's changes or see a part of them, so that a receipt can vouch for them.</summary>
    public bool CommitsAtomically => IsVoted || IsAtomicWithoutVote;

    /// <summary>True if the work may run atomic operations.</summary>
    public bool MayRunAtomic => CanVote || IsAtomicWithoutVote;

    /// <summary>True if the work may use keys of any slot.</summary>
    public virtual bool SpansSlots => false;

    /// <summary>True if a job needs a slot that other work has.</summary>
    public virtual bool HasMetBusySlots => false;

    /// <summary>The result of the round's attempt to lead <see cref="Home"/>.</summary>
    protected Claim Claim => claim;

    /// <summary>True if this node is the only owner of the work's slots, and stores its changes whole or not at all.</summary>
    protected virtual bool IsAtomicWithoutVote => false;

    /// <summary>True if the owners vote on the work's atomic operations.</summary>
    protected virtual bool CanVote => !IsAtomicWithoutVote;

    /// <summary>Returns the authority of work that is about to read its keys.</summary>
    public static Authority For(RoundWork work, AuthorityServices services, ClusterSnapshot cluster)
    {
        if (work is { IsShared: true, IsAtHub: false })
        {
            return new SharedBallots(services, cluster, work);
        }

        if (work.IsInRegion)
        {
            return new Unvoted(services, cluster, work.Slot, Refusals.TooFewVoters);
        }

        var isFallbackWithoutBallot = work is { IsFallback: true, Claim.Refusal: not null };
        if (work.IsAtHub && !isFallbackWithoutBallot)
        {
            // Jobs enter each slot when they first use it, so that their proposal has no other slots.
            return new Borrowed(services, cluster, work, work is RecordWork ? work.Claim : default);
        }

        return work.Claim.Lead is { } lead ? new OwnBallot(services, cluster, lead) : new Unvoted(services, cluster, work.Slot, work.Claim);
    }

    /// <summary>Decides whether a batch of jobs runs here.</summary>
    public virtual Admission Admit(JobRequest request) =>
        request.Role == LeaderRole.Hub ? new Admission.Redirected(Redirect.ToOwners)
        : !request.Batch.IsToFallback && claim.Redirect is { } leader ? new Admission.Redirected(leader)
        : Admission.Yes;

    /// <summary>Decides whether a job may go on to use a slot that the work <see cref="Covers"/>.</summary>
    public virtual Admission Admit(JobRequest request, Job job, Slot slot) => Admission.Yes;

    /// <summary>Decides whether a conditional write runs here. <paramref name="role"/>: the role in which this node is asked.</summary>
    public virtual Admission Admit(LeaderRole role) =>
        IsExclusiveIn(home) ? Admission.Yes
        : claim.Redirect is { } leader ? new Admission.Redirected(leader)
        : claim.Refusal is { } refusal ? new Admission.Refused(refusal)
        : Admission.Later;

    /// <summary>True unless a job needs a ballot that the work lacks.</summary>
    public bool MayRun(Job job) => MayRunAtomic || !job.NeedsBallot;

    /// <summary>Asks the slot's next round to get a ballot. Returns false if that would not help.</summary>
    public virtual bool TryAskForBallot() => false;

    /// <summary>Returns the ballot that the work has in one of its slots; null if it has none.</summary>
    public virtual SlotLead? LeadOf(Slot slot) => claim.Lead;

    /// <summary>True if the work has the ballot of one of its slots, or needs none.</summary>
    public virtual bool IsExclusiveIn(Slot slot) => IsAtomicWithoutVote || LeadOf(slot) is not null;

    /// <summary>True if a key is in a slot that the work has or can get.</summary>
    public bool Covers(Key key) => SpansSlots || Slot.Of(key) == home;

    /// <summary>Returns the slot of a key that the work <see cref="Covers"/>.</summary>
    public Slot SlotOf(Key key) => SpansSlots ? Slot.Of(key) : home;

    /// <summary>True if a job may use keys of any slot. Other jobs get copies of the keys in other slots.</summary>
    public bool LetsSpanSlots(Job job) => SpansSlots && job.MaySpanSlots;

    /// <summary>Makes a slot part of the work, if that needs no waiting. Returns true if its keys may be read.</summary>
    public virtual bool TryEnter(Slot slot) => slot == home;

    /// <summary>
    /// Tries to get the ballots that the work lacks for some slots. Returns true only if some were lacking, and all of them were won.
    /// </summary>
    public virtual ValueTask<bool> EnterAsync(IEnumerable<Slot> slots) => default;

    /// <summary>True if a backup may need the images of the keys that the work changes in a slot.</summary>
    public bool HasSnapshotIn(Slot slot) => SnapshotsBefore > 0 && services.Snapshots.Has(slot);

    /// <summary>Notes that a job for several slots uses a slot.</summary>
    public virtual void NoteUse(Slot slot) { }

    /// <summary>Notes that a job has turned out to use a slot that the work has entered.</summary>
    public virtual void NoteFound(Slot slot) { }

    /// <summary>Lets the reads use this node's copies alone, if the proposal can check them. Call it at most once.</summary>
    public void SaveReadIfPossible(int keys = 1)
    {
        if (CanVote && (SpansSlots || (claim.Lead is { } lead && MaySaveReadUnder(lead))))
        {
            _savedReads = new(keys);
        }
    }

    /// <summary>Makes the slot's next round read with a quorum, instead of saving the read.</summary>
    public void DistrustOwnCopies() => claim.Lead?.MustRead = true;

    /// <summary>Begins to hold and read a key of a slot that the work has entered (docs/protocols/holds.md, rule 1).</summary>
    public DigestRead BeginRead(DigestReads reads, Key key, Deadline deadline)
    {
        var slot = SlotOf(key);
        var hold = HoldIn(slot);
        var mustWait = !TryHoldHere(key, slot, hold);
        if (!mustWait && TrySaveRead(key, slot, hold) is { } saved)
        {
            return saved;
        }

        ReadAloneAt = null;
        _holds?.HasAskedOthers = true;
        var begun = mustWait ? default : reads.Begin(key, slot, deadline, mayReadDisk: SpansSlots || hold != default, hold);
        return begun with { Hold = hold, MustNotExpire = _holds?.ChecksExpiries == true };
    }

    /// <summary>Holds and reads a key as <see cref="BeginRead"/> does, if no other owner has to be asked; returns null otherwise.</summary>
    public DigestRead? TryReadAlone(Key key)
    {
        var slot = SlotOf(key);
        var hold = HoldIn(slot);
        var read = TryHoldHere(key, slot, hold) ? TrySaveRead(key, slot, hold) : null;
        if (read is null && hold != default)
        {
            _holds!.UncountKey(); // its next read counts it
        }

        return read;
    }

    /// <summary>Takes the result of a read. Returns false if the work must not use the key.</summary>
    public virtual bool TryAccept(StoredKey key) => true;

    /// <summary>
    /// Notes that an atomic operation has run, so that the owners have to vote on it or confirm the ballot (atomic.md, rule 5).
    /// </summary>
    public void NoteAtomic() => NeedsOwners |= CanVote;

    /// <summary>Notes that a head has to be repaired. That takes a vote, even where other changes need none.</summary>
    public void NoteHeadRepair() => NeedsOwners |= IsAtomicWithoutVote && SpansSlots;

    /// <summary>Forces a vote even on a proposal without records, if the work has the ballot of the slot (atomic.md, rule 9).</summary>
    public void RequireVoteIn(Slot slot)
    {
        if (LeadOf(slot) is not null)
        {
            _mustVote = true;
            NeedsOwners = true;
        }
    }

    /// <summary>Finishes work that has changed nothing. <paramref name="outcome"/>: its outcome if the owners need not be asked.</summary>
    public Ending Finish(WriteOutcome outcome, Deadline deadline) =>
        NeedsOwners && NewProposal(deadline) is { Parts.Count: > 0 } proposal ? Ending.Propose(proposal) : Ending.Decided(outcome);

    /// <summary>Finishes work that has records to store.</summary>
    public ValueTask<Ending> FinishAsync(WriteSet set) => IsVoted ? DraftAsync(set) : new(Ending.Store(set));

    /// <summary>Finishes the retry of a write that <see cref="IsVoted"/>, by proposing its stored record again.</summary>
    public Ending FinishRetry(Key key, Container record, WriteOptions options, Deadline deadline)
    {
        var proposal = NewProposal(deadline);
        proposal.Repeat(services.ProposalServices, key, record, options);
        return Ending.Propose(proposal);
    }

    /// <inheritdoc cref="RoundHolds.End"/>
    public void EndHolds() => _holds?.End(services.Replica, services.Releases, cluster);

    /// <summary>Ends the authority, once the work is done with its keys.</summary>
    public virtual void Release() { }

    /// <summary>Adds the work's ballots to a proposal.</summary>
    protected abstract void AddBallots(Proposal proposal);

    /// <summary>True unless a slot that the work has entered since it began rules out a saved read.</summary>
    protected virtual bool AllSlotsMaySaveRead() => true;

    /// <summary>
    /// True if a slot allows a saved read. Ask once for each round. A backup's image has to be right even if the proposal is refused, so it
    /// is never made from this node's copy alone.
    /// </summary>
    protected bool MaySaveReadUnder(SlotLead lead) => services.Leads.MaySaveRead(cluster, lead) && !HasSnapshotIn(lead.Slot);

    private HoldName HoldIn(Slot slot)
    {
        if (!NeedsHolds || !IsExclusiveIn(slot))
        {
            return default;
        }

        _holds ??= new RoundHolds(services.Replica.Holds.NewName());
        _holds.Add(slot);
        return new HoldName(_holds.Name, LeadOf(slot)?.Ballot ?? default);
    }

    // Returns false if the key's hold has to wait for a plain write.
    private bool TryHoldHere(Key key, Slot slot, HoldName hold) =>
        hold == default || !cluster.Owns(slot) || services.Replica.Holds.TryHold(new StoreKey(StoreArea.Data, slot, key), hold);

    private DigestRead? TrySaveRead(Key key, Slot slot, HoldName hold)
    {
        // With a saved read, a vote proves only that the voter and the leader hold the key. So two holders have to be enough.
        var mayReadAlone = hold == default || DigestReads.HoldersNeeded(cluster, slot) == 2;
        if (_savedReads is null || !AllSlotsMaySaveRead() || !mayReadAlone || PeekSettled(key, slot) is not { } own)
        {
            return null;
        }

        _savedReads.Add(new ProposalEntry(slot, key, own));
        NeedsOwners = true;
        _holds?.NoteSavedRead(own, services.Time);
        return new DigestRead(own) { MustNotExpire = _holds?.ChecksExpiries == true };
    }

    // Returns null if the record is not in memory, or if this node's disk is still writing a newer one. The round would then run in vain,
    // again and again, until the disk has caught up.
    private Container? PeekSettled(Key key, Slot slot)
    {
        var place = new StoreKey(StoreArea.Data, slot, key);
        return services.Replica.IsBeingWritten(place) ? null : services.Replica.PeekKnown(place);
    }

    private async ValueTask<Ending> DraftAsync(WriteSet set)
    {
        var proposal = NewProposal(set.Deadline);
        var draft = await proposal.DraftAsync(services.ProposalServices, cluster, set);
        return draft.Refusal == CopyRefusal.None ? Ending.Propose(proposal) : Ending.Decided(services.StoreRefusals.OutcomeOf(draft));
    }

    private Proposal NewProposal(Deadline deadline)
    {
        var proposal = new Proposal(deadline) { IsShared = this is SharedBallots, Reads = _savedReads };
        if (_mustVote)
        {
            proposal.IsVoted = true;
            proposal.Durability = services.Limits.Durability;
        }

        _holds?.AddTo(proposal);
        AddBallots(proposal);
        _savedReads = null; // if a large change takes several proposals, these reads are outdated after the first
        return proposal;
    }
}

/// <summary>The services that every <see cref="Authority"/> of a node uses.</summary>
internal sealed record AuthorityServices(
    CurrentCluster Cluster,
    IStore Store,
    Replica Replica,
    LeaderCalls Leaders,
    StoreRefusals StoreRefusals,
    Leads Leads,
    LeadClaims Claims,
    SlotSnapshots Snapshots,
    HoldReleases Releases,
    ProposalServices ProposalServices,
    NodeLimits Limits,
    TimeProvider Time
);
