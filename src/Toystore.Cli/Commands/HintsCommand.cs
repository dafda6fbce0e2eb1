using System.CommandLine;
using Spectre.Console;

namespace Toystore.Cli.Commands;

/// <summary>
/// <c>toystore hints</c>: shows the hints that members keep for owners that missed writes. <c>toystore hints wait</c> returns when they are
/// delivered, and the copies have caught up with the log.
/// </summary>
internal static class HintsCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create(SharedOptions shared, Terminal terminal)
    {
        var command = new Command(
            "hints",
            "Show the hints: writes that members keep for unreachable owners, and deliver when those are back."
        )
        {
            Wait(shared, terminal),
        };
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.Connect(parsed);
            var report = await client.HintsAsync(cancellationToken);
            if (parsed.GetValue(shared.Json))
            {
                await Json.PrintAsync(terminal, report);
                return ExitCode.Done;
            }

            if (report.Kept.Count > 0)
            {
                terminal.Tables.Write(TableOf(report));
            }

            terminal.Output.WriteLine(Sentence(report));
            return ExitCode.Done;
        });
        return command;
    }

    private static Command Wait(SharedOptions shared, Terminal terminal)
    {
        var command = new Command(
            "wait",
            "Wait until all current hints have been delivered, and all members have caught up with the log. --timeout limits the wait; "
                + "exit code 4 if it expires."
        );
        command.Does(terminal, async (parsed, cancellationToken) =>
        {
            using var client = shared.ConnectToWait(parsed);
            var time = TimeProvider.System;
            var begun = time.GetTimestamp();
            var report = await client.HintsAsync(cancellationToken);
            while (true)
            {
                var passed = time.GetElapsedTime(begun);
                var ages = report.Kept.Select(static kept => kept.OldestSeconds).Concat(report.SecondsBehind?.Values ?? []);
                if (!ages.Any(seconds => seconds >= passed.TotalSeconds) && report.Unknown.Count == 0)
                {
                    var document = new { Outcome = "done", Seconds = passed.TotalSeconds };
                    await terminal.PrintAsync(parsed.GetValue(shared.Json), document, "All hints have been handed off.");
                    return ExitCode.Done;
                }

                if (passed >= parsed.GetValue(shared.Timeout))
                {
                    terminal.Error.WriteLine($"Not all hints were delivered in time. {Sentence(report)}");
                    return ExitCode.Unavailable;
                }

                await Task.Delay(Pause, time, cancellationToken);
                report = await client.HintsAsync(cancellationToken);
            }
        });
        return command;
    }

    private static Table TableOf(HintsReport report) =>
        TextTable.Of(["kept by", "for", "hints", "bytes", "oldest"], report.Kept, static kept =>
            [kept.Holder, kept.Target, Figures.Count(kept.Count), Figures.Bytes(kept.Bytes), Figures.Duration(kept.OldestSeconds)]
        );

    private static string Sentence(HintsReport report)
    {
        var unknown = report.Unknown.Count == 0 ? "" : $" {string.Join(", ", report.Unknown)} did not answer.";
        var behind = report.Behind.Any() ? $" Not yet in step with the log: {string.Join(", ", report.Behind)}." : "";
        return report.Kept.Count == 0
            ? $"No node keeps hints{(behind.Length > 0 ? "" : ": as far as is known, every owner has received all its writes")}.{behind}{unknown}"
            : FormattableString.Invariant(
                $"{report.Kept.Sum(kept => kept.Count)} {Figures.Plural(report.Kept.Sum(kept => kept.Count), "hint")} waiting for {string.Join(", ", report.Kept.Select(kept => kept.Target).Distinct().Order(StringComparer.Ordinal))}.{behind}{unknown}"
            );
    }
}
