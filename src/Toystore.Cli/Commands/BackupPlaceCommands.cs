using System.CommandLine;
using System.Globalization;
using Spectre.Console;
using Toystore.Cli.Backup;
using Toystore.Node.Backup;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore backup list</c>, <c>verify</c>, <c>prune</c> and <c>remove</c>: the commands that need a place and no cluster.
/// </summary>
internal static class BackupPlaceCommands
{
    public static Command List(SharedOptions shared, Terminal terminal)
    {
        var arguments = new PlaceArguments(terminal);
        var command = new Command("list", "List the backups at a location. Exit code 1 if a manifest is damaged.")
        {
            arguments.Place,
            arguments.Cluster,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var clusters = new List<ClusterBackups>();
            var problems = new List<string>();
            foreach (var archive in await arguments.ArchivesAsync(parsed, cancellationToken))
            {
                var backups = await archive.ReadableAsync(await archive.BackupsAsync(cancellationToken), problems.Add, cancellationToken);
                var runs = await archive.RunsAsync(cancellationToken);
                clusters.Add(
                    new(archive.Cluster, backups.ConvertAll(static backup => backup.Summary), runs.ConvertAll(static run => run.Id))
                );
            }

            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, clusters);
            }
            else
            {
                clusters.ForEach(cluster => Print(terminal, cluster));
            }

            return await ReportAsync(terminal, problems);
        });
        return command;
    }

    public static Command Verify(SharedOptions shared, Terminal terminal)
    {
        var arguments = new PlaceArguments(terminal);
        var sample = new Option<string?>("--sample")
        {
            Description = "Read only this share of the backup, like 1%, and only check that the rest exists.",
            HelpName = "PERCENT",
        };
        var rehearse = new Option<bool>("--rehearse")
        {
            Description = "Also restore it into a single-node cluster in a temporary directory (TMPDIR) on this machine.",
        };
        var command = new Command(
            "verify",
            "Read a backup, and check every byte. Exit code 1 if it is damaged, 4 if slots may lack writes."
        )
        {
            arguments.Place,
            arguments.At,
            arguments.Key,
            arguments.Cluster,
            sample,
            rehearse,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var rows = SampleOf(parsed.GetValue(sample) ?? "100");
            var archive = await arguments.ArchiveAsync(parsed, cancellationToken);
            var backup = await arguments.BackupAsync(parsed, archive, null, cancellationToken);
            var check = new BackupCheck(archive, backup);
            await BackupProgressBar.ShowAsync(terminal, "Verifying", check.RunAsync(rows.Contains, cancellationToken), () =>
                check.Progress
            );
            var problems = check.Problems.ToList();
            RestoreState? restored = null;
            if (parsed.GetValue(rehearse) && problems.Count == 0)
            {
                (restored, problems) = await Rehearsal.RunAsync(terminal, archive, backup, cancellationToken);
            }

            string[] lines =
            [
                check.Problems.Count == 0
                    ? $"Backup {backup.Id} is undamaged, and {BackupTexts.State(backup.Summary)}: read {Figures.Count(check.Progress.Keys)} of {Figures.Count(backup.Summary.Keys, "key")}, {Figures.Bytes(check.Progress.Bytes)}."
                    : $"Backup {backup.Id} is DAMAGED in slots {BackupTexts.Ranges(check.DamagedSlots)}. Make a new backup, which stores them again; `restore --skip-damaged` restores the rest.",
                .. BackupTexts.Doubts(backup),
                .. restored is null ? [] : BackupTexts.Outcomes(restored, isDryRun: false).Prepend("Rehearsed in a single-node cluster:"),
            ];
            var document = new
            {
                Backup = backup.Summary,
                KeysRead = check.Progress.Keys,
                BytesRead = check.Progress.Bytes,
                problems,
                check.DamagedSlots,
                Rehearsed = restored?.Counts,
            };
            await terminal.PrintAsync(parsed.GetValue(shared.Json), document, string.Join('\n', lines));
            var code = await ReportAsync(terminal, problems);
            return code == ExitCode.Done && backup.Doubts.Any() ? ExitCode.Unavailable : code;
        });
        return command;
    }

    public static Command Prune(SharedOptions shared, Terminal terminal)
    {
        var arguments = new PlaceArguments(terminal);
        var keep = new Option<string>("--keep")
        {
            Description = $"Which backups to keep, like {KeepRule.Usual}. The newest is always kept.",
            HelpName = "RULE",
            Required = true,
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show what would be removed." };
        var atOnce = new Option<bool>("--now")
        {
            Description = "Free the space immediately. Use this only if no backup is unfinished and no restore needs the removed files.",
        };
        var command = new Command("prune", "Remove old backups, and the files that no backup has needed for two days.")
        {
            arguments.Place,
            keep,
            dryRun,
            atOnce,
            arguments.Cluster,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var rule = KeepRule.Read(parsed.GetRequiredValue(keep))
                ?? throw new UsageException($"--keep is not a valid rule: {KeepRule.Form}.");
            var archive = await arguments.ArchiveAsync(parsed, cancellationToken);
            var now = TimeProvider.System.GetUtcNow();
            var isDryRun = parsed.GetValue(dryRun);
            var gone = (await Retention.ApplyAsync(archive, rule, now, isDryRun, cancellationToken)).ConvertAll(static backup => backup.Id);
            foreach (var id in parsed.GetValue(shared.Json) ? [] : gone)
            {
                terminal.Output.WriteLine($"{id} {(isDryRun ? "would be" : "was")} removed.");
            }

            var (freed, waiting) =
                isDryRun ? default
                : parsed.GetValue(atOnce) ? (await Retention.SweepNowAsync(archive, cancellationToken), 0)
                : await Retention.SweepAsync(archive, now, TimeSpan.Zero, cancellationToken);
            var text = isDryRun
                ? $"{Figures.Count(gone.Count, "backup")} would be removed."
                : $"Freed {Figures.Bytes(freed)}{(waiting == 0 ? "" : $"; a prune in two days, or with --now, frees {Figures.Bytes(waiting)} more")}.";
            var document = new
            {
                Removed = gone,
                BytesFreed = freed,
                BytesWaiting = waiting,
            };
            await terminal.PrintAsync(parsed.GetValue(shared.Json), document, text);
            return ExitCode.Done;
        });
        return command;
    }

    public static Command Remove(SharedOptions shared, Terminal terminal)
    {
        var arguments = new PlaceArguments(terminal);
        var id = new Argument<string>("ID") { Description = "The id of a backup, finished or not." };
        var command = new Command(
            "remove",
            "Remove one backup, or abandon an unfinished one. The others stay intact; `prune` frees the space."
        )
        {
            arguments.Place,
            id,
            arguments.Cluster,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var archive = await arguments.ArchiveAsync(parsed, cancellationToken);
            var name = parsed.GetRequiredValue(id);
            if (
                !(await archive.BackupsAsync(cancellationToken)).Contains(name)
                && !(await archive.RunsAsync(cancellationToken)).Exists(run => run.Id == name)
            )
            {
                throw new NotFoundException($"{archive} has no backup {name}. `toystore backup list` shows the ids.");
            }

            await archive.RemoveRunAsync(name, cancellationToken);
            await archive.DeleteAsync(Archive.BackupFile(name), cancellationToken);
            await terminal.PrintAsync(parsed.GetValue(shared.Json), new { Removed = (string[])[name] }, $"{name} was removed.");
            return ExitCode.Done;
        });
        return command;
    }

    private static HashSet<int> SampleOf(string text)
    {
        var rows = Enumerable.Range(0, BackupManifest.RowCount).ToArray();
        Seeds.NewRandom().Shuffle(rows);
        return
            double.TryParse(text.TrimEnd('%'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is > 0 and <= 100
            ? [.. rows.Take((int)Math.Ceiling(percent * rows.Length / 100))]
            : throw new UsageException($"--sample must be a percentage above 0 and up to 100, like 1%; it is {text}.");
    }

    private static void Print(Terminal terminal, ClusterBackups cluster)
    {
        var table = new Table().NoBorder().AddColumns("backup ", "begun ", "keys ", "added ", "state");
        foreach (var backup in cluster.Backups)
        {
            string[] cells =
            [
                backup.Id,
                BackupTexts.Time(backup.Begun),
                Figures.Count(backup.Keys),
                Figures.Bytes(backup.BytesWritten),
                BackupTexts.State(backup),
            ];
            table.AddRow([.. cells.Select(static cell => Markup.Escape($"{cell} "))]);
        }

        cluster.Unfinished.ForEach(id =>
            table.AddRow(Markup.Escape(id), "", "", "", "unfinished: `backup --resume` continues it, `backup remove` abandons it")
        );
        terminal.Tables.WriteLine($"Cluster {cluster.Cluster}");
        terminal.Tables.Write(table);
    }

    private static async Task<int> ReportAsync(Terminal terminal, List<string> problems)
    {
        await terminal.WarnAsync(problems);
        return problems.Count == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    private sealed record ClusterBackups(string Cluster, List<BackupSummary> Backups, List<string> Unfinished);
}
