namespace Toystore.Queues;

/// <summary>A stored schedule, as operators see it.</summary>
/// <param name="Name">The name of the schedule in its queue.</param>
/// <param name="At">The cluster's time at which it was read.</param>
/// <param name="Versions">Its expressions: two during a deploy that changes it, and none if only hosts of 0.8.0 have had it.</param>
internal sealed record ScheduleReport(string Name, DateTimeOffset At, IReadOnlyList<ScheduleVersion> Versions)
{
    /// <summary>The time of the last job that was enqueued; null if none is recorded.</summary>
    public DateTimeOffset? Last { get; init; }

    /// <summary>True if its occurrences are skipped.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The time of a trigger that no host has fulfilled yet; null if there is none.</summary>
    public DateTimeOffset? TriggeredAt { get; init; }

    /// <summary>True if it has a trigger that no host has fulfilled yet.</summary>
    public bool IsTriggered => TriggeredAt is not null;

    /// <summary>True if it has lost its hosts, or a trigger has waited for three of their checks.</summary>
    public bool IsUnattended => At - TriggeredAt >= TimeSpan.FromSeconds(15) || (!IsPaused && !IsInUse && Versions.Count > 0);

    /// <summary>True if a host has had it within the last two minutes.</summary>
    public bool IsInUse => Versions.Any(static version => version.IsInUse);

    /// <summary>A few words on anything unusual about it; empty if there is nothing.</summary>
    public string Note =>
        this switch
        {
            { IsTriggered: true, IsUnattended: true } => "triggered, but no host has enqueued its job",
            { IsTriggered: true } => "triggered",
            { IsPaused: true } => "paused",
            { Versions: [] } => "no host of this release has it",
            { IsInUse: false } => "no host has it",
            _ => "",
        };

    /// <summary>Returns the next occurrence; null if it is paused, no host has it, or its time zone is not found.</summary>
    public DateTimeOffset? NextIn(Func<string, TimeZoneInfo?> findZone) =>
        IsPaused ? null : Versions.Where(static version => version.IsInUse).Min(version => version.NextAfter(At, findZone(version.Zone)));
}

/// <summary>An expression and a time zone of a schedule. <c>IsInUse</c> is true if a host has had it within the last two minutes.</summary>
internal sealed record ScheduleVersion(string Expression, string Zone, bool IsInUse)
{
    /// <summary>Returns the first occurrence after a time; null without a zone, or if the expression cannot be read.</summary>
    public DateTimeOffset? NextAfter(DateTimeOffset time, TimeZoneInfo? zone)
    {
        try
        {
            return zone is null ? null : CronSchedule.Parse(Expression, zone).Next(time);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Expression} ({Zone})";
}

/// <summary>The changes that an operator can make to a schedule. The script uses the same names.</summary>
internal enum ScheduleAction
{
    /// <summary>Skips its occurrences.</summary>
    Pause,

    /// <summary>Ends a pause. The schedule goes on with its next occurrence.</summary>
    Resume,

    /// <summary>Asks its hosts for one more job, even during a pause.</summary>
    Trigger,

    /// <summary>Deletes a schedule that no host has.</summary>
    Remove,
}
