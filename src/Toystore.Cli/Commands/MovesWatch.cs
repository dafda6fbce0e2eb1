using System.CommandLine;
using System.Globalization;
using Spectre.Console;
using Toystore.Client;

namespace Toystore.Cli.Commands;

/// <summary>
/// Waits until the data have moved to the owners that the last change gave them: on a terminal with a progress bar, elsewhere with a line
/// whenever something has changed.
/// </summary>
internal sealed class MovesWatch(SharedOptions shared, Terminal terminal, ParseResult parsed)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The longest time without an answer from any node: a leaving node is stopped some day, and others restart.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private readonly bool _json = parsed.GetValue(shared.Json);
    private int _most;
    private string _said = "";

    /// <summary>
    /// Returns when all data are where they belong, or <c>--timeout</c> has passed. <paramref name="epoch"/> is the topology of the change;
    /// a report of an older one is ignored, because its node has not heard of the change.
    /// </summary>
    public async Task<int> RunAsync(string? epoch, CancellationToken cancellationToken)
    {
        using var client = shared.ConnectToWait(parsed);
        var end =
            !terminal.Interactive || _json
                ? await WaitAsync(client, epoch, SayAsync, cancellationToken)
                : await DrawAsync(client, epoch, cancellationToken);
        if (end is null)
        {
            terminal.Error.WriteLine("Not all data has moved in time. The moves continue: `toystore cluster moves` shows their progress.");
            return ExitCode.Unavailable;
        }

        // After a progress bar, the summary has not been printed yet.
        if (_said != end.Summary)
        {
            terminal.Output.WriteLine(end.Summary);
        }

        return ExitCode.Done;
    }

    private Task<MovesReport?> DrawAsync(ToystoreHttpClient client, string? epoch, CancellationToken cancellationToken) =>
        terminal
            .Progress.Progress()
            .AutoClear(true)
            .Columns(new SpinnerColumn(), new ProgressBarColumn(), new TaskDescriptionColumn { Alignment = Justify.Left })
            .StartAsync(context =>
            {
                var bar = context.AddTask("Asking", maxValue: 1);
                return WaitAsync(client, epoch, report => Draw(bar, report), cancellationToken);
            });

    // Returns null if the time is up.
    private async Task<MovesReport?> WaitAsync(
        ToystoreHttpClient client,
        string? epoch,
        Func<MovesReport, Task> show,
        CancellationToken cancellationToken
    )
    {
        var time = TimeProvider.System;
        var begun = time.GetTimestamp();
        var heard = time.GetTimestamp();
        while (true)
        {
            MovesReport? report = null;
            try
            {
                report = await client.MovesAsync(cancellationToken);
                heard = time.GetTimestamp();
            }
            catch (ClusterUnreachableException) when (time.GetElapsedTime(heard) < SilenceMax)
            {
                // asked again below
            }

            if (report is not null && !IsOlder(report.Epoch, epoch))
            {
                _most = Math.Max(_most, report.Copies);
                await show(report);
                if (report.Settled)
                {
                    return report;
                }
            }

            if (time.GetElapsedTime(begun) >= parsed.GetValue(shared.Timeout))
            {
                return null;
            }

            await Task.Delay(Interval, time, cancellationToken);
        }
    }

    private async Task SayAsync(MovesReport report)
    {
        if (_said != report.Summary)
        {
            _said = report.Summary;
            if (_json)
            {
                await Json.PrintLineAsync(terminal, report);
            }
            else
            {
                terminal.Output.WriteLine(report.Summary);
            }

            await terminal.Output.FlushAsync();
        }
    }

    private Task Draw(ProgressTask bar, MovesReport report)
    {
        bar.MaxValue = Math.Max(1, _most);
        bar.Value = _most - report.Copies;
        var left = report.Seconds is { } seconds ? $", about {Figures.Duration(Math.Ceiling(seconds))} left" : "";
        bar.Description = Markup.Escape(
            $"{Figures.Count(_most - report.Copies)} of {Figures.Count(_most)} {(_most == 1 ? "copy" : "copies")}, {Figures.Bytes(report.Bytes)} to come{left}. {string.Join(" ", report.WaitsFor)}"
        );
        return Task.CompletedTask;
    }

    // Epochs of different lineages cannot be compared.
    private static bool IsOlder(string? epoch, string? wanted) =>
        epoch?.Split('.') is [var lineage, var number]
        && wanted?.Split('.') is [var wantedLineage, var wantedNumber]
        && lineage == wantedLineage
        && ulong.Parse(number, CultureInfo.InvariantCulture) < ulong.Parse(wantedNumber, CultureInfo.InvariantCulture);
}
