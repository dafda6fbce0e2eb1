using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of work at the <em>hub</em>, the node that runs jobs with keys in several slots. The hub <em>borrows</em> each slot that
/// the work uses: it takes the slot's ballot over from its leader, until it gives the slot back (docs/protocols/atomic.md, rules 7 and 8).
/// </summary>
/// <remarks>
/// The work starts with the slots that its jobs name. It takes others if they are free, and never waits for one. A batch that needs a busy
/// slot goes back into the queues instead (<see cref="JobRequest.TryRestart"/>).
/// </remarks>
internal sealed class Borrowed(AuthorityServices services, ClusterSnapshot cluster, RoundWork work, Claim claim)
    : ManyBallots(services, cluster, work, claim)
{
    private HashSet<Slot>? _foundSlots; // of keys that the jobs have asked for while running
    private HashSet<Slot>? _busySlots; // the found slots that other work is using

    /// <inheritdoc/>
    public override bool HasMetBusySlots => _busySlots is not null;

    private WorkQueues Queues => Work.Queues!;

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request)
    {
        if (!request.IsShared && !Queues.BelongsToHub(request.Slot, request.Role))
        {
            return request.Role == LeaderRole.Hub ? new Admission.Redirected(Redirect.ToOwners) : Admission.Later;
        }

        // The sender does not know that this node is the hub, so redirect it here in that role. It then knows that all writes are voted on,
        // and sends a receipt with them.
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

        if (_busySlots?.Contains(slot) == true)
        {
            request.NoteFoundSlots(_foundSlots!);
            return Admission.Later;
        }

        if (TryEnter(slot) || ClaimOf(slot) == default)
        {
            return Admission.Yes;
        }

        var failed = ClaimOf(slot);

        // Refuse instead of redirecting: the owners would only send the job back, and it would delay the fallbacks behind it.
        if (job.IsAtomic && failed.Refusal.Is(RefusalCode.Interrupted))
        {
            return new Admission.Refused(Refusals.Interrupted);
        }

        var needsNoHub =
            (job.OnlySlot == slot || job.Purpose != SlotPurpose.None) && (request.Role != LeaderRole.Borrower || !job.IsAtomic);
        if (failed.Redirect is { } leader)
        {
            return new Admission.Redirected(leader);
        }

        if (needsNoHub)
        {
            return new Admission.Redirected(Fallbacks.RedirectOfHub(request, job, failed.Refusal));
        }

        var isSlotUnchanged = Services.Cluster.IsSince(slot, Cluster.Topology.SinceOf(slot));
        return isSlotUnchanged ? new Admission.Refused(failed.Refusal!) : Admission.Later;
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
        _foundSlots ??= [];
        foreach (var slot in slots)
        {
            if (!_foundSlots.Add(slot) || TryEnter(slot) || ClaimOf(slot) != default)
            {
                continue;
            }

            if (TryTake(slot))
            {
                (lacking ??= []).Add(slot);
            }
            else
            {
                (_busySlots ??= []).Add(slot);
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
    public override void NoteFound(Slot slot) => (_foundSlots ??= []).Add(slot);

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

    private bool TryTake(Slot slot) => _busySlots?.Contains(slot) != true && Queues.TryTake(Work, slot);
}
