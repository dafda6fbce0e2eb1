using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Routing;

/// <content>
/// Finds out whether a batch has run, after its leader or the reply was lost. The leader stores a <see cref="Receipt"/> with the batch's
/// changes, and the sender asks the slot's next leader for it. If there is none, asking makes the batch <em>void</em>: it can never run, so
/// its jobs are safe to send again.
/// </content>
internal sealed partial class BatchSender
{
    private static readonly TimeSpan BetweenQuestions = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new(); // guards both fields below
    private ulong _senderId; // random, since the clock of the next process may be behind; 0 before the first receipt
    private long _lastReceipt;

    // True if the receipt tells whether a job has changed anything. The hub votes on every write, but an owner may run an unordered write
    // without a vote, and then stores no receipt.
    private static bool IsCovered(Job job, LeaderRole role) => !job.IsWrite || job.IsOrdered || role != LeaderRole.Owner;

    private static bool HasCoveredWrite(Job[] jobs, LeaderRole role)
    {
        foreach (var job in jobs)
        {
            if (job.IsWrite && IsCovered(job, role))
            {
                return true;
            }
        }

        return false;
    }

    // True if no job's outcome stays unknown when the reply to its batch is lost.
    private static bool CanBeRepeated(JobBatch batch)
    {
        foreach (var job in batch.Jobs)
        {
            if (job.IsWrite && (batch.Receipt is null || !IsCovered(job, batch.Role)))
            {
                return false;
            }
        }

        return true;
    }

    // True if a reply says that its outcome is unknown, and the batch's receipt may tell. A leader that was deposed in the middle of a
    // proposal does not know its outcome, but its successor does.
    private static bool MayResolveUnknown(JobBatch batch, IReadOnlyList<Reply> replies) =>
        batch is { Receipt: not null, Jobs: [{ IsOrdered: true }, ..] } && replies.Any(Errors.IsUnknown);

    // The replies of a batch that is void. A job is not sent again if a later one of its client may have run.
    private static Reply[] RepliesOfVoid(JobBatch batch, string problem)
    {
        var replies = new Reply[batch.Jobs.Length];
        var uncertain = new HashSet<ClientState?>();
        var obstacle = $"{problem}; nothing was done.";
        foreach (var (index, job) in batch.Jobs.Index().Reverse())
        {
            if (!IsCovered(job, batch.Role))
            {
                replies[index] = Errors.MaybeDone(problem);
                uncertain.Add(job.Client);
            }
            else
            {
                var isOvertaken = job.Client is not null && uncertain.Contains(job.Client);
                replies[index] = isOvertaken ? Errors.Of(ErrorCause.Busy, obstacle) : new Reply.SendAgain(obstacle);
            }
        }

        return replies;
    }

    // True if a batch needs a receipt. A call to another node may be lost. This node, as the leader, may be deposed in the middle of a
    // round by an owner that it cannot reach; but without a majority, nobody could be asked for the receipt.
    private bool MayLoseOutcome(ClusterSnapshot cluster, NodeId leader, in Sending sending) =>
        leader != cluster.Self || (!ReachesAllOwners(sending) && reach.ReachesMajority(cluster, sending.Slot));

    private bool ReachesAllOwners(in Sending sending) => sending.IsForHub ? reach.ReachesAllVoters() : leaders.AreOwnersUp(sending.Slot);

    // Returns null if the jobs need none.
    private Receipt? NewReceipt(Job[] jobs, Slot slot, LeaderChoice choice)
    {
        if (choice.IsFallback || !HasCoveredWrite(jobs, choice.Role))
        {
            return null;
        }

        lock (_lock)
        {
            if (_senderId == 0)
            {
                _senderId = random.Next() | 1;
            }

            _lastReceipt = Math.Max(_lastReceipt + 1, Receipt.NumberOf(time.GetUtcNow()));
            return new Receipt(Receipt.KeyOf(slot, _senderId), _lastReceipt);
        }
    }

    private Task<Reply[]> RepliesOfLostAsync(JobBatch batch, string problem) =>
        RepliesByReceiptAsync(
            batch,
            problem,
            ifUnknown: [.. batch.Jobs.Select(job => job.IsWrite ? Errors.MaybeDone(problem) : Errors.Of(ErrorCause.Busy, problem))]
        );

    private Task<Reply[]> RepliesOfUnknownAsync(JobBatch batch, NodeId leader, Reply[] replies)
    {
        Array.ForEach(batch.Jobs, static job => job.Footprint?.Clear());
        return RepliesByReceiptAsync(batch, $"{leader} could not finish it", ifUnknown: replies);
    }

    private async Task<Reply[]> RepliesByReceiptAsync(JobBatch batch, string problem, Reply[] ifUnknown)
    {
        var (fate, replies) = await AskForFateAsync(batch);
        log.LostOutcome(batch.Jobs.Length, problem, fate);
        return fate switch
        {
            BatchFate.Done => replies,
            BatchFate.Void => RepliesOfVoid(batch, problem),
            BatchFate.Unknown => ifUnknown,
            _ => throw new UnreachableException(),
        };
    }

    private async Task<(BatchFate Fate, Reply[] Replies)> AskForFateAsync(JobBatch batch)
    {
        var until = Deadline.After(limits.Timeout, time);

        // The record of an old receipt may have expired, and the batch would then pass for void.
        while (batch.Receipt is { } receipt && !receipt.IsTooOld(time.GetUtcNow()) && !until.HasPassed(time))
        {
            var deadline = Deadline.After(limits.Timeout, time);
            switch (await SendAsync(new Sending([Receipt.ToAsk()], receipt.Slot) { ReceiptToCheck = receipt }, deadline))
            {
                case [Reply.Bulk(var bytes)] when JobCodec.DecodeReplies(bytes) is { } replies && replies.Length <= batch.Jobs.Length:
                    return (replies.Length == 0 ? BatchFate.Void : BatchFate.Done, replies);
                case [] or [Reply.Skipped or Reply.Error { Cause: ErrorCause.Busy or ErrorCause.Transient or ErrorCause.Unknown }]:
                    await Task.Delay(BetweenQuestions, time);
                    break;
                default:
                    return (BatchFate.Unknown, []);
            }
        }

        return (BatchFate.Unknown, []);
    }
}

/// <summary>The things that a receipt can tell about its batch.</summary>
internal enum BatchFate
{
    /// <summary>The batch has no receipt, or no leader can read it now.</summary>
    Unknown,

    /// <summary>The batch has run, and the receipt has its replies.</summary>
    Done,

    /// <summary>The batch has not run, and never will.</summary>
    Void,
}
