using System.Collections.Concurrent;

namespace Toystore.Cli.Moving.Directories;

/// <summary>
/// The account of an import or export of a directory. Unlike a <see cref="MoveReport"/>, which groups keys by reason, it lists every file
/// that failed, or was renamed or deleted, so that a script can deal with each.
/// </summary>
internal sealed class DirectoryReport
{
    private readonly ConcurrentQueue<Failure> _failures = new();
    private readonly ConcurrentQueue<Rename> _renames = new();
    private readonly List<string> _deletions = [];

    public Tally Tally { get; } = new("file");

    /// <summary>The number of files to move; null if that is unknown.</summary>
    public int? FilesExpected { get; set; }

    /// <summary>Records a file or key that was not moved.</summary>
    public void Failed(string file, string reason) => _failures.Enqueue(new Failure(file, reason));

    /// <summary>Records a key whose file has another name.</summary>
    public void Renamed(string key, string file) => _renames.Enqueue(new Rename(key, file));

    /// <summary>Records a file that was deleted before the export, because the cluster lacks its key.</summary>
    public void Deleted(string file) => _deletions.Add(file);

    /// <summary>Runs the move with its progress, and prints the report, also if the move was stopped. Returns the exit code.</summary>
    public async Task<int> RunAsync(Terminal terminal, bool json, Func<CancellationToken, Task> move, CancellationToken cancellationToken)
    {
        var begun = TimeProvider.System.GetTimestamp();
        MoveStoppedException? stopped = null;
        try
        {
            await ProgressBar.ShowAsync(terminal, move(cancellationToken), Describe, cancellationToken);
        }
        catch (MoveStoppedException e)
        {
            stopped = e;
        }

        await PrintAsync(terminal, json, TimeProvider.System.GetElapsedTime(begun).TotalSeconds);
        if (stopped is not null)
        {
            terminal.Error.WriteLine(stopped.Message);
        }

        return stopped?.ExitCode ?? (_failures.IsEmpty ? ExitCode.Done : ExitCode.Failed);
    }

    private (double? Part, string Text) Describe(double seconds) =>
        (
            (Tally.Moved + _failures.Count) / (double?)(FilesExpected is 0 ? 1 : FilesExpected),
            FormattableString.Invariant($"{Tally.Progress(FilesExpected, seconds)}, {_failures.Count:N0} failed")
        );

    private async Task PrintAsync(Terminal terminal, bool json, double seconds)
    {
        var renames = _renames.OrderBy(static rename => rename.File, StringComparer.Ordinal).ToList();
        var failures = _failures.OrderBy(static failure => failure.File, StringComparer.Ordinal).ToList();
        if (json)
        {
            var document = new
            {
                Files = Tally.Moved,
                Tally.Bytes,
                Tally.Retries,
                Tally.Skipped,
                Seconds = seconds,
                Renames = renames,
                Failures = failures,
                Deletions = _deletions,
            };
            await Json.PrintAsync(terminal, document);
            return;
        }

        await terminal.WarnAsync(_deletions.Select(static file => $"{file}: deleted, because the cluster lacks its key"));
        await terminal.WarnAsync(renames.Select(static rename => $"{rename.Key}: written as {rename.File}"));
        await terminal.WarnAsync(failures.Select(static failure => $"{failure.File}: {failure.Reason}"));
        var links = Tally.Skipped == 0 ? "" : $", {Tally.Skipped} skipped (links, special files, expired collections and skipped queues)";
        var failed = failures.Count == 0 ? "" : $", {failures.Count} FAILED (listed on standard error)";
        terminal.Output.WriteLine($"{Tally.Summary(seconds)}{links}{failed}");
    }

    private sealed record Failure(string File, string Reason);

    private sealed record Rename(string Key, string File);
}
