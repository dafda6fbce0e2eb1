using System.CommandLine;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore cluster upgrade</c>: shows whether all members know the next level of the cluster, and raises the cluster to it.
/// </summary>
internal static class UpgradeCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var finish = new Option<bool>("--finish")
        {
            Description =
                "Raise the cluster to the newest level that the contacted node supports. "
                + "After that, no node can go back to an earlier release.",
        };
        var cancel = new Option<bool>("--cancel")
        {
            Description = "Make sure that the cluster stays at its level, after a --finish whose outcome is unknown.",
        };
        var without = new Option<string[]>("--without")
        {
            Description = "Continue without this member; repeatable. It stays out of the cluster until it is upgraded.",
            HelpName = "ID",
        };
        var command = new Command(
            "upgrade",
            "Show whether the upgrade of the cluster can be finished, and finish it. Upgrade the nodes one by one first."
        )
        {
            finish,
            cancel,
            without,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            if (parsed.GetValue(finish) && parsed.GetValue(cancel))
            {
                throw new UsageException("Give --finish or --cancel, not both.");
            }

            if (!parsed.GetValue(finish) && parsed.GetValue(without) is { Length: > 0 })
            {
                throw new UsageException("--without needs --finish.");
            }

            using var client = shared.Connect(parsed);
            var status = await client.StatusAsync(cancellationToken);
            if (status.Level == 0)
            {
                await terminal.Error.WriteLineAsync(
                    $"{status.Asked} runs an earlier release, which has no levels: upgrade it, or ask an upgraded node."
                );
                return ExitCode.Failed;
            }

            if (!parsed.GetValue(finish) && !parsed.GetValue(cancel))
            {
                if (parsed.GetValue(shared.Json))
                {
                    await Json.PrintAsync(terminal, new { status.Level, status.Upgrade });
                }
                else
                {
                    await terminal.Output.WriteLineAsync(
                        status.Upgrade?.Summary ?? $"The cluster is at level {status.Level}, the newest that {status.Asked} knows."
                    );
                }

                return ExitCode.Done;
            }

            var level = parsed.GetValue(finish) ? status.Upgrade?.Level ?? status.Level : status.Level;
            var report = await client.ChangeAsync(
                new ChangeOrder([new ClusterChange("level") { Level = level }]) { Without = parsed.GetValue(without) },
                cancellationToken
            );
            return await ClusterSettingCommands.PrintAsync(terminal, report, parsed.GetValue(shared.Json));
        });
        return command;
    }
}
