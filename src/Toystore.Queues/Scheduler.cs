using System.Diagnostics;

namespace Toystore.Queues;

/// <summary>Runs all schedules of a host, with one timer for each clock that their stores have.</summary>
internal sealed class Scheduler(IEnumerable<Schedule> schedules, IServiceProvider services) : QueueService(services)
{
    private readonly List<Schedule> _schedules = [.. schedules];

    /// <inheritdoc/>
    protected override TimeProvider Time => _schedules[0].Queue.Time;

    /// <inheritdoc/>
    protected override void Inspect()
    {
        foreach (var schedule in _schedules.Where(static schedule => schedule.Cron.HasDayAndWeekday))
        {
            Logger.NeedsDayAndWeekday(schedule.Name, schedule.Queue.Name);
        }
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stopping)
    {
        var groups = _schedules.GroupBy(static schedule => (schedule.Queue.Time, schedule.Queue.StartsEarly));
        return Task.WhenAll(groups.Select(group => RunAsync([.. group], stopping)));
    }

    // Ends when a check has ended or an idle queue is due, so a slow queue delays no other.
    private static Task WaitForWorkAsync(List<QueueSchedules> queues, TimeProvider time, CancellationToken stopping)
    {
        var running = queues.FindAll(static queue => !queue.Check.IsCompleted);
        var pause = queues.Except(running).Min(static queue => (TimeSpan?)queue.Pause) is { } shortest
            ? TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling(shortest.TotalMilliseconds)))
            : Timeout.InfiniteTimeSpan;
        return running.Count == 0
            ? Task.Delay(pause, time, stopping)
            : Task.WhenAny(running.Select(static queue => queue.Check)).WaitAsync(pause, time, stopping);
    }

    private async Task RunAsync(List<Schedule> sameClock, CancellationToken stopping)
    {
        var first = sameClock[0].Queue;
        await Start.WaitAsync(first, stopping);
        Activity.Current = null;
        var queues = sameClock
            .GroupBy(static schedule => schedule.Queue.Identity)
            .Select(queue => new QueueSchedules([.. queue], Logger))
            .ToList();
        while (!stopping.IsCancellationRequested)
        {
            queues.ForEach(queue => queue.BeginCheck(stopping));
            await WaitForWorkAsync(queues, first.Time, stopping).EndedAsync();
        }

        await Task.WhenAll(queues.Select(static queue => queue.Check));
    }
}
