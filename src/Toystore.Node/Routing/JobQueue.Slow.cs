using Toystore.Tasks;

namespace Toystore.Node.Routing;

/// <content>
/// Keeps a slow batch from holding up other slots. A job with several slots that waits for one <em>steps aside</em>: it leaves its lines
/// until that batch has ended. It does so only once, except for large changes, or it could starve where all batches are slow.
/// </content>
internal sealed partial class JobQueue
{
    private static readonly TimeSpan UntilSlow = TimeSpan.FromMilliseconds(50);

    private List<PendingJob> _watched = []; // jobs with several slots that have had to wait

    private void WatchIfWide(PendingJob job)
    {
        if (job is { Stage: JobStage.InLine, Slots.Length: > 1 })
        {
            _effects.BeginsWatch |= _watched.Count == 0;
            _watched.Add(job);
        }
    }

    private async Unawaited WatchAsync()
    {
        await Task.Delay(UntilSlow, time);
        using var change = BeginChange();
        var watched = _watched;
        _watched = [];
        foreach (var job in watched.Distinct())
        {
            if (job.Stage == JobStage.InLine && SlowBatchAhead(job) is { } slow)
            {
                job.HasSteppedAside = true;
                (slow.Followers ??= []).Add(job);
                LeaveLines(job);
            }

            WatchIfWide(job);
        }

        while (_candidates.TryDequeue(out var behind))
        {
            WakeIfFirst(behind);
        }
    }

    private OutgoingBatch? SlowBatchAhead(PendingJob job)
    {
        foreach (var slot in job.Slots)
        {
            if (_lines[slot].Batch is { } batch && (batch.IsLarge || (!job.HasSteppedAside && IsSlow(batch))))
            {
                return batch;
            }
        }

        return null;

        bool IsSlow(OutgoingBatch batch) => time.GetElapsedTime(batch.MadeAt) >= UntilSlow;
    }
}
