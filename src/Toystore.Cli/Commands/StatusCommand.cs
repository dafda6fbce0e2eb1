using System.CommandLine;
using Toystore.Cli.Status;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore status</c>: shows the cluster as one node sees it, once or continuously.</summary>
internal static class StatusCommand
{
    /// <summary>The timeout of a request. The asked node itself waits a second for the others, so this must be longer.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(3);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var watch = new Option<bool>("--watch")
        {
            Description =
                "Keep updating until Ctrl-C. If the output is not a terminal, print the status whenever it changes; "
                + "with --json, one line each time.",
        };
        var interval = Durations.Option("--interval", "How often to refresh; only with --watch. [default: 1s]");
        var command = new Command(
            "status",
            "Show the members and their health. Exit code 1 if one has a problem; 0 when --watch is ended by Ctrl-C."
        )
        {
            watch,
            interval,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var json = parsed.GetValue(shared.Json);
            if (parsed.GetValue(watch))
            {
                var options = shared.ClientOptions(parsed);
                using var source = new StatusSource(
                    parsed.GetValue(shared.Timeout) is null ? options with { Timeout = WaitTimeout } : options
                );
                await new StatusWatch(terminal, source, parsed.GetValue(interval) ?? TimeSpan.FromSeconds(1)).RunAsync(
                    json,
                    cancellationToken
                );
                return ExitCode.Done;
            }

            if (parsed.GetValue(interval) is not null)
            {
                throw new UsageException("--interval needs --watch.");
            }

            using var client = shared.Connect(parsed);
            var status = await client.StatusAsync(cancellationToken);
            if (json)
            {
                await Json.PrintAsync(terminal, status);
            }
            else
            {
                terminal.Tables.Write(StatusTables.Of(status));
            }

            return status.Healthy ? ExitCode.Done : ExitCode.Failed;
        });
        return command;
    }
}
