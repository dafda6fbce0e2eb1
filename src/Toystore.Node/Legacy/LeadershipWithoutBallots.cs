using Toystore.Node.Cluster;

namespace Toystore.Node.Legacy;

/// <summary>
/// The stricter choice of a leader below level 6. Such a cluster has no ballots, so only the senders' choice keeps two leaders apart. Both
/// methods return false in a cluster that has ballots.
/// </summary>
internal static class LeadershipWithoutBallots
{
    /// <summary>True if an operation has to go to a silent owner, because that may be working for another client.</summary>
    public static bool MustAsk(ClusterSnapshot cluster, CandidateState owner, OperationKind kind) =>
        !cluster.HasBallots && owner == CandidateState.Silent && kind != OperationKind.Merging;

    /// <summary>True if a skipped owner may still lead. The next one is then only a fallback, which runs no atomic operation.</summary>
    /// <remarks>
    /// A disk may accept writes again at any moment, and then two owners lead for a short while. Conditional writes promise that this never
    /// happens.
    /// </remarks>
    public static bool MayStillLead(ClusterSnapshot cluster, CandidateState owner, OperationKind kind) =>
        !cluster.HasBallots
        && (
            owner is CandidateState.Silent or CandidateState.Declining
            || (kind == OperationKind.Conditional && owner != CandidateState.Down)
        );
}
