using System.CommandLine;
using Toystore.Cli.Backup;
using Toystore.Cli.Moving;
using Toystore.Client;
using Toystore.Node.Backup;
using Toystore.Settings;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore restore PLACE</c>: writes the keys of a backup into a cluster that runs.</summary>
internal sealed class RestoreCommand(SharedOptions shared, Terminal terminal)
{
    private readonly PlaceArguments _arguments = new(terminal);
    private readonly Dictionary<RestoreMode, Option<bool>> _modes = new()
    {
        [RestoreMode.Missing] = new("--missing") { Description = "Keep the keys that have a value. This is the default." },
        [RestoreMode.Replace] = new("--replace") { Description = "Replace existing values with those from the backup." },
        [RestoreMode.Exact] = new("--exact")
        {
            Description = "Like --replace, and also delete the keys that were created after the backup.",
        },
        [RestoreMode.Beside] = new("--beside")
        {
            Description = "Add the old value as a sibling of the existing one, for the application to resolve.",
        },
    };

    private readonly Option<string?> _queues = QueuesOption.Create();
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Only keys that begin with this text." };
    private readonly Option<string?> _to = new("--to")
    {
        Description = "Give the keys this prefix instead of --prefix.",
        HelpName = "PREFIX",
    };
    private readonly Option<Duration?> _expired = Durations.Option(
        "--expired",
        "Restore expired values with this time to live. [default: skip them]"
    );
    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "Write nothing: count what would happen, with ten keys as examples.",
    };
    private readonly Option<bool> _resume = new("--resume")
    {
        Description = "Resume the last unfinished restore into this cluster, with its original options.",
    };
    private readonly Option<bool> _anew = new("--anew")
    {
        Description = "Abandon the unfinished restore into this cluster, and start this one.",
    };
    private readonly Option<bool> _skipDamaged = new("--skip-damaged")
    {
        Description = "Restore the intact part of a damaged backup, and list the damaged slots.",
    };
    private readonly Option<Duration?> _retryFor = BackupCommand.RetryFor();

    public static Command Create(SharedOptions shared, Terminal terminal) => new RestoreCommand(shared, terminal).Create();

    private Command Create()
    {
        var command = new Command(
            "restore",
            "Restore the keys of a backup into a running cluster of any size. Exit code 4 if the backup may lack writes."
        )
        {
            _arguments.Place,
        };
        foreach (
            var option in (Option[])
                [
                    .. _modes.Values,
                    _queues,
                    _prefix,
                    _to,
                    _arguments.At,
                    _expired,
                    _dryRun,
                    _resume,
                    _anew,
                    _skipDamaged,
                    _arguments.Key,
                    _arguments.Cluster,
                    _retryFor,
                ]
        )
        {
            command.Add(option);
        }

        command.Does(terminal, RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var mode = ModeOf(parsed);
        var isDryRun = parsed.GetValue(_dryRun);
        var archive = await _arguments.ArchiveAsync(parsed, cancellationToken);
        using var client = new BackupClient(shared.ClientOptions(parsed));
        var target = await client.BackupStateAsync(cancellationToken);
        var state =
            parsed.GetValue(_anew) || (isDryRun && !parsed.GetValue(_resume))
                ? null
                : await UnfinishedAsync(parsed, mode, archive, target, cancellationToken);
        var backup = await (
            state is null
                ? _arguments.BackupAsync(parsed, archive, parsed.GetValue(_prefix), cancellationToken)
                : archive.BackupAsync(state.Order.Backup, cancellationToken)
        );
        if (state is null)
        {
            state = RestoreRun.Begin(target, OrderOf(parsed, mode, backup));
            state.InheritsHalfCollection = parsed.GetValue(_anew) && await AbandonAsync(archive, state, cancellationToken);
        }

        terminal.Error.WriteLine(
            $"Backup {backup.Id} of {BackupTexts.Time(backup.Begun)}: {Figures.Count(backup.Summary.Keys, "key")}, {BackupTexts.State(backup.Summary)}."
        );
        await CheckAsync(parsed, archive, backup, target, cancellationToken);
        var run = new RestoreRun(
            new RetryingCluster(client, parsed.GetValue(_retryFor)!.Value, TimeProvider.System),
            archive,
            backup,
            state
        )
        {
            IsDryRun = isDryRun,
            SkipsDamage = parsed.GetValue(_skipDamaged),
        };
        if (
            parsed.GetValue(_prefix) is { Length: > 0 } prefix
            && !parsed.GetValue(_resume)
            && !await run.MaySelectAnyKeyAsync(cancellationToken)
        )
        {
            throw new NotFoundException(
                $"Nothing was written, because the backup has no key that begins with '{prefix}'. Check the prefix, or choose another backup with --at."
            );
        }

        await BackupProgressBar.ShowAsync(terminal, "Looking for work queues", run.PrepareAsync(cancellationToken), () => run.Searched);
        if (run.StateProblem is { } stateless)
        {
            terminal.Error.WriteLine($"{stateless} So this restore cannot be resumed if it is interrupted.");
        }

        try
        {
            await BackupProgressBar.ShowAsync(terminal, isDryRun ? "Comparing" : "Restoring", run.RunAsync(cancellationToken), () =>
                run.Progress
            );
        }
        catch (Exception problem) when (!isDryRun)
        {
            var more = problem is BackupException { IsDamage: true } ? " --skip-damaged" : "";
            terminal.Error.WriteLine(
                $"The restore is NOT finished: it has processed {Figures.Count(state.Counts.Values.Sum(), "key")}, up to slot {state.Slot}. "
                    + (run.KeepsState ? $"To continue, run the same command with --resume{more}." : "Start it again with --replace.")
            );
            throw;
        }

        return await ReportAsync(state, backup, isDryRun, parsed.GetValue(shared.Json));
    }

    private RestoreMode? ModeOf(ParseResult parsed) =>
        _modes.Where(mode => parsed.GetValue(mode.Value)).ToList() switch
        {
            _ when parsed.GetValue(_resume) && parsed.GetValue(_anew) => throw new UsageException("Choose one of --resume and --anew."),
            [] => null,
            [{ Key: RestoreMode.Exact }] when parsed.GetValue(_to) is not null => throw new UsageException(
                "--exact cannot be combined with --to: use --replace."
            ),
            [var only] => only.Key,
            _ => throw new UsageException("Choose one of --missing, --replace, --exact and --beside."),
        };

    private RestoreOrder OrderOf(ParseResult parsed, RestoreMode? mode, BackupManifest backup) =>
        new(
            backup.Id,
            mode ?? RestoreMode.Missing,
            parsed.GetValue(_prefix) ?? backup.Prefix,
            parsed.GetValue(_to),
            parsed.GetValue(_expired)?.Time,
            QueuesOption.Read(parsed.GetValue(_queues))
        );

    // Another restore would take the half of a collection that an unfinished one has left for a client's value.
    private async Task<RestoreState?> UnfinishedAsync(
        ParseResult parsed,
        RestoreMode? mode,
        Archive archive,
        BackupState target,
        CancellationToken cancellationToken
    )
    {
        if (await RestoreRun.UnfinishedAsync(archive, RestoreRun.NameOf(target), cancellationToken) is not { Order: var order } state)
        {
            return parsed.GetValue(_resume)
                ? throw new NotFoundException($"{archive} has no unfinished restore into this cluster. Omit --resume to start one.")
                : null;
        }

        var said = new RestoreOrder(
            parsed.GetValue(_arguments.At) is null
                ? order.Backup
                : (await _arguments.BackupAsync(parsed, archive, order.Prefix, cancellationToken)).Id,
            mode ?? order.Mode,
            parsed.GetValue(_prefix) ?? order.Prefix,
            parsed.GetValue(_to) ?? order.To,
            parsed.GetValue(_expired)?.Time ?? order.ExpiredLive,
            QueuesOption.Read(parsed.GetValue(_queues)) ?? order.Queues
        );
        var ordered =
            $"--at {order.Backup} {_modes[order.Mode].Name} --prefix '{order.Prefix}'"
            + (order.To is null ? "" : $" --to '{order.To}'")
            + (order.ExpiredLive is { } live ? $" --expired {DurationText.Write(live)}" : "")
            + (order.Queues is { } fate ? $" --queues {QueuesOption.WordOf(fate)}" : "");
        if (!parsed.GetValue(_resume) || said != order)
        {
            throw new UsageException(
                $"A restore into this cluster is not finished: {ordered}. Continue it with these options and --resume, or abandon it with --anew."
            );
        }

        terminal.Error.WriteLine($"Resuming the restore of {BackupTexts.Time(state.Begun)}: {ordered}.");
        return state;
    }

    // Returns true if the unfinished restore may have left half a collection. The next one must then replace it.
    private static async Task<bool> AbandonAsync(Archive archive, RestoreState next, CancellationToken cancellationToken)
    {
        var written = "";
        try
        {
            var unfinished = await RestoreRun.UnfinishedAsync(archive, next.Cluster, cancellationToken);
            if (unfinished is null || !unfinished.MayLeaveHalfCollection())
            {
                return false;
            }

            written = unfinished.Order.To ?? unfinished.Order.Prefix;
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            // Without its state, any key may be the one.
        }

        var replaces = next.Order.Mode is RestoreMode.Replace or RestoreMode.Exact;
        if (!replaces || !written.StartsWith(next.Order.To ?? next.Order.Prefix, StringComparison.Ordinal))
        {
            throw new UsageException(
                $"The unfinished restore may have written half of a large collection, which this one would keep. Finish it with --resume, or use --anew with --replace{(written.Length == 0 ? ", for all keys" : $", for all keys under '{written}'")}."
            );
        }

        return true;
    }

    private async Task CheckAsync(
        ParseResult parsed,
        Archive archive,
        BackupManifest backup,
        BackupState target,
        CancellationToken cancellationToken
    )
    {
        if (backup.Level > target.Level)
        {
            throw new BackupException(
                $"The backup is of a cluster at level {backup.Level}, but this one is at level {target.Level}. Upgrade it, and finish the upgrade with `toystore cluster upgrade --finish`."
            );
        }

        if (!backup.Policies.SequenceEqual(target.Policies))
        {
            terminal.Error.WriteLine(
                $"The cluster that was backed up had different policies ({string.Join(", ", backup.Policies.DefaultIfEmpty("none"))}) from this one ({string.Join(", ", target.Policies.DefaultIfEmpty("none"))}): concurrent values may appear differently."
            );
        }

        var check = new BackupCheck(archive, backup);
        await check.RunAsync(static _ => false, cancellationToken);
        if (check.Problems.Count > 0 && !parsed.GetValue(_skipDamaged))
        {
            throw new BackupException(
                $"{string.Join('\n', check.Problems.Take(10))}\nThe backup is damaged, and nothing was written. Choose another with --at, or restore the rest with --skip-damaged."
            );
        }
    }

    private async Task<int> ReportAsync(RestoreState state, BackupManifest backup, bool isDryRun, bool asJson)
    {
        string[] lines =
        [
            isDryRun ? "Nothing was written. Keys:" : "The restore is finished. Keys:",
            .. BackupTexts.Outcomes(state, isDryRun).DefaultIfEmpty("the backup has none. `toystore backup list` shows earlier ones."),
        ];
        var document = new
        {
            Backup = backup.Summary,
            DryRun = isDryRun,
            state.Counts,
            state.Examples,
            state.DamagedSlots,
            state.InexactSlots,
        };
        await terminal.PrintAsync(asJson, document, string.Join('\n', lines));
        string[] remarks =
        [
            .. BackupTexts.Doubts(backup),
            .. state.DamagedSlots.Count == 0
                ? []
                : (string[])
                    [$"Keys of slots {BackupTexts.Ranges(state.DamagedSlots)} are NOT restored, or only in part: the backup is damaged."],
            .. state.InexactSlots.Count == 0
                ? []
                : (string[])
                    [
                        $"Keys created after the backup may remain in slots {BackupTexts.Ranges(state.InexactSlots)}, which are incomplete in the backup or in the cluster.",
                    ],
        ];
        await terminal.WarnAsync(remarks);
        return state.DamagedSlots.Count > 0 || state.Counts.ContainsKey(Restored.Refused) ? ExitCode.Failed
            : remarks.Length > 0 ? ExitCode.Unavailable
            : ExitCode.Done;
    }
}
