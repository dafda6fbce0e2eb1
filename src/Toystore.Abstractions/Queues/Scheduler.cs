using System.Diagnostics;

namespace Toystore.Queues;

/// <summary>Runs all schedules of a host, with one timer for each clock that their stores have.</summary>
internal sealed class Scheduler(IEnumerable<Schedule> schedules, IServiceProvider services) : QueueService(services)
{
    private readonly List<Schedule> _schedules = [.. schedules];

    /// <inheritdoc/>
    protected override void Inspect()
    {
        foreach (var schedule in _schedules)
        {
            if (schedule.Cron.DialectWarning is { } warning)
            {
                Logger.OtherDialect(schedule.Name, schedule.Queue.Name, warning);
            }
        }
    }

    /// <inheritdoc/>
    protected override Task RunAsync(CancellationToken stopping)
    {
        var groups = _schedules.GroupBy(static schedule => (schedule.Queue.Time, schedule.Queue.StartsEarly));
        return Task.WhenAll(groups.Select(group => RunAsync([.. group], stopping)));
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
        while (true)
        {
            await Task.WhenAll(queues.Select(queue => queue.CheckAsync(stopping)));
            var pause = Math.Max(0, Math.Ceiling(queues.Min(static queue => queue.Pause).TotalMilliseconds));
            await Task.Delay(TimeSpan.FromMilliseconds(pause), first.Time, stopping);
        }
    }
}
