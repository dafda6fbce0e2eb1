using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>Runs the jobs that are about a slot, and use no key.</summary>
internal static class SlotJobs
{
    /// <summary>Runs a job with a <see cref="Job.Purpose"/>.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public static async ValueTask<JobOutcome> RunAsync(
        Replica replica,
        SlotSnapshots snapshots,
        LongWork longWork,
        Authority authority,
        OpenedKeys opened,
        JobRequest request,
        Job job
    )
    {
        await authority.EnterAsync([request.Slot]);
        var admission = authority.Admit(request, job, request.Slot);
        if (admission is not Admission.Admitted)
        {
            return JobOutcome.Denied(job, admission);
        }

        // A snapshot is lost whenever the hub borrows its slot, and that could happen on every try. So if one was lost, send the backup's
        // next try to the hub, which keeps the slot meanwhile.
        if (MayLoseSnapshotToLoan(authority, request, job) && snapshots.DropBroken(request.Slot, TenureOf(authority, request)))
        {
            return JobOutcome.Redirected(Redirect.ToHub);
        }

        return JobOutcome.Replied(ReplyOf(replica, snapshots, longWork, authority, opened, request, job));
    }

    private static bool MayLoseSnapshotToLoan(Authority authority, JobRequest request, Job job) =>
        authority is OwnBallot && !authority.Cluster.HasOneOwnerSet && request.Replies.Count == 0 && SnapshotJobs.Begins(job);

    private static Tenure TenureOf(Authority authority, JobRequest request) => new(request.Since, authority.LeadOf(request.Slot));

    private static Reply ReplyOf(
        Replica replica,
        SlotSnapshots snapshots,
        LongWork longWork,
        Authority authority,
        OpenedKeys opened,
        JobRequest request,
        Job job
    )
    {
        var hasQuorum = authority.IsExclusiveIn(request.Slot) && opened.Certainty == Certainty.Strict;
        switch (job.Purpose)
        {
            case SlotPurpose.Leader:
                return Reply.Of([Reply.Of((long)authority.Cluster.Self.Value), Reply.Of(authority is Borrowed)]);
            case SlotPurpose.Recovery when hasQuorum:
                authority.RequireVoteIn(request.Slot);
                return Reply.Ok;
            case SlotPurpose.Receipt when hasQuorum && request.Receipt is { } receipt:
                authority.NoteAtomic();
                return opened.Receipts!.Settle(receipt);
            case SlotPurpose.Snapshot when hasQuorum:
                return ReplyAboutSnapshot(replica, snapshots, longWork, authority, request, job);
            default:
                return opened.NoQuorum;
        }
    }

    private static Reply ReplyAboutSnapshot(
        Replica replica,
        SlotSnapshots snapshots,
        LongWork longWork,
        Authority authority,
        JobRequest request,
        Job job
    )
    {
        try
        {
            var tenure = TenureOf(authority, request);
            var reply = SnapshotJobs.Answer(replica, snapshots, longWork, request.Slot, tenure, job.Commands[0], out var mustConfirm);
            if (mustConfirm)
            {
                authority.NoteAtomic();
            }

            return reply;
        }
        catch (CommandException wrong)
        {
            return wrong.Reply;
        }
    }
}
