using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Rounds;

/// <summary>
/// The leader's side of a <em>fallback</em>: running a job without a vote, because its slot has no majority (docs/protocols/fallback.md). A
/// leader never decides that for an ordered job, since another owner may reach a majority, and the sender relies on the batch's receipt.
/// The leader only reports that it has no majority, and the sender's <see cref="LeaderSearch"/> decides.
/// </summary>
/// <remarks>
/// An <em>ordered</em> job runs under a ballot whatever its command is, unless it is sent as a fallback. A <see cref="Receipt"/> is a
/// record that is voted on with a batch, and tells the sender whether the batch has run if its leader is lost.
/// </remarks>
internal static class Fallbacks
{
    /// <summary>True if a batch is the fallback of ordered jobs.</summary>
    public static bool IsFallback(JobRequest request) => request.Batch is { IsToFallback: true, Jobs: [{ IsOrdered: true }, ..] };

    /// <summary>True if a job may run only under a ballot, on keys that a strict quorum has read.</summary>
    public static bool MustBeVoted(JobRequest request, Job job) => job.IsOrdered && !request.Batch.IsToFallback;

    /// <summary>Returns the redirect of a job that cannot be voted on; null if the job is refused instead.</summary>
    /// <param name="job">The job.</param>
    /// <param name="refusal">The reason why there is no vote; null if too few owners could answer a read.</param>
    /// <param name="self">This node.</param>
    /// <remarks>An atomic operation never falls back, but gets the redirect if another owner may do better.</remarks>
    public static Redirect? RedirectOf(Job job, WriteOutcome.NotDone? refusal, NodeId self) =>
        refusal.Is(RefusalCode.SlowOwners) ? Redirect.ToOtherOwners(self)
        : OffersFallback(job, refusal) ? Redirect.ToFallback
        : null;

    /// <summary>Returns the redirect of a job whose only slot the hub has failed to borrow.</summary>
    /// <remarks>The owners would send a slot with an interrupted transaction back to the hub.</remarks>
    public static Redirect RedirectOfHub(JobRequest request, Job job, WriteOutcome.NotDone? refusal) =>
        refusal.Is(RefusalCode.Interrupted) && MustBeVoted(request, job) && OffersFallback(job, refusal)
            ? Redirect.ToFallback
            : Redirect.ToOwners;

    // A job that is not atomic is offered the fallback unless the refusal is transient or for overload. That includes a null refusal, which
    // means that too few owners could answer a read.
    private static bool OffersFallback(Job job, WriteOutcome.NotDone? refusal) =>
        job.IsAtomic
            ? refusal.Is(RefusalCode.TooFewVoters)
            : refusal is not ({ IsTransient: true } or { Reason: NotDoneReason.Overloaded });
}
