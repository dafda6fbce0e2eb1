using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <content>
/// Sends batches back that have waited too long to run, while their senders still listen. The outcome of their writes would be unknown
/// otherwise, and they would keep their places in the lines of other slots. A shared batch has many such places, so it goes back much
/// sooner if one of its slots is stuck behind long work.
/// </content>
internal sealed partial class WorkQueues
{
    /// <summary>The time after which a shared batch stops waiting for the sake of some of its jobs.</summary>
    public static readonly TimeSpan SharedWaitMax = TimeSpan.FromMilliseconds(50);

    private bool _isSweepScheduled;
    private long _lastOldNumber; // of the last work that was there when the sweep was scheduled

    protected internal override void OnDue()
    {
        NextRound? begun = null;
        List<CommandWork> late;
        HashSet<Slot> stuck;
        lock (_lock)
        {
            var waiting = _busy.Values.SelectMany(static line => line.Waiting).OfType<CommandWork>().Distinct().ToList();
            stuck = [.. _busy.Values.Where(IsStuck).Select(static line => line.Slot)];
            late = [.. waiting.Where(work => !work.IsInNextRound && work.Requests.Any(GoesBack)).OrderBy(static work => work.Number)];
            Withdraw(late, ref begun);
            _isSweepScheduled = false;
            if (waiting.Count > late.Count)
            {
                ScheduleSweep();
            }
        }

        Begin(begun);

        // Requeue the requests that stay before answering those that go back, so that a resent request cannot overtake them.
        foreach (var request in late.SelectMany(static work => work.Requests).OrderBy(GoesBack))
        {
            if (GoesBack(request))
            {
                request.Complete(MeetsStuck(request) ? Skipping(request, stuck) : new JobResult([]), elsewhere: true);
            }
            else
            {
                Add(request); // it no longer waits for the slots of the late ones
            }
        }

        bool MeetsStuck(JobRequest request) => request.IsShared && stuck.Overlaps(request.Slots);

        bool GoesBack(JobRequest request) => IsLate(request) || MeetsStuck(request);
    }

    // Tells the jobs that name a stuck slot to go alone, and the others to come again. If none names one, the first job goes alone, since
    // it has turned out to need the slot in an earlier round.
    private static JobResult Skipping(JobRequest request, HashSet<Slot> stuck)
    {
        var replies = Array.ConvertAll<Job, Reply>(request.Batch.Jobs, job =>
            SkippedJobs.NamesKeyIn(job, stuck) ? Reply.SendAlone.Instance : Reply.SendAgain.Instance
        );
        return new JobResult(replies.Contains(Reply.SendAlone.Instance) ? replies : [Reply.SendAlone.Instance]);
    }

    private bool IsLate(JobRequest request) => !request.HasTimeToRun(limits, time, time.GetTimestamp());

    // This method and those below it require the lock. A line is stuck if the work at its front was already there when the sweep was
    // scheduled. Shared work does not count: it runs no long job, so waiting for it only means load.
    private bool IsStuck(SlotLine line) =>
        line.Waiting is [var first, ..] && (line.Holder ?? first) is { IsShared: false } ahead && ahead.Number <= _lastOldNumber;

    private void ScheduleSweep()
    {
        if (!_isSweepScheduled)
        {
            _isSweepScheduled = true;
            _lastOldNumber = _lastNumber;
            var pause = limits.Timeout / 16;
            wheel.Schedule(this, Deadline.After(pause < SharedWaitMax ? pause : SharedWaitMax, time));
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
