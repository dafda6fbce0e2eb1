using System.Globalization;
using System.Runtime.CompilerServices;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>The stored state of the schedules that a host has asked about.</summary>
/// <param name="Now">The cluster's time.</param>
/// <param name="Starts">For each schedule, the time after which it has occurrences.</param>
/// <param name="Triggers">The times of all triggers that no host has fulfilled, by the name of their schedule.</param>
internal sealed record ScheduleTimes(DateTimeOffset Now, List<DateTimeOffset> Starts, Dictionary<string, DateTimeOffset> Triggers);

/// <content>The calls about recurring jobs.</content>
internal sealed partial class QueueCommands
{
    private (string, Key)[] ScheduleKeys => [("recurring", keys.Recurring), ("schedules", keys.Schedules), ("triggers", keys.Triggers)];

    /// <summary>Notes that this host has some schedules, and returns their state.</summary>
    public async Task<ScheduleTimes> ReadSchedulesAsync(IEnumerable<Schedule> schedules, CancellationToken cancellationToken)
    {
        List<(string, object)> arguments = [];
        foreach (var schedule in schedules)
        {
            arguments.AddRange(("name", schedule.Name), ("cron", schedule.Cron.Expression), ("zone", schedule.Cron.Zone));
        }

        var command = QueueScripts.ReadSchedules.With(ScheduleKeys, [.. arguments]);
        var reply = Items(await RunAsync("Reading schedules", command, cancellationToken));
        var triggers = Items(reply[2])
            .Chunk(2)
            .ToDictionary(
                static pair => $"{pair[0]}",
                static pair => DateTimeOffset.FromUnixTimeMilliseconds(long.Parse(Bytes(pair[1]).Span, CultureInfo.InvariantCulture))
            );
        return new ScheduleTimes(TimeOf(reply[0]), [.. Items(reply[1]).Select(TimeOf)], triggers);
    }

    /// <summary>Enqueues the occurrences that no other host has. Returns how many it has dealt with before the queue was full.</summary>
    public async Task<int> EnqueueOccurrencesAsync(IEnumerable<Occurrence> occurrences, CancellationToken cancellationToken)
    {
        List<(string, object)> arguments = [];
        foreach (var occurrence in occurrences)
        {
            var (schedule, due, job) = occurrence;
            arguments.AddRange(
                ("name", schedule.Name),
                ("due", due.ToUnixTimeMilliseconds()),
                ("triggered", occurrence.IsTriggered ? 1 : 0),
                ("id", job.Id),
                ("payload", job.Payload),
                ("class", job.Type.Class),
                ("stableName", job.Type.Stable),
                ("capacity", schedule.Queue.Capacity)
            );
        }

        var command = QueueScripts.EnqueueOccurrences.With([.. _keys, .. ScheduleKeys], [.. arguments]);
        return (int)Number(await RunAsync("Enqueueing recurring jobs", command, cancellationToken));
    }

    /// <summary>Returns the stored schedules, page by page and in no order.</summary>
    public async IAsyncEnumerable<ScheduleReport> SchedulesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var cursor = "0";
        do
        {
            var command = QueueScripts.ListSchedules.With(ScheduleKeys, ("cursor", cursor));
            var reply = Items(await ReadAsync("Listing schedules", command, cancellationToken));
            cursor = $"{reply[1]}";
            foreach (var schedule in Items(reply[2]).Select(Items))
            {
                yield return ScheduleOf(schedule, TimeOf(reply[0]));
            }
        } while (cursor != "0");
    }

    /// <summary>Pauses, resumes, triggers or removes a schedule.</summary>
    public async Task<ChangeOutcome> ChangeScheduleAsync(string name, ScheduleAction action, CancellationToken cancellationToken)
    {
        var command = QueueScripts.ChangeSchedule.With(
            [ReceiptOf(NewId()), .. ScheduleKeys],
            ("name", name),
            ("action", action.ToString())
        );
        return (ChangeOutcome)Number(await WriteAsync($"Changing the schedule {name}", command, cancellationToken));
    }

    private static ScheduleReport ScheduleOf(IReadOnlyList<CommandOutcome> schedule, DateTimeOffset now)
    {
        var versions = Items(schedule[4])
            .Select(Items)
            .Select(static each => new ScheduleVersion($"{each[0]}", $"{each[1]}", IsTrue(each[2])));
        return new ScheduleReport($"{schedule[0]}", now, [.. versions.OrderBy(static each => each.ToString(), StringComparer.Ordinal)])
        {
            Last = TimeOrNullOf(schedule[1]),
            IsPaused = IsTrue(schedule[2]),
            TriggeredAt = TimeOrNullOf(schedule[3]),
        };
    }
}
