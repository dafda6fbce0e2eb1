using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>The authority of work without a ballot: fallbacks, long polls, and everything at a slot's sole owner.</summary>
internal sealed class Unvoted(AuthorityServices services, ClusterSnapshot cluster, Slot home, Claim claim)
    : Authority(services, cluster, home, claim)
{
    /// <inheritdoc/>
    protected override bool IsAtomicWithoutVote { get; } = services.Leads.IsAlone(cluster, home);

    /// <inheritdoc/>
    protected override bool CanVote => false;

    /// <inheritdoc/>
    /// <remarks>A job that has to fall back is sent on before its keys are read, since that read may wait for silent owners.</remarks>
    public override Admission Admit(JobRequest request)
    {
        var admission = base.Admit(request);
        var lacksBallot = Refusal is not null && !IsAtomicWithoutVote;
        if (admission is not Admission.Admitted || !lacksBallot)
        {
            return admission;
        }

        if (request.Jobs is not [var first, ..] || !Fallbacks.MustBeVoted(request, first))
        {
            return admission;
        }

        return
            Fallbacks.RedirectOf(first, Refusal, Cluster.Self) is { } redirect
            && request.HasTimeToRun(Services.Limits, Services.Time, Services.Time.GetTimestamp())
            ? new Admission.Redirected(redirect)
            : admission;
    }

    /// <inheritdoc/>
    public override bool TryAskForBallot()
    {
        var hasTried = Claim != default;
        if (IsAtomicWithoutVote || hasTried || !Cluster.Owns(Home))
        {
            return false;
        }

        Services.Leads.NoteWanted(Home);
        return true;
    }

    /// <inheritdoc/>
    protected override void AddBallots(Proposal proposal) => Invariant.Require(false, "a proposal needs a ballot (rule 1)");
}
