using Cronos;

namespace Toystore.Queues;

/// <summary>
/// A cron expression in a time zone. Cronos only matches the times on a wall clock, and only forwards: its own rules for time zones return
/// past times where summer time is negative, as in Dublin, and its backward search finds days that an expression does not have.
/// </summary>
/// <remarks>
/// Times that a clock change skips occur once, at the change. A time that it repeats occurs twice only if the expression is an interval:
/// its seconds, minutes or hours have a wildcard, a range or a step.
/// </remarks>
internal sealed class CronSchedule
{
    private const string Example = "Use five fields, like \"30 2 * * *\" for 02:30 every day.";

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Day = TimeSpan.FromDays(1); // no zone changes its clocks twice within that

    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;
    private readonly string[] _fields;
    private readonly bool _isInterval;

    private CronSchedule(string cron, TimeZoneInfo zone)
    {
        _zone = zone;
        _fields = FieldsOf(cron);
        _expression = CronExpression.Parse(cron, _fields.Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard);
        _isInterval = _fields is [var macro]
            ? macro.Equals("@hourly", StringComparison.OrdinalIgnoreCase) || macro.StartsWith("@every", StringComparison.OrdinalIgnoreCase)
            : _fields.SkipLast(3).Any(static field => field.AsSpan().ContainsAny("*?-/"));
    }

    /// <summary>The expression, in one spelling. With the zone, it tells versions of a schedule apart.</summary>
    public string Expression => string.Join(' ', _fields).ToUpperInvariant();

    /// <summary>The id of the time zone.</summary>
    public string Zone => _zone.Id;

    /// <summary>True if both the day and the weekday have to match, where crontab runs when either does.</summary>
    public bool HasDayAndWeekday => _fields is [.., not ("*" or "?"), _, not ("*" or "?")];

    /// <summary>Throws if an expression has the <c>?</c> of AWS or Quartz, and would mean something else here.</summary>
    /// <exception cref="ArgumentException">The expression is such a one.</exception>
    public static void RefuseOtherDialects(string cron)
    {
        var problem = FieldsOf(cron) switch
        {
            [_, _, "?", _, _, _] or [_, _, _, _, "?", _] =>
                "looks like one of AWS, whose last field is the year, but the first of six fields is the second here. Remove the year",
            [_, _, .., "?", _, var weekdays] when weekdays.Split(',', '-').Any(static day => day is [>= '0' and <= '9', ..]) =>
                "looks like one of Quartz or AWS, where Sunday is 1, but Sunday is 0 here. Name the weekdays, as in MON-FRI",
            _ => null,
        };
        if (problem is not null)
        {
            throw new ArgumentException($"The cron expression \"{cron}\" {problem}.", nameof(cron));
        }
    }

    /// <summary>Parses an expression of five fields, or of six with the seconds first.</summary>
    /// <exception cref="ArgumentException">The expression is invalid, or never occurs.</exception>
    public static CronSchedule Parse(string cron, TimeZoneInfo zone)
    {
        try
        {
            var schedule = new CronSchedule(cron, zone);
            return schedule.NextOnWall(DateTime.UnixEpoch) is null
                ? throw new ArgumentException($"The cron expression \"{cron}\" never occurs. {Example}", nameof(cron))
                : schedule;
        }
        catch (FormatException problem)
        {
            throw new ArgumentException($"\"{cron}\" is not a cron expression. {problem.Message} {Example}", nameof(cron), problem);
        }
    }

    /// <summary>Returns the first occurrence after a moment, with the offset that the zone has then.</summary>
    public DateTimeOffset? Next(DateTimeOffset after)
    {
        var from = WholeSecond(after.UtcDateTime) + Second; // the earliest time that may be returned
        var offset = OffsetAt(from - Second);
        while (NextOnWall(from + offset - Second) is { } wall)
        {
            var moment = wall - offset;
            if (FirstChange(from, moment, offset) is { } change)
            {
                offset = OffsetAt(change);
                from = change;
                if (wall < change + offset)
                {
                    return InZone(change); // the change has skipped it
                }
            }
            else if (_isInterval || !IsRepeated(moment))
            {
                return InZone(moment);
            }
            else
            {
                from = moment + Second;
            }
        }

        return null;
    }

    /// <summary>Returns the last occurrence after one moment and not after another; null if there is none.</summary>
    public DateTimeOffset? Latest(DateTimeOffset after, DateTimeOffset until)
    {
        if (Next(after) is not { } latest || latest > until)
        {
            return null;
        }

        // Each step halves the time in which a later one may be, so a long outage of a frequent schedule takes few.
        var noneAfter = until;
        while (Next(latest) is { } later && later <= until)
        {
            var middle = later + ((noneAfter - later) / 2);
            if (Next(middle) is { } found && found <= until)
            {
                latest = found;
            }
            else
            {
                latest = later;
                noneAfter = middle;
            }
        }

        return latest;
    }

    private static string[] FieldsOf(string cron) => cron.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    private static DateTime WholeSecond(DateTime time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond));

    // Wall times are given to Cronos as UTC.
    private DateTime? NextOnWall(DateTime after)
    {
        var next = _expression.GetNextOccurrence(after);
        return next <= after
            ? throw new InvalidOperationException($"The cron expression {Expression} {Zone} does not advance from {after:s}.")
            : next;
    }

    private TimeSpan OffsetAt(DateTime utc) => _zone.GetUtcOffset(utc);

    private DateTimeOffset InZone(DateTime utc) => new DateTimeOffset(utc).ToOffset(OffsetAt(utc));

    // Returns the first second from `from` up to `until` at which the zone has another offset than the one before `from`.
    private DateTime? FirstChange(DateTime from, DateTime until, TimeSpan offset)
    {
        var same = from - Second;
        var other = same;
        while (OffsetAt(other) == offset || other < from)
        {
            if (other >= until)
            {
                return null;
            }

            same = other;
            other = until - other > Day ? other + Day : until;
        }

        while (other - same > Second)
        {
            var middle = WholeSecond(same + ((other - same) / 2));
            if (OffsetAt(middle) == offset)
            {
                same = middle;
            }
            else
            {
                other = middle;
            }
        }

        return other;
    }

    // True if the wall clock has shown this time before, because it was set back.
    private bool IsRepeated(DateTime moment)
    {
        var before = OffsetAt(moment - Day);
        var setBack = before - OffsetAt(moment);
        return setBack > TimeSpan.Zero && OffsetAt(moment - setBack) == before;
    }
}
