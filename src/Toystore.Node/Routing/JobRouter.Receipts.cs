using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;

namespace Toystore.Node.Routing;

/// <content>Finds out what has become of a batch whose leader was lost (<see cref="Receipt"/>).</content>
internal sealed partial class JobRouter
{
    private static readonly TimeSpan BetweenQuestions = TimeSpan.FromMilliseconds(20);

    private ulong _sender; // random, since the clock of the next process may be behind; 0 before the first receipt
    private long _lastReceipt;

    // The hub votes on every write. Below level 7, an owner may run one that merges without a vote, and then without a receipt.
    private static bool IsCovered(Job job, LeaderRole role) => !job.IsWrite || job.IsOrdered || job.NeedsBallot || role != LeaderRole.Owner;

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

    // The replies of a batch that is void. A job is not sent again if a later one of its client may have run.
    private static Reply[] RepliesOfVoid(JobBatch batch, string problem)
    {
        var (replies, uncertain) = (new Reply[batch.Jobs.Length], new HashSet<ClientState?>());
        foreach (var (index, job) in batch.Jobs.Index().Reverse())
        {
            replies[index] =
                !IsCovered(job, batch.Role) ? Errors.MaybeDone(problem)
                : job.Client is not null && uncertain.Contains(job.Client) ? Errors.Of(ErrorCause.Busy, $"{problem}; nothing was done.")
                : SlotQueue.Again;
            _ = !IsCovered(job, batch.Role) && uncertain.Add(job.Client);
        }

        return replies;
    }

    // Returns null if the jobs need none.
    private Receipt? NewReceipt(Slot? only, Job[] jobs, LeaderChoice choice)
    {
        var isAtHub = choice.Role != LeaderRole.Owner;
        if (
            choice.IsFallback
            || !(isAtHub ? Array.Exists(jobs, static job => job.IsWrite) : Array.Exists(jobs, static job => job.WantsReceipt))
        )
        {
            return null;
        }

        var slot = only ?? (jobs[0].Keys.IsEmpty ? default : Slot.Of(jobs[0].Keys[0]));
        lock (_lock)
        {
            _sender = _sender == 0 ? parts.Random.Next() | 1 : _sender;
            _lastReceipt = Math.Max(_lastReceipt + 1, Receipt.NumberOf(parts.Time.GetUtcNow()));
            return new Receipt(Receipt.KeyOf(slot, _sender, isOfHub: only is null), _lastReceipt);
        }
    }

    private async Task<Reply[]> RepliesOfLostAsync(JobBatch batch, string problem) =>
        (batch.Receipt is { } receipt ? await AskForAsync(receipt) : null) switch
        {
            [] => RepliesOfVoid(batch, problem),
            { } replies when replies.Length <= batch.Jobs.Length => replies,
            _ => [.. batch.Jobs.Select(job => job.IsWrite ? Errors.MaybeDone(problem) : Errors.Of(ErrorCause.Busy, problem))],
        };

    // Returns the replies of the batch; none if it has not run, and never will; null if that cannot be found out now.
    private async Task<Reply[]?> AskForAsync(Receipt receipt)
    {
        for (var until = Deadline.After(parts.Limits.Timeout, parts.Time); !until.HasPassed(parts.Time); )
        {
            var deadline = Deadline.After(parts.Limits.Timeout, parts.Time);
            switch (await SendAsync(receipt.Slot, [Receipt.ToAsk()], deadline, isPoll: false, receipt))
            {
                case [Reply.Bulk(var bytes)]:
                    return JobCodec.DecodeReplies(bytes);
                case [] or [Reply.Error { Cause: ErrorCause.Busy or ErrorCause.Transient or ErrorCause.Unknown }]:
                    await Task.Delay(BetweenQuestions, parts.Time);
                    break;
                default:
                    return null;
            }
        }

        return null;
    }
}
