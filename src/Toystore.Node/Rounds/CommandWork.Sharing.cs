using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Rounds;

/// <content>Skips the jobs of a shared batch that would hold up the others, or that cannot run here (docs/protocols/rounds.md).</content>
internal sealed partial class CommandWork
{
    private const int SharedReadBytesMax = 32 << 10; // of a reply, which the receipt of other jobs would store at each owner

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

    // A job that could not have run anyway is told so at once, which saves it a try.
    private Reply.Skipped ReplyOfSkipped(JobRequest request, Job job) =>
        IsAdmitted(request, job) ? Reply.SendAgain.Instance : Reply.SendAlone.Instance;

    // Decides for a job that has changed nothing.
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
