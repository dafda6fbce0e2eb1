using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of the hub's work: the borrowed ballots of all slots that it has used (docs/protocols/atomic.md, rules 7 and 8).
/// </summary>
/// <remarks>
/// The work starts with the slots that its jobs name. It takes others if they are free, and never waits for one. A batch that needs a busy
/// slot goes back into the queues instead (<see cref="JobRequest.TryRestart"/>).
/// </remarks>
internal sealed class Borrowed(AuthorityServices services, ClusterSnapshot cluster, RoundWork work, Claim claim)
    : ManyBallots(services, cluster, work, claim)
{
    private HashSet<Slot>? _found; // the slots of the keys that jobs have missed
    private HashSet<Slot>? _busy; // those of them that other work has

    /// <inheritdoc/>
    public override bool HasMetBusySlots => _busy is not null;

    private WorkQueues Queues => Work.Queues!;

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request)
    {
        if (!request.IsShared && !Queues.BelongsToHub(request.Slot, request.Role))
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
            NoteUsed(slot);
        }

        if (request.IsShared && slot == job.OnlySlot && !Queues.BelongsToHub(slot, request.Role))
        {
            return new Admission.Redirected(Redirect.ToOwners);
        }

        if (_busy?.Contains(slot) == true)
        {
            request.NoteFoundSlots(_found!);
            return Admission.Later;
        }

        if (TryEnter(slot) || ClaimOf(slot) == default)
        {
            return Admission.Yes;
        }

        var failed = ClaimOf(slot);

        // The owners would only send the job back, while it holds up the fallbacks behind it.
        if (job.IsAtomic && failed.Refusal == Refusals.Interrupted)
        {
            return new Admission.Refused(Refusals.Interrupted);
        }

        var needsNoHub =
            (job.OnlySlot == slot || job.Purpose != SlotPurpose.None) && (request.Role != LeaderRole.Borrower || !job.IsAtomic);
        return failed.Redirect is { } leader ? new Admission.Redirected(leader)
            : needsNoHub ? new Admission.Redirected(Fallbacks.RedirectOfHub(request, job, failed.Refusal))
            : Services.Cluster.IsSince(slot, Cluster.Topology.SinceOf(slot)) ? new Admission.Refused(failed.Refusal!)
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
    public override async ValueTask<bool> EnterAsync(IEnumerable<Slot> slots)
    {
        List<Slot>? lacking = null;
        _found ??= [];
        foreach (var slot in slots)
        {
            if (!_found.Add(slot) || TryEnter(slot) || ClaimOf(slot) != default)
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

        var loans = await Services.Claims.ClaimAsync(Cluster, lacking, asHub: true);
        lacking.ForEach(slot => Enter(slot, loans[slot]));
        return lacking.TrueForAll(TryEnter);
    }

    /// <inheritdoc/>
    public override void NoteUse(Slot slot) => Queues.NoteUse(slot);

    /// <inheritdoc/>
    public override void NoteFound(Slot slot) => (_found ??= []).Add(slot);

    /// <inheritdoc/>
    public override void Release()
    {
        foreach (var slot in Unusable)
        {
            Services.Leads.Return(slot);
        }
    }

    /// <inheritdoc/>
    protected override SlotLead? TakeReady(Slot slot) => TryTake(slot) ? Services.Leads.ReadyAtHub(Cluster, slot) : null;

    private bool TryTake(Slot slot) => _busy?.Contains(slot) != true && Queues.TryTake(Work, slot);
}
