using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// The schedules that a host has in one queue. One call reads up to 1,000 that are due, and another enqueues their jobs. Of several
/// occurrences that are due, only the latest is enqueued. The first call also finds triggers, so it is made at least every five seconds.
/// Used by one loop.
/// </summary>
internal sealed class QueueSchedules(List<Schedule> schedules, ILogger logger)
{
    private const int EnqueuedAtOnce = 1000; // a script may make 5,000 changes: four for an occurrence, and five for a trigger
    private const int TriggersAtOnce = 100;
    private const int BytesAtOnce = 1 << 20;

    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TriggerInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1); // the clock may be corrected meanwhile

    private readonly QueueCommands _queue = schedules[0].Queue;
    private readonly long _createdAt = schedules[0].Queue.Time.GetTimestamp();
    private readonly List<Entry> _entries = schedules.ConvertAll(static schedule => new Entry(schedule));
    private TimeSpan _checkAllAt;
    private TimeSpan _checkTriggersAt;

    /// <summary>The latest check, which may still be running.</summary>
    public Task Check { get; private set; } = Task.CompletedTask;

    /// <summary>The time until a schedule has to be checked. Read it only while no check is running.</summary>
    public TimeSpan Pause => _entries.Select(static entry => entry.CheckAt).Append(_checkAllAt).Append(_checkTriggersAt).Min() - Now;

    private TimeSpan Now => _queue.Time.GetElapsedTime(_createdAt);

    /// <summary>Begins to enqueue the jobs that are due, unless a check is running. Problems are logged, and tried again later.</summary>
    public void BeginCheck(CancellationToken cancellationToken)
    {
        if (Check.IsCompleted)
        {
            Check = CheckAsync(cancellationToken);
        }
    }

    // A large job goes alone, so that one which is too large fails alone.
    private static int CountFitting(List<(Entry Entry, Occurrence Occurrence)> due)
    {
        var count = 0;
        var bytes = 0L;
        foreach (var (_, occurrence) in due.Take(EnqueuedAtOnce))
        {
            bytes += occurrence.Job.Payload.Length;
            if (count > 0 && bytes > BytesAtOnce)
            {
                break;
            }

            count++;
        }

        return count;
    }

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var now = Now;
        var checksAll = now >= _checkAllAt;
        var entries = _entries.FindAll(entry => checksAll || now >= entry.CheckAt);
        if (checksAll)
        {
            _checkAllAt = now + PauseMax;
        }

        if (entries.Count == 0 && now < _checkTriggersAt)
        {
            return;
        }

        _checkTriggersAt = now + TriggerInterval;
        try
        {
            foreach (var some in entries.Chunk(EnqueuedAtOnce).DefaultIfEmpty([]))
            {
                await EnqueueAsync(await FindDueAsync(some, cancellationToken), cancellationToken);
            }
        }
        catch (Exception problem) when (!cancellationToken.IsCancellationRequested)
        {
            entries.FindAll(entry => entry.CheckAt <= Now).ForEach(entry => Fail(entry, problem));
        }
    }

    private async Task<List<(Entry Entry, Occurrence Occurrence)>> FindDueAsync(Entry[] entries, CancellationToken cancellationToken)
    {
        Untraced.Begin();
        var checking = entries.Select(static entry => entry.Schedule);
        var (clusterTime, starts, triggers) = await _queue.ReadSchedulesAsync(checking, cancellationToken);
        var now = Now;
        var due = new List<(Entry, Occurrence)>();
        foreach (var (entry, start) in entries.Zip(starts))
        {
            try
            {
                var cron = entry.Schedule.Cron;
                if (cron.Latest(start, clusterTime) is { } time)
                {
                    due.Add((entry, entry.Schedule.At(time)));
                    entry.CheckAt = now;
                }
                else
                {
                    entry.CheckAt = now + (cron.Next(clusterTime > start ? clusterTime : start) - clusterTime ?? PauseMax);
                    entry.IsFailing &= triggers.ContainsKey(entry.Schedule.Name);
                }
            }
            catch (Exception problem) // the application's function may throw anything, and must not hold up other schedules
            {
                Fail(entry, problem);
            }
        }

        foreach (var entry in _entries.Where(entry => triggers.ContainsKey(entry.Schedule.Name)).Take(TriggersAtOnce))
        {
            try
            {
                due.Add((entry, entry.Schedule.TriggeredAt(triggers[entry.Schedule.Name])));
            }
            catch (Exception problem) // as above
            {
                Fail(entry, problem);
            }
        }

        return due;
    }

    private async Task EnqueueAsync(List<(Entry Entry, Occurrence Occurrence)> due, CancellationToken cancellationToken)
    {
        while (due.Count > 0)
        {
            var batch = due[..CountFitting(due)];
            try
            {
                var enqueued = await _queue.EnqueueOccurrencesAsync(batch.Select(static each => each.Occurrence), cancellationToken);
                if (enqueued < batch.Count)
                {
                    due[enqueued..].ForEach(each => Fail(each.Entry, QueueCommands.Full()));
                    return;
                }
            }
            catch (ToystoreException refusal) when (refusal.Reason == ToystoreError.TooLarge)
            {
                batch.ForEach(each => Fail(each.Entry, refusal));
            }

            due.RemoveRange(0, batch.Count);
        }
    }

    private void Fail(Entry entry, Exception problem)
    {
        if (!entry.IsFailing)
        {
            logger.CannotRecur(entry.Schedule.Name, _queue.Name, problem);
        }

        entry.IsFailing = true;
        if (entry.CheckAt <= Now) // otherwise a trigger has failed, which must not put off the next occurrence
        {
            entry.CheckAt = Now + ErrorPause;
        }
    }

    private sealed class Entry(Schedule schedule)
    {
        public Schedule Schedule => schedule;

        public TimeSpan CheckAt { get; set; }

        public bool IsFailing { get; set; }
    }
}
