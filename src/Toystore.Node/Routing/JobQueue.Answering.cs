using Toystore.Commands;
using Toystore.Core;
using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <content>
/// Ends batches. A job that its leader cannot run yet, because its collection is being loaded, is <em>paused</em> and sent again later. Its
/// chain waits with it, and so do the jobs for its keys. All others pass it.
/// </content>
internal sealed partial class JobQueue
{
    private const int SharedMissesMax = 3;
    private const int PauseMillisecondsMax = 50;

    /// <summary>Ends a batch with the replies of its first jobs. The others are sent again.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="replies">The replies.</param>
    /// <param name="shareOfTime">The share of its timeout that the batch has taken.</param>
    /// <param name="hasSucceeded">True if a leader has carried it out in time.</param>
    public void Answer(OutgoingBatch batch, IReadOnlyList<Reply> replies, double shareOfTime, bool hasSucceeded)
    {
        Invariant.Require(replies.Count <= batch.Jobs.Count, "a batch has no more replies than jobs");
        var now = time.GetTimestamp();
        var firstRefused = batch.IsForHub ? FirstOfRefusedTail(batch, replies) : replies.Count;
        using var change = BeginChange();
        _effects.Ended = new(replies.Count);
        for (var index = 0; index < batch.Jobs.Count; index++)
        {
            var job = batch.Jobs[index];
            if (index < replies.Count)
            {
                Answer(job, replies[index], isRefusedByHub: index >= firstRefused, now);
            }
            else
            {
                job.UnansweredAt ??= now;
                job.Obstacle = null;
            }

            // Restart timeouts. After a failure, restart that of the client's next job if it is for another slot, so that one failing slot
            // does not make it late. Skip that if the batch took twice its timeout, which means that this process was paused.
            if (hasSucceeded)
            {
                job.ExcuseUntil(now);
            }
            else if (job is { Stage: JobStage.Ended, Next: { } next } && next.Home != job.Home && shareOfTime < 2)
            {
                next.ExcuseUntil(now);
            }
        }

        foreach (var slot in batch.Slots)
        {
            var line = _lines[slot];
            line.Misses = replies.Count == 0 ? line.Misses + 1 : 0;
        }

        if (hasSucceeded)
        {
            NoteSuccess(batch, shareOfTime, now);
        }
        else if (replies.Count == 0)
        {
            NoteMiss(batch);
        }

        Release(batch);
    }

    /// <summary>Fails the jobs of a batch with the exception of a bug. It costs this batch, and not its slots.</summary>
    public void Fail(OutgoingBatch batch, Exception problem)
    {
        using var change = BeginChange();
        batch.Jobs.ForEach(job => End(job, reply: null, problem));
        Release(batch);
    }

    private static Func<ValueTask<Reply>> FollowUpOf(PendingJob job, Reply reply) => () => job.FollowUp!.RunAsync(job.Job, reply);

    // Returns the index from which on no job has run. A script may have run, and returned an error that looks like a refusal.
    private static int FirstOfRefusedTail(OutgoingBatch batch, IReadOnlyList<Reply> replies)
    {
        for (var index = replies.Count - 1; index >= 0; index--)
        {
            var isScript = batch.Jobs[index].Job is { IsScriptOrTransaction: true, IsTransaction: false };
            if (replies[index] is not Reply.Skipped && (isScript || !Errors.IsUnavailable(replies[index])))
            {
                return index + 1;
            }
        }

        return 0;
    }

    private void Answer(PendingJob job, Reply reply, bool isRefusedByHub, long now)
    {
        job.Obstacle = (reply as Reply.SendAgain)?.Obstacle;

        // The hub may have lacked the majority of another slot, and it runs no fallbacks.
        if (reply is Reply.SendAlone || (isRefusedByHub && job.Home is not null && Errors.IsUnavailable(reply)))
        {
            job.GoAlone();
            job.ExcuseUntil(now);
        }
        else if (reply is Reply.SendAgain)
        {
            // Restart its timeout only once, since the job itself may be what makes leaders fail.
            if (!job.IsRenewed)
            {
                job.IsRenewed = true;
                job.ExcuseUntil(now);
            }
        }
        else if (reply is Reply.Error { Code: RefusalCode.NeedsTime } && !job.IsLarge)
        {
            job.IsLarge = true;
            job.UnansweredAt ??= now;
            job.GoAlone();
        }
        else if (job.FollowUp?.Follows(job.Job, reply) == true)
        {
            job.Steps = FollowUpOf(job, reply);
        }
        else
        {
            End(job, reply);
        }
    }

    private void NoteSuccess(OutgoingBatch batch, double shareOfTime, long now)
    {
        foreach (var slot in batch.Slots)
        {
            var line = _lines[slot];
            line.SucceededAt = now;
            line.JobsMax = batch.NextJobsMax(shareOfTime);
        }
    }

    // A miss is a batch without any reply. The first miss needs no pause, since the next round may well run the job. Each further miss
    // doubles the pause.
    private void NoteMiss(OutgoingBatch batch)
    {
        var isShared = batch.IsShared;
        foreach (var (job, _) in batch.Chains.Take(isShared ? batch.Chains.Count : 1))
        {
            job.Misses++;
            if (job.Misses >= SharedMissesMax)
            {
                job.GoAlone();
            }
        }

        if (!isShared && batch.Jobs[0] is { Misses: > 1 } first)
        {
            var pause = new Pause(first, TimeSpan.FromMilliseconds(Math.Min(Math.Pow(2, first.Misses - 1), PauseMillisecondsMax)));
            _effects.Pause = pause;
            if (batch.IsPoll)
            {
                return;
            }

            foreach (var key in first.Job.Keys)
            {
                _pausedKeys[key] = pause;
            }
        }
    }

    // The chains line up before the slots are free, so that a job which is sent again keeps its place.
    private void Release(OutgoingBatch batch)
    {
        foreach (var (first, _) in batch.Chains)
        {
            if (first != _effects.Pause?.Job)
            {
                Resume(first);
            }
        }

        batch.Followers?.ForEach(Resume);
        foreach (var slot in batch.Slots)
        {
            _lines.Free(slot, batch);
            WakeIfFirst(_lines.NextOrClose(slot));
        }
    }

    private Pause? PauseOf(PendingJob job)
    {
        if (_pausedKeys.Count == 0 || job.Route.Kind == RouteKind.Poll)
        {
            return null;
        }

        foreach (var key in job.Job.Keys)
        {
            if (_pausedKeys.TryGetValue(key, out var pause))
            {
                return pause;
            }
        }

        return null;
    }

    private async Unawaited ResumeAfterAsync(Pause pause)
    {
        await Task.Delay(pause.Length, time);
        using var change = BeginChange();
        foreach (var key in pause.Job.Job.Keys)
        {
            if (_pausedKeys.GetValueOrDefault(key) == pause)
            {
                _pausedKeys.Remove(key);
            }
        }

        Resume(pause.Job);
        pause.Followers.ForEach(Resume);
    }

    private sealed record Pause(PendingJob Job, TimeSpan Length)
    {
        public List<PendingJob> Followers { get; } = []; // the jobs of other chains that use its keys
    }
}
