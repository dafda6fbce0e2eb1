using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Rounds;

/// <content>
/// A <em>shared</em> batch has independent jobs for several slots. This part skips the jobs that would hold up the others, or that cannot
/// run here, so that their sender sends them again (docs/protocols/rounds.md).
/// </content>
internal sealed partial class CommandWork
{
    private const int SharedReadBytesMax = 32 << 10; // a read with a larger reply goes alone, or the batch's receipt would store it

    // Returns false, with the batch answered, if all of it belongs to another node, or if its receipt cannot be stored here.
    private bool TryAdmitShared(JobRequest request)
    {
        if (request.Jobs is [var first, ..] && AdmissionOf(request, first) is Admission.Redirected redirected && AllGet(redirected))
        {
            return request.TryPass(redirected);
        }

        if (request.Receipt is { } receipt && !Authority.TryEnter(receipt.Slot))
        {
            request.Replies.AddRange(request.Jobs.Select(job => ReplyOfSkipped(request, job)));

            // The receipt may be in a slot of a job that spans slots. Some job has to go alone, or the same batch would come back.
            if (!request.Replies.Contains(Reply.SendAlone.Instance))
            {
                request.Replies[0] = Reply.SendAlone.Instance;
            }

            return false;
        }

        return true;

        bool AllGet(Admission admission) => Array.TrueForAll(request.Jobs, job => AdmissionOf(request, job) == admission);
    }

    // A job that spans slots is admitted to each as it uses it.
    private Admission AdmissionOf(JobRequest request, Job job) =>
        job.OnlySlot is { } slot ? Authority.Admit(request, job, slot) : Admission.Yes;

    private bool IsAdmitted(JobRequest request, Job job) => AdmissionOf(request, job) is Admission.Admitted;

    // A job that is not admitted here is told to go alone at once, which saves it another try in a shared batch.
    private Reply.Skipped ReplyOfSkipped(JobRequest request, Job job) =>
        IsAdmitted(request, job) ? Reply.SendAgain.Instance : Reply.SendAlone.Instance;

    // True if a job that has changed nothing must be sent again outside a shared batch.
    private bool HasToGoAlone(JobRequest request, Job job, JobOutcome outcome)
    {
        if (!outcome.HasReplied)
        {
            return !Authority.HasMetBusySlots; // a script that has met a busy slot at the hub only has to line up again
        }

        return MayComeAgain(job, outcome.Reply) || (request.Receipt is not null && JobCodec.SizeBound(outcome.Reply) > SharedReadBytesMax);
    }

    private void Skip(JobRequest request, Job job, Reply reply, ref SkippedJobs? skipped)
    {
        skipped ??= new SkippedJobs(ordersClients: Authority.Cluster.OrdersAllSlots || request.Role == LeaderRole.Borrower);
        skipped.Add(job);
        request.Replies.Add(reply);
    }
}
