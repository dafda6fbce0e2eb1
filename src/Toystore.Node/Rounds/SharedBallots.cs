using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of shared batches at the leader of their slots (docs/protocols/rounds.md). The slots have the same owners, so they have a
/// quorum together or not at all, and any of these owners can recover the proposal.
/// </summary>
internal sealed class SharedBallots(AuthorityServices services, ClusterSnapshot cluster, RoundWork work)
    : ManyBallots(services, cluster, work, default)
{
    private readonly bool _hasQuorum = services.Leads.TooFew(cluster, work.Slot) is null;

    /// <inheritdoc/>
    public override Admission Admit(JobRequest request, Job job, Slot slot) =>
        TryEnter(slot) ? Admission.Yes
        : Work.Queues!.IsBorrowed(slot) ? new Admission.Redirected(new Redirect(LeaderRole.Hub, Cluster.Self))
        : ClaimOf(slot).Redirect is { } leader ? new Admission.Redirected(leader)
        : Admission.Later;

    /// <inheritdoc/>
    protected override SlotLead? TakeReady(Slot slot) =>
        _hasQuorum && Work.Queues!.Has(Work, slot) && Services.Leads.MayShare(Cluster, Home, slot)
            ? Services.Leads.ReadyFor(Cluster, slot)
            : null;
}
