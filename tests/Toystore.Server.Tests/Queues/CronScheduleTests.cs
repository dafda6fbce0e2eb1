using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;

namespace Toystore.Tests.Queues;

/// <summary>The search for occurrences, against one that looks at the wall clock minute by minute.</summary>
public sealed class CronScheduleTests
{
    private static readonly DateTime Year = new(2027, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private static readonly (string Cron, bool IsInterval, Func<DateTime, bool> Matches)[] Expressions =
    [
        ("0 * * * *", true, static wall => wall.Minute == 0),
        ("*/20 * * * *", true, static wall => wall.Minute % 20 == 0),
        ("0 0 * * *", false, static wall => wall is { Hour: 0, Minute: 0 }),
        ("30 1 * * *", false, static wall => wall is { Hour: 1, Minute: 30 }),
        ("15,45 2,23 * * *", false, static wall => wall is { Hour: 2 or 23, Minute: 15 or 45 }),
        ("0 9 * 12 *", false, static wall => wall is { Month: 12, Hour: 9, Minute: 0 }),
        ("0 9 * 1,4,7,10 *", false, static wall => wall is { Month: 1 or 4 or 7 or 10, Hour: 9, Minute: 0 }),
        ("0 22 L * *", false, static wall => wall is { Hour: 22, Minute: 0 } && wall.AddDays(1).Day == 1),
    ];

    [Theory]
    [InlineData("Europe/Dublin")]
    [InlineData("Africa/Casablanca")]
    [InlineData("Africa/Cairo")]
    [InlineData("Australia/Lord_Howe")]
    [InlineData("America/Santiago")]
    public void Occurrences_are_right_around_clock_changes_and_the_ends_of_months(string zone) =>
        Check(Toystore.Server.TimeZones.Find(zone)!);

    [Fact]
    [FullCheck]
    public void Occurrences_are_right_in_every_zone_of_the_system()
    {
        var zones = TimeZoneInfo.GetSystemTimeZones(skipSorting: true);
        Assert.True(zones.Count > 100, $"the system has only {zones.Count} time zones");
        Assert.All(zones, Check);
    }

    [Fact]
    public void The_latest_occurrence_is_found_after_years_of_a_schedule_for_every_second()
    {
        var schedule = CronSchedule.Parse("* * * 1 1 *", TimeZoneInfo.Utc);
        Assert.Equal(Year.AddDays(1).AddSeconds(-1), schedule.Latest(Year.AddYears(-20), Year.AddDays(200)));
    }

    [Theory]
    [InlineData("0 12 * * ? *", "year")]
    [InlineData("0 12 * * ? 2027", "year")]
    [InlineData("0 12 ? * MON *", "year")]
    [InlineData("0 0 12 ? * 2-6", "Sunday")]
    [InlineData("0 0 12 ? * MON,6", "Sunday")]
    [InlineData("0 0 12 ? * 6#3", "Sunday")]
    [InlineData("0 12 ? * 2", "Sunday")]
    [InlineData("0 0 12 ? * MON-FRI", null)]
    [InlineData("0 0 12 ? * FRI#3", null)]
    [InlineData("0 0 12 * * ?", null)]
    [InlineData("0 9 * * 1-5", null)]
    [InlineData("@daily", null)]
    public void An_expression_of_another_dialect_is_refused_if_it_means_something_else_here(string cron, string? reason)
    {
        var problem = Record.Exception(() => new ServiceCollection().AddToystoreRecurringJob("q", "n", cron, static _ => 1));
        Assert.Matches(reason is null ? "^$" : $"looks like one of .*{reason}", problem?.Message ?? "");
    }

    [Theory]
    [InlineData("0 9 1 * MON", true)]
    [InlineData("0 0 12 ? * MON-FRI", false)]
    [InlineData("0 9 * * 1-5", false)]
    [InlineData("@daily", false)]
    public void An_expression_that_has_both_a_day_and_a_weekday_is_recognized(string cron, bool hasBoth) =>
        Assert.Equal(hasBoth, CronSchedule.Parse(cron, TimeZoneInfo.Utc).HasDayAndWeekday);

    private static void Check(TimeZoneInfo zone)
    {
        var days = Enumerable.Range(0, 365).Select(static day => Year.AddDays(day));
        foreach (var day in days.Where(day => day.Day == 1 || zone.GetUtcOffset(day.AddHours(-12)) != zone.GetUtcOffset(day.AddHours(12))))
        {
            var minutes = Enumerable
                .Range(-36 * 60, 72 * 60)
                .Select(minute => new DateTimeOffset(day.AddMinutes(minute)))
                .Select(moment => moment.ToOffset(zone.GetUtcOffset(moment)))
                .ToList();
            foreach (var (cron, isInterval, matches) in Expressions)
            {
                Check(CronSchedule.Parse(cron, zone), minutes[0], minutes[^1], ByMinute(minutes, isInterval, matches));
            }
        }
    }

    // Each occurrence has to be found from just before it, with its offset, and to stay the latest until the next.
    private static void Check(CronSchedule schedule, DateTimeOffset start, DateTimeOffset end, List<DateTimeOffset> expected)
    {
        DateTimeOffset? last = null;
        foreach (var occurrence in expected)
        {
            var isRight =
                schedule.Next(last ?? start)?.EqualsExact(occurrence) == true
                && schedule.Next(occurrence.AddMilliseconds(-1)) == occurrence
                && schedule.Latest(last ?? start, occurrence)?.EqualsExact(occurrence) == true
                && schedule.Latest((last ?? start).AddSeconds(last is null ? 0 : -1), occurrence.AddSeconds(-1)) == last;
            if (!isRight)
            {
                Assert.Fail(
                    $"{schedule.Expression} {schedule.Zone}: after {last ?? start:O} comes {schedule.Next(last ?? start):O}, not {occurrence:O}"
                );
            }

            last = occurrence;
        }

        Assert.Equal((schedule.Zone, schedule.Expression, last), (schedule.Zone, schedule.Expression, schedule.Latest(start, end)));
    }

    private static List<DateTimeOffset> ByMinute(List<DateTimeOffset> minutes, bool isInterval, Func<DateTime, bool> matches)
    {
        var found = new List<DateTimeOffset>();
        var highest = minutes[0].DateTime;
        foreach (var moment in minutes.Skip(1))
        {
            var isDue = isInterval && matches(moment.DateTime);
            while (highest < moment.DateTime)
            {
                highest += Minute;
                isDue |= matches(highest);
            }

            if (isDue)
            {
                found.Add(moment);
            }
        }

        return found;
    }
}
