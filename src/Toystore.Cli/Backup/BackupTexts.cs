using System.Globalization;
using Toystore.Node.Backup;

namespace Toystore.Cli.Backup;

/// <summary>The sentences about backups and restores.</summary>
internal static class BackupTexts
{
    private const int RangesMax = 12;

    /// <summary>Returns a time in UTC.</summary>
    public static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    /// <summary>Returns the state of a backup in a few words.</summary>
    public static string State(BackupSummary backup) =>
        (backup.IncompleteSlots == 0 ? "complete" : $"INCOMPLETE in {Figures.Count(backup.IncompleteSlots, "slot")}")
        + (backup.Prefix.Length == 0 ? "" : $", only '{backup.Prefix}'")
        + (backup.Key is null ? "" : $", key {backup.Key}");

    /// <summary>Returns the sentence about a backup that was made.</summary>
    public static string Made(BackupSummary backup, string place) =>
        $"Backup {backup.Id}: {Figures.Count(backup.Keys, "key")}, {State(backup)}. It added {Figures.Bytes(backup.BytesWritten)} to {place} in {Figures.Duration(Math.Max(0, (backup.Ended - backup.Begun).TotalSeconds))}.";

    /// <summary>Returns a sentence for each reason why slots may lack writes.</summary>
    public static IEnumerable<string> Doubts(BackupManifest backup) =>
        backup
            .Doubts.GroupBy(static doubt => (doubt.Reason, IsOld: doubt.AsOf is not null))
            .Select(static doubts =>
                $"Slots {Ranges(doubts.Select(static doubt => doubt.Slot))} {(doubts.Min(static doubt => doubt.AsOf) is { } old ? $"date from {Time(old)}" : "may lack writes")}: {doubts.Key.Reason}."
            );

    /// <summary>Returns ascending slots as ranges, of which many are cut short.</summary>
    public static string Ranges(IEnumerable<int> slots)
    {
        var ranges = slots.Index().GroupBy(static each => each.Item - each.Index, static each => each.Item).ToList();
        var shown = ranges
            .Take(RangesMax)
            .Select(static range => range.Count() == 1 ? $"{range.First()}" : $"{range.First()}-{range.Last()}");
        return string.Join(", ", shown)
            + (ranges.Skip(RangesMax).Sum(static range => range.Count()) is > 0 and var more ? $" and {Figures.Count(more)} more" : "");
    }

    /// <summary>
    /// Returns a line for each outcome of a restore, with examples for all in a dry run, and otherwise for those that need a look.
    /// </summary>
    public static IEnumerable<string> Outcomes(RestoreState state, bool isDryRun) =>
        state
            .Counts.OrderBy(static count => count.Key)
            .Select(count =>
            {
                var examples = isDryRun || count.Key is Restored.Newer or Restored.Refused ? state.Examples[count.Key] : [];
                var lines = examples.Select(static key => $"\n{"", 14}{SafeText.InOneLine(key)}");
                return $"{Figures.Count(count.Value), 11} {Outcome(count.Key, isDryRun ? "would be" : count.Value == 1 ? "was" : "were")}{string.Concat(lines)}";
            });

    private static string Outcome(Restored outcome, string were) =>
        outcome switch
        {
            Restored.Added => $"{were} restored",
            Restored.Replaced => $"{were} replaced with the value from the backup",
            Restored.Beside => $"{were} given the old value as a sibling of the current one",
            Restored.Deleted => $"{were} deleted (not in the backup)",
            Restored.Same => "already matched the backup",
            Restored.Kept => "kept the current value (--replace restores the old one)",
            Restored.Newer => "changed after the restore began, and kept the new value",
            Restored.Expired => "expired (--expired 1h restores expired keys for an hour)",
            Restored.Merged => $"{were} merged into a work queue of the cluster",
            Restored.Skipped => $"{were} skipped with the rest of a work queue",
            _ => $"{were} NOT restored",
        };
}
