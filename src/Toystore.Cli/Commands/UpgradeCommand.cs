using System.CommandLine;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore cluster upgrade</c>: shows whether all members support the newest level, and raises the cluster to it. Nodes of this
/// release do that by themselves, so an operator needs it only to go on without a member.
/// </summary>
internal static class UpgradeCommand
{
    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var finish = new Option<bool>("--finish")
        {
            Description =
                "Raise the cluster to the newest level that the contacted node supports. "
                + "After that, no node can go back to a release that does not know the level.",
        };
        var cancel = new Option<bool>("--cancel")
        {
            Description =
                "Withdraw a --finish whose outcome is unknown. "
                + "Nodes of this release still raise the level as soon as all members answer.",
        };
        var without = new Option<string[]>("--without")
        {
            Description = "With --finish: do not wait for this member; repeatable. It can return once it runs this release.",
            HelpName = "ID",
        };
        var command = new Command(
            "upgrade",
            "Show the cluster's level, and whom its upgrade waits for. The nodes raise an old level by themselves once all members answer, "
                + "and serve no clients until then. If a member is gone, use --finish --without ID."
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
            if (!parsed.GetValue(finish) && !parsed.GetValue(cancel))
            {
                var text = status.Upgrade?.Summary ?? $"The cluster is at level {status.Level}, the newest that {status.Asked} knows.";
                await terminal.PrintAsync(parsed.GetValue(shared.Json), new { status.Level, status.Upgrade }, text);
                return ExitCode.Done;
            }

            var members = status.Members.Select(static member => member.Id).ToList();
            if (parsed.GetValue(without)?.Except(members).FirstOrDefault() is { } stranger)
            {
                throw new UsageException($"{stranger} is not a member: the cluster has {string.Join(", ", members)}.");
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
