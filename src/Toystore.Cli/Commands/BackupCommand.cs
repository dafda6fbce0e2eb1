using System.CommandLine;
using Toystore.Cli.Backup;
using Toystore.Client;
using Toystore.Node.Backup;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore backup [PLACE]</c>: makes a backup, or has a node make one to its own place.</summary>
internal static class BackupCommand
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(250);

    /// <summary>Returns the option for the time during which calls are repeated.</summary>
    public static Option<Duration?> RetryFor() =>
        Durations.Option("--retry-for", "Keep retrying for this long while nodes are down.", RetryingCluster.UsualTimeout);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var arguments = new PlaceArguments(terminal);
        arguments.Place.Arity = ArgumentArity.ZeroOrOne;
        arguments.Place.Description += " Without it, the node backs up to its own location (--backup-to).";
        var prefix = new Option<string?>("--prefix") { Description = "Only keys that begin with this text." };
        var resume = new Option<bool>("--resume") { Description = "Resume the last unfinished backup at this location, if there is one." };
        var full = new Option<bool>("--full") { Description = "Store everything, not only the changes since the last backup." };
        var retryFor = RetryFor();
        var command = new Command(
            "backup",
            "Back up a running cluster, with every write acknowledged so far. Stores only what has changed. "
                + "Exit code 4 if slots may lack writes."
        )
        {
            arguments.Place,
            prefix,
            arguments.Key,
            resume,
            full,
            retryFor,
            BackupPlaceCommands.List(shared, terminal),
            BackupPlaceCommands.Verify(shared, terminal),
            BackupPlaceCommands.Prune(shared, terminal),
            BackupPlaceCommands.Remove(shared, terminal),
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = new BackupClient(shared.ClientOptions(parsed));
            if (parsed.GetValue(arguments.Place) is null)
            {
                return
                    ((Option[])[prefix, arguments.Key, resume, full]).FirstOrDefault(option =>
                        parsed.GetResult(option) is { Implicit: false }
                    )
                        is { } given
                    ? throw new UsageException(
                        $"{given.Name} needs a location, as in `{terminal.Command} backup ./backups`. A node's own backups follow its settings."
                    )
                    : await OrderAsync(shared, terminal, parsed, cancellationToken);
            }

            if (parsed.GetValue(arguments.Place) is { Length: > 0 } word && word.All(char.IsAsciiLetter) && !Directory.Exists(word))
            {
                throw new UsageException(
                    $"'{word}' is not list, verify, prune or remove. For a new directory with this name, write ./{word}."
                );
            }

            var cluster = new RetryingCluster(client, parsed.GetValue(retryFor)!.Value, TimeProvider.System);
            var archive = arguments.ArchiveOf(parsed, (await client.BackupStateAsync(cancellationToken)).Cluster);
            var keys = parsed.GetValue(prefix) ?? "";
            var run = parsed.GetValue(resume) ? await BackupRun.ResumeAsync(cluster, archive, keys, cancellationToken) : null;
            if (run is not null)
            {
                terminal.Error.WriteLine($"Resuming the backup of {BackupTexts.Time(run.Begun)}: it may lack later writes.");
            }

            run ??= await BackupRun.BeginAsync(cluster, archive, keys, parsed.GetValue(full), cancellationToken);
            var finishing = run.FinishAsync(cancellationToken);
            try
            {
                await BackupProgressBar.ShowAsync(terminal, "Backing up", finishing, () => run.Progress);
            }
            catch
            {
                terminal.Error.WriteLine(
                    $"The backup {run.Id} is not finished; earlier backups are intact. To continue, run the same command with --resume."
                );
                throw;
            }

            await terminal.WarnAsync(BackupTexts.Doubts(await finishing));
            return await ReportAsync(terminal, (await finishing).Summary, $"{archive}", parsed.GetValue(shared.Json));
        });
        return command;
    }

    // Only the node that makes the backup knows how far it is.
    private static async Task<int> OrderAsync(
        SharedOptions shared,
        Terminal terminal,
        ParseResult parsed,
        CancellationToken cancellationToken
    )
    {
        var options = shared.ClientOptions(parsed);
        for (var index = 0; ; index++)
        {
            using var node = new BackupClient(options with { Nodes = [options.Nodes[index]] });
            BackupState state;
            try
            {
                state = await node.BackupStateAsync(cancellationToken);
            }
            catch (BackupException problem) when (problem.IsTransient && index + 1 < options.Nodes.Count)
            {
                continue;
            }

            var ordered = state.Now;
            await BackupProgressBar.ShowAsync(terminal, $"{state.Node} is backing up", WatchAsync(), () =>
                state.Schedule?.Running ?? new(0, 0, 0)
            );
            return
                state.Schedule is { Problem: null } schedule && Array.Find(schedule.Backups, backup => backup.Begun >= ordered) is { } made
                ? await ReportAsync(terminal, made, schedule.Place, parsed.GetValue(shared.Json))
                : throw new BackupException($"The backup by {state.Node} failed: {state.Schedule?.Problem ?? "the node was restarted."}");

            // A backup that was begun before the order may lack writes, so another follows it.
            async Task WatchAsync()
            {
                await WaitAsync();
                state = await node.BeginBackupAsync(cancellationToken);
                await WaitAsync();
            }

            async Task WaitAsync()
            {
                while (state.Schedule?.Running is not null)
                {
                    await Task.Delay(BetweenLooks, TimeProvider.System, cancellationToken);
                    state = await node.BackupStateAsync(cancellationToken);
                }
            }
        }
    }

    private static async Task<int> ReportAsync(Terminal terminal, BackupSummary backup, string place, bool asJson)
    {
        await terminal.PrintAsync(asJson, backup, BackupTexts.Made(backup, place));
        return backup.IncompleteSlots == 0 ? ExitCode.Done : ExitCode.Unavailable;
    }
}
