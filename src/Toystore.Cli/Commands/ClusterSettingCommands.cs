using System.CommandLine;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore cluster settings</c> and <c>set</c>: show and change the settings that belong to the cluster.</summary>
internal static class ClusterSettingCommands
{
    public static Command Show(SharedOptions shared, Terminal terminal)
    {
        var command = new Command("settings", "Show the settings that `toystore cluster set` changes.");
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            if ((await client.StatusAsync(cancellationToken)).Settings is not { } settings)
            {
                terminal.Error.WriteLine("The cluster has no settings until it is upgraded: see `toystore cluster upgrade`.");
                return ExitCode.Failed;
            }

            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, settings);
                return ExitCode.Done;
            }

            foreach (var (name, value) in settings)
            {
                terminal.Output.WriteLine($"{name} {value}");
            }

            return ExitCode.Done;
        });
        return command;
    }

    public static Command Set(SharedOptions shared, Terminal terminal)
    {
        var name = new Argument<string>("SETTING") { Description = "order or without-majority." };
        var value = new Argument<string>("VALUE")
        {
            Description =
                "For order: all makes Redis commands atomic and ordered across slots; slot promises less, and lets more nodes serve more. "
                + "For without-majority: merge lets plain and merging Redis writes go on, and refuse does not.",
        };
        var command = new Command("set", "Change a setting of the whole cluster, while it runs.") { name, value };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var change = new ClusterChange("set") { Setting = parsed.GetValue(name), Value = parsed.GetValue(value) };
            var report = await client.ChangeAsync(new ChangeOrder([change]), cancellationToken);
            return await PrintAsync(terminal, report, parsed.GetValue(shared.Json));
        });
        return command;
    }

    /// <summary>Prints the report of a change that moves no data, and returns the exit code.</summary>
    public static async Task<int> PrintAsync(Terminal terminal, ChangeReport report, bool asJson)
    {
        if (asJson)
        {
            await Json.PrintAsync(terminal, report);
        }
        else
        {
            (report.Done ? terminal.Output : terminal.Error).WriteLine(report.Summary);
        }

        return report.Done ? ExitCode.Done : ExitCode.Failed;
    }
}
