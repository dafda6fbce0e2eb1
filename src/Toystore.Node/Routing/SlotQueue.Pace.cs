namespace Toystore.Node.Routing;

/// <content>
/// Keeps a long queue from failing: a batch is only as large as ends well in time, and jobs do not age while others succeed.
/// <see cref="Excuse"/> and <see cref="Resize"/> are safe to call from any thread, since a slow batch ends beside the next ones.
/// </content>
internal sealed partial class SlotQueue
{
    private const int BatchJobsMin = 16;
    private const int BatchJobsMax = 256;

    private volatile int _jobsMax = BatchJobsMax;
    private long _excused; // since the last batch was made

    /// <summary>Prepares a queue that was idle. The hub's begins with small batches, since each job may bring new slots.</summary>
    public void Begin(bool isOfHub)
    {
        _jobsMax = isOfHub ? BatchJobsMin : BatchJobsMax;
        _excused = 0;
    }

    /// <summary>Notes a time, in ticks of timestamps, that does not count against the waiting jobs, since other work succeeded.</summary>
    public void Excuse(long ticks) => Interlocked.Add(ref _excused, ticks);

    /// <summary>Adjusts the size of the next batches, after one with so many jobs has taken such a share of its time.</summary>
    public void Resize(int jobs, double shareOfTime)
    {
        if (shareOfTime > 1.0 / 4)
        {
            _jobsMax = Math.Max(BatchJobsMin, jobs / 2);
        }
        else if (shareOfTime < 1.0 / 16)
        {
            _jobsMax = Math.Min(BatchJobsMax, Math.Max(_jobsMax, 2 * jobs));
        }
    }

    private void ExtendDeadlines(long now, TimeProvider time)
    {
        var excused = Interlocked.Exchange(ref _excused, 0);
        foreach (var pending in Waiting)
        {
            pending.Extend(excused, now, time);
        }
    }
}
