using System.CommandLine;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary>
/// The common part of all verbs that change the cluster. They make their change at once; with <c>--plan</c> they only show its effects. A
/// change that cannot be undone also needs <c>--yes</c>: without it, the plan is shown and nothing is changed.
/// </summary>
internal sealed class ChangeVerb(SharedOptions shared, Terminal terminal)
{
    private readonly Option<bool> _plan = new("--plan")
    {
        Description = "Change nothing. Show what would move, how much, how long it would take, and what would be at risk.",
    };
    private readonly Option<bool> _watch = new("--watch") { Description = "Wait until the data has moved, and show the progress." };
    private readonly Option<bool> _yes = new("--yes")
    {
        Description = "Confirm a change that cannot be undone: removing a member or a lost region.",
    };
    private readonly Option<bool> _crowded = new("--allow-crowded-zones")
    {
        Description = "Allow more copies of a key in one zone than there are now.",
    };
    private readonly Option<bool> _stopped = new("--stopped")
    {
        Description = "Confirm that the removed members are stopped, and will not start again before their data directories are emptied.",
    };
    private readonly Option<bool> _lost = new("--accept-lost-writes")
    {
        Description = "Accept the loss of acknowledged writes that only the removed members hold.",
    };

    /// <summary>Makes a command carry out the changes that <paramref name="read"/> finds on its line.</summary>
    public Command Makes(Command command, Func<ParseResult, IReadOnlyList<ClusterChange>> read)
    {
        AddOptions(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            return await ChangeAsync(client, parsed, read(parsed), cancellationToken);
        });
        return command;
    }

    /// <summary>Makes a command cancel the last change.</summary>
    public Command Cancels(Command command)
    {
        AddOptions(command);
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            // First ask which changes would undo the last one: an order for these very changes can be repeated if its answer is lost.
            using var client = shared.Connect(parsed);
            var back = await client.ChangeAsync(OrderOf(parsed, [new ClusterChange("cancel")]) with { PlanOnly = true }, cancellationToken);
            return back.Done && !parsed.GetValue(_plan)
                ? await ChangeAsync(client, parsed, back.Changes, cancellationToken)
                : await PrintAsync(parsed, back);
        });
        return command;
    }

    /// <summary>Carries out changes for a command that has the options, and returns its exit code.</summary>
    public async Task<int> ChangeAsync(
        ToystoreHttpClient client,
        ParseResult parsed,
        IReadOnlyList<ClusterChange> changes,
        CancellationToken cancellationToken
    )
    {
        if (IsFailover(changes) && !parsed.GetValue(_plan))
        {
            return await FailOverAsync(client, parsed, changes[0], cancellationToken);
        }

        var lacksYes = changes.Any(change => change.What == "remove" || change.Lost) && !parsed.GetValue(_yes);
        var order = OrderOf(parsed, changes) with { PlanOnly = parsed.GetValue(_plan) || lacksYes };
        var report = await client.ChangeAsync(order, cancellationToken);
        var exitCode = await PrintAsync(parsed, report);
        if (exitCode != ExitCode.Done || parsed.GetValue(_plan))
        {
            return exitCode;
        }

        if (lacksYes && report.Plan is not null)
        {
            terminal.Error.WriteLine(
                "Nothing was changed, because a removal cannot be undone: the data of a removed member counts as lost. "
                    + "Add --yes to confirm, or let the member leave if it still runs."
            );
            return ExitCode.Failed;
        }

        return parsed.GetValue(_watch)
            ? await new MovesWatch(shared, terminal, parsed).RunAsync(report.Epoch, cancellationToken)
            : ExitCode.Done;
    }

    private async Task<int> FailOverAsync(
        ToystoreHttpClient client,
        ParseResult parsed,
        ClusterChange removal,
        CancellationToken cancellationToken
    )
    {
        var order = OrderOf(parsed, [removal]);
        if (!parsed.GetValue(_yes))
        {
            var planned = await client.ChangeAsync(order with { PlanOnly = true }, cancellationToken);
            if (
                await PrintAsync(parsed, planned) != ExitCode.Done
                || (planned.Plan is not null && !await ConfirmAsync(removal, cancellationToken))
            )
            {
                return ExitCode.Failed;
            }
        }

        var report = await client.ChangeAsync(order, cancellationToken);
        return await PrintAsync(parsed, report) == ExitCode.Done
            ? await new MovesWatch(shared, terminal, parsed).RunAsync(report.Epoch, cancellationToken)
            : ExitCode.Failed;
    }

    private async Task<bool> ConfirmAsync(ClusterChange removal, CancellationToken cancellationToken)
    {
        if (terminal.Typed)
        {
            terminal.Error.Write($"This cannot be undone. To give up {removal.Region} and these writes, type its name: ");
            using var typed = new StreamReader(terminal.OpenInput());
            if ((await typed.ReadLineAsync(cancellationToken))?.Trim() == removal.Region)
            {
                return true;
            }
        }

        terminal.Error.WriteLine("Nothing was changed, because a removal cannot be undone. Add --yes to confirm.");
        return false;
    }

    // The operator confirms the removal of a lost region after seeing which writes can be lost, so it needs no second flag.
    private static bool IsFailover(IReadOnlyList<ClusterChange> changes) => changes is [{ What: "remove-region", Lost: true }];

    private ChangeOrder OrderOf(ParseResult parsed, IReadOnlyList<ClusterChange> changes) =>
        new(changes)
        {
            CrowdedZones = parsed.GetValue(_crowded),
            StoppedForGood = parsed.GetValue(_stopped),
            LostWrites = parsed.GetValue(_lost) || IsFailover(changes),
        };

    private async Task<int> PrintAsync(ParseResult parsed, ChangeReport report)
    {
        if (parsed.GetValue(shared.Json))
        {
            if (parsed.GetValue(_watch) || IsFailover(report.Changes))
            {
                await Json.PrintLineAsync(terminal, report);
            }
            else
            {
                await Json.PrintAsync(terminal, report);
            }

            return report.Done ? ExitCode.Done : ExitCode.Failed;
        }

        if (report.Plan is { Copies: > 0 } plan)
        {
            terminal.Tables.Write(ClusterTables.Of(plan));
            terminal.Output.WriteLine(ClusterTables.Sentence(plan));
        }

        await terminal.WarnAsync(report.Plan?.Risks ?? []);
        (report.Done ? terminal.Output : terminal.Error).WriteLine(report.Summary);
        return report.Done ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Adds the options of all changes to a command.</summary>
    public void AddOptions(Command command)
    {
        foreach (var option in (Option[])[_plan, _watch, _yes, _crowded, _stopped, _lost])
        {
            command.Add(option);
        }
    }
}
