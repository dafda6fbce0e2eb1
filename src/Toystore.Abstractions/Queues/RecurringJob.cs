using System.Globalization;
using Cronos;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Toystore.Queues;

/// <summary>
/// Enqueues the occurrences of a cron schedule, by the cluster's clock. Every instance of an application runs this. The queue stores the
/// time up to which occurrences were enqueued, and one transaction moves that time and adds the job, so only one instance succeeds.
/// </summary>
internal sealed class RecurringJob<T>(
    WorkQueue<T> queue,
    string name,
    CronSchedule schedule,
    Func<DateTimeOffset, T> create,
    ILogger logger
) : BackgroundService
{
    // Returns the stored time and the present. A new schedule begins now, and so does one that a wrong clock has moved ahead.
    private const string Read = $$"""
        local time = redis.call('TIME')
        local now, done = time[1] * 1000 + math.floor(time[2] / 1000), tonumber(redis.call('HGET', KEYS[1], ARGV[1]))
        if not done or done > now + {{ClockSteps.SkewMilliseconds}} then
          done = now
          redis.call('HSET', KEYS[1], ARGV[1], done)
        end
        return {done, now}
        """;

    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(1); // the clock may be corrected meanwhile

    private readonly QueueKeys _keys = new(queue.Name);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var isFailing = false;
        while (!stoppingToken.IsCancellationRequested)
        {
            var pause = ErrorPause;
            try
            {
                pause = await EnqueueIfDueAsync(stoppingToken);
                isFailing = false;
            }
            catch (Exception problem) // the application's function may throw anything, and must not stop the host
            {
                if (!isFailing && !stoppingToken.IsCancellationRequested)
                {
                    logger.CannotRecur(name, queue.Name, problem);
                }

                isFailing = true;
            }

            await Task.WhenAny(Task.Delay(pause < PauseMax ? pause : PauseMax, queue.Commands.Time, stoppingToken));
        }
    }

    // Returns the time until the next check. Of several occurrences that are due, only the latest is enqueued.
    private async Task<TimeSpan> EnqueueIfDueAsync(CancellationToken cancellationToken)
    {
        var store = queue.Commands.Store;
        var reply = await PollAsync(cancellationToken);
        if (reply is not CommandOutcome.Many([CommandOutcome.Number(var doneMs), CommandOutcome.Number(var nowMs)]))
        {
            throw new ToystoreException($"The store answered the script of a recurring job with {reply}.");
        }

        var now = DateTimeOffset.FromUnixTimeMilliseconds(nowMs);
        if (schedule.Latest(now) is not { } due || due.ToUnixTimeMilliseconds() <= doneMs)
        {
            return schedule.Next(now) - now ?? PauseMax;
        }

        var id = string.Create(CultureInfo.InvariantCulture, $"{name}:{due.UtcDateTime:s}Z");
        await store
            .CreateTransaction()
            .If(ToystoreCommand.Of("HGET", _keys.Recurring, name), new CommandOutcome.Text(KeyCommand.BytesOf(doneMs)))
            .Call("HSET", _keys.Recurring, name, due.ToUnixTimeMilliseconds())
            .Enqueue(queue, create(due), new() { Id = id })
            .CommitAsync(cancellationToken);
        return TimeSpan.Zero;
    }

    private async Task<CommandOutcome> PollAsync(CancellationToken cancellationToken)
    {
        Untraced.Begin();
        return await queue.Commands.Store.EvaluateAsync(Read, [_keys.Recurring], [name], cancellationToken);
    }
}

/// <summary>A cron expression in a time zone.</summary>
internal sealed record CronSchedule(CronExpression Expression, TimeZoneInfo Zone)
{
    /// <summary>Parses an expression of five fields, or of six with the seconds first.</summary>
    /// <exception cref="ArgumentException">The expression is invalid, or never occurs.</exception>
    public static CronSchedule Parse(string cron, TimeZoneInfo zone)
    {
        const string Example = "Use five fields, like \"30 2 * * *\" for 02:30 every day.";
        var hasSeconds = cron.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Length == 6;
        try
        {
            var schedule = new CronSchedule(CronExpression.Parse(cron, hasSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard), zone);
            return schedule.Next(DateTimeOffset.UnixEpoch) is null
                ? throw new ArgumentException($"The cron expression \"{cron}\" never occurs. {Example}", nameof(cron))
                : schedule;
        }
        catch (FormatException problem)
        {
            throw new ArgumentException($"\"{cron}\" is not a cron expression. {problem.Message} {Example}", nameof(cron), problem);
        }
    }

    /// <summary>Returns the last occurrence that is not after a moment.</summary>
    public DateTimeOffset? Latest(DateTimeOffset moment) => Expression.GetPreviousOccurrence(moment, Zone, inclusive: true);

    /// <summary>Returns the first occurrence after a moment.</summary>
    public DateTimeOffset? Next(DateTimeOffset moment) => Expression.GetNextOccurrence(moment, Zone);
}
