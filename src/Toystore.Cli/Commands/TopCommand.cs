using System.CommandLine;
using Toystore.Cli.Status;
using Toystore.Cli.Top;

namespace Toystore.Cli.Commands;

/// <summary><c>toystore top</c>: shows the load of the nodes, redrawn every two seconds.</summary>
internal static class TopCommand
{
    /// <summary>The timeout of a request. The asked node itself waits a second for the others, so this must be longer.</summary>
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(3);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var once = new Option<bool>("--once") { Description = "Print once and exit. This is the default if the output is not a terminal." };
        var interval = Durations.Option("--interval", "How often to refresh.", TimeSpan.FromSeconds(2));
        var command = new Command(
            "top",
            "Show each node's activity: requests, latencies, CPU, memory, disk, hints and moves. Press q or Ctrl-C to quit."
        )
        {
            once,
            interval,
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            var json = parsed.GetValue(shared.Json);
            var options = shared.ClientOptions(parsed);
            var time = TimeProvider.System;
            using var status = new StatusSource(parsed.GetValue(shared.Timeout) is null ? options with { Timeout = WaitTimeout } : options);
            var source = new TopSource(status, time);
            if (terminal.Live && !json && !parsed.GetValue(once))
            {
                await new TopWatch(terminal, source, parsed.GetValue(interval)!.Value, time).RunAsync(cancellationToken);
                return ExitCode.Done;
            }

            var seen = await source.AskAsync(cancellationToken);
            if (seen.Status.Remark is { } remark)
            {
                terminal.Error.WriteLine(remark);
            }

            if (seen.Status.Status is null)
            {
                return ExitCode.Unavailable;
            }

            if (json)
            {
                await Json.PrintAsync(
                    terminal,
                    new
                    {
                        seen.Status.Status,
                        seen.Moves,
                        seen.History,
                    }
                );
            }
            else
            {
                terminal.Tables.Write(TopPicture.Of(seen, null, terminal.Tables.Profile.Width));
            }

            return ExitCode.Done;
        });
        return command;
    }
}
