namespace Toystore.Cli.Moving;

/// <summary>Runs a move with its progress on the terminal, and prints its report.</summary>
internal static class MoveProgress
{
    private const int NamesShown = 10;

    /// <summary>
    /// Moves all keys and returns the exit code. The summary, or the JSON, goes to <paramref name="output"/>, also if the move was stopped.
    /// </summary>
    public static async Task<int> RunAsync(
        Terminal terminal,
        TextWriter output,
        bool json,
        IAsyncEnumerable<KeyPart> source,
        IKeySink sink,
        MoveReport report,
        CancellationToken cancellationToken
    )
    {
        var time = TimeProvider.System;
        string? stopped = null;
        int? exitCode = null;
        var begun = time.GetTimestamp();
        try
        {
            await using (sink)
            {
                var work = Mover.RunAsync(source, sink, report, time, cancellationToken);
                await ProgressBar.ShowAsync(terminal, work, seconds => Describe(report, seconds), cancellationToken);
            }
        }
        catch (IOException e)
        {
            stopped = e.Message;
            exitCode = (e as MoveStoppedException)?.ExitCode ?? ExitCode.Failed;
        }

        var tally = report.Tally;
        var leftOut = report.LeftOut;
        var seconds = time.GetElapsedTime(begun).TotalSeconds;
        if (json)
        {
            var document = new
            {
                Keys = tally.Moved,
                tally.Bytes,
                tally.Retries,
                Expired = tally.Skipped,
                Seconds = seconds,
                LeftOut = leftOut,
                report.Remarks,
                Stopped = stopped,
            };
            output.WriteLine(Json.Text(document));
        }
        else
        {
            var lines = report.Remarks.Select(remark => Line("Note", remark)).Concat(leftOut.Select(lost => Line("Left out", lost)));
            await terminal.WarnAsync(stopped is null ? lines : lines.Append(stopped));
            var expired = tally.Skipped == 0 ? "" : $", {tally.Skipped} expired";
            var failed = leftOut.Count == 0 ? "" : $", {leftOut.Sum(static lost => lost.Count)} LEFT OUT (listed on standard error)";
            output.WriteLine($"{(stopped is null ? "" : "STOPPED after ")}{tally.Summary(seconds)}{expired}{failed}");
        }

        return exitCode ?? (leftOut.Count == 0 ? ExitCode.Done : ExitCode.Failed);
    }

    private static string Line(string kind, Finding finding)
    {
        var names = finding.Names.Take(NamesShown).ToList();
        var more = finding.Count > names.Count ? $" and {finding.Count - names.Count} more" : "";
        return $"{kind} ({finding.Count}): {finding.Reason}{(names.Count == 0 ? "" : $"\n  {string.Join(", ", names)}{more}")}";
    }

    private static (double? Part, string Text) Describe(MoveReport report, double seconds)
    {
        if (report.Checked is { } part)
        {
            return (part, FormattableString.Invariant($"Checking the file: {part:P0}"));
        }

        var tally = report.Tally;
        var all = report.KeysExpected;
        var leftOut = report.LeftOut.Sum(static lost => lost.Count);
        return (
            (tally.Moved + tally.Skipped) / (double?)(all is 0 ? 1 : all),
            FormattableString.Invariant($"{tally.Progress(all, seconds)}, {leftOut:N0} left out")
        );
    }
}
