namespace Toystore.Node.Rounds;

/// <content>
/// Sends batches back that have waited too long to run, while their senders still listen. The outcome of their writes would be unknown
/// otherwise, and they would keep their places in the lines of other slots.
/// </content>
internal sealed partial class WorkQueues
{
    private bool _isSweepScheduled;

    protected internal override void OnDue()
    {
        NextRound? begun = null;
        List<CommandWork> late;
        lock (_lock)
        {
            var waiting = _busy.Values.SelectMany(static line => line.Waiting).OfType<CommandWork>().Distinct().ToList();
            late = [.. waiting.Where(work => !work.IsInNextRound && work.Requests.Any(IsLate)).OrderBy(static work => work.Number)];
            Withdraw(late, ref begun);
            _isSweepScheduled = false;
            if (waiting.Count > late.Count)
            {
                ScheduleSweep();
            }
        }

        Begin(begun);

        // The others line up before the late ones can come back.
        foreach (var request in late.SelectMany(static work => work.Requests).OrderBy(IsLate))
        {
            if (IsLate(request))
            {
                request.Complete(new JobResult([]), elsewhere: true);
            }
            else
            {
                Add(request); // it no longer waits for the slots of the late ones
            }
        }
    }

    private bool IsLate(JobRequest request) => !request.HasTimeToRun(parts, Time.GetTimestamp());

    // This method and the next require the lock.
    private void ScheduleSweep()
    {
        if (!_isSweepScheduled)
        {
            _isSweepScheduled = true;
            parts.Wheel.Schedule(this, Deadline.After(parts.Limits.Timeout / 16, Time));
        }
    }

    private void Withdraw(List<CommandWork> waiting, ref NextRound? begun)
    {
        _count -= waiting.Count;
        foreach (var work in waiting)
        {
            work.Lines.ForEach(line => line.Waiting.Remove(work));
        }

        foreach (var line in waiting.SelectMany(static work => work.Lines).Distinct().Where(static line => line.Holder is null))
        {
            Advance(line, ref begun);
        }
    }
}
