using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The authority of work without a ballot. It runs reads, and writes that merge. It runs atomic operations only at a slot's sole owner, or
/// in a cluster that has no ballots yet.
/// </summary>
internal sealed class Unvoted(LeaderParts parts, ClusterSnapshot cluster, Slot home, Claim claim) : Authority(parts, cluster, home, claim)
{
    /// <inheritdoc/>
    protected override bool IsAtomicWithoutVote { get; } = !cluster.HasBallots || parts.Leads.IsAlone(cluster, home);

    /// <inheritdoc/>
    protected override bool CanVote => false;

    /// <inheritdoc/>
    public override bool TryAskForBallot()
    {
        var hasTried = Claim != default;
        if (IsAtomicWithoutVote || hasTried || !Cluster.Owns(Home))
        {
            return false;
        }

        Parts.Leads.NoteWanted(Home);
        return true;
    }

    /// <inheritdoc/>
    protected override void AddBallots(Proposal proposal, KeyDigest[]? digests) =>
        Invariant.Require(false, "a proposal needs a ballot (rule 1)");
}
