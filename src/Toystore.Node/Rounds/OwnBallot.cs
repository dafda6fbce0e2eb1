using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>The authority of work in a slot whose ballot this node has won as an owner.</summary>
internal sealed class OwnBallot(AuthorityServices services, ClusterSnapshot cluster, SlotLead lead)
    : Authority(services, cluster, lead.Slot, lead)
{
    /// <inheritdoc/>
    protected override bool IsAtomicWithoutVote { get; } = Leads.IsSoleOwner(cluster, lead.Slot);

    /// <inheritdoc/>
    protected override void AddBallots(Proposal proposal) => proposal.Add(Claim.Lead!);
}
