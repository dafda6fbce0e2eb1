using Toystore.Core;

namespace Toystore.Cli.Moving.Directories;

/// <summary>
/// Writes the files below a directory into the store. A write that failed for the moment, or whose outcome is unknown, is retried under the
/// same request id, so that it counts as one write however often it arrives. The file of a collection is written page by
/// page. Its elements have names, so they too can be sent twice.
/// </summary>
internal sealed class Importer(IToystore store, MoveOptions options, WriteOptions writes, QueueImport queues, DirectoryReport report)
{
    /// <summary>The size above which only one value is in memory at a time, however many files are imported in parallel.</summary>
    private const int LargeFileBytes = 16 << 20;

    private readonly Retries _retries = new(options.RetryFor, report.Tally);
    private readonly Dictionary<string, Key> _collections = new(StringComparer.Ordinal); // by file

    /// <summary>
    /// Returns the files to import, as paths relative to the directory. Links are skipped, because they may lead anywhere, even in circles;
    /// so are pipes, sockets and devices. A file or directory that cannot be read, or whose name is not UTF-8, is recorded as a failure in
    /// the report, and the search continues.
    /// </summary>
    public List<string> Find()
    {
        var found = new List<string>();
        var pending = new Stack<string>([""]);
        while (pending.TryPop(out var directory))
        {
            var garbled = new HashSet<string>(StringComparer.Ordinal);
            Try(directory, () =>
            {
                var entries = new DirectoryInfo(Path.Combine(options.Directory, directory)).EnumerateFileSystemInfos(
                    "*",
                    new EnumerationOptions { AttributesToSkip = 0, IgnoreInaccessible = false }
                );
                foreach (var entry in entries)
                {
                    var path = Path.Combine(directory, entry.Name);
                    Try(path, () => Sort(entry, path, garbled, found, pending));
                }
            });
        }

        found.Sort(StringComparer.Ordinal);
        return found;
    }

    /// <summary>Imports all these files. Failures are recorded in the report.</summary>
    /// <exception cref="MoveStoppedException">A work queue cannot be imported.</exception>
    public async Task RunAsync(IReadOnlyList<string> files, CancellationToken cancellationToken)
    {
        using var large = new SemaphoreSlim(1);
        report.FilesExpected = files.Count;
        foreach (var file in files)
        {
            await ExpectAsync(file, cancellationToken);
        }

        await queues.PlanAsync(cancellationToken);
        await options.ForEachAsync(files, file => ImportAsync(file, large, cancellationToken), cancellationToken);
        await queues.WriteAsync(
            report.Tally,
            (key, reason) => report.Failed(MoveReport.Show(options.NameOf(key)), reason),
            cancellationToken
        );
    }

    private static bool IsOfFile(Exception problem) => problem is IOException or UnauthorizedAccessException or InvalidDataException;

    private async Task ExpectAsync(string file, CancellationToken cancellationToken)
    {
        try
        {
            var path = Path.Combine(options.Directory, file);
            if (CollectionFile.IsAt(path))
            {
                var (key, page) = await CollectionFile
                    .PagesAsync(path, options.Prefix, file, cancellationToken)
                    .FirstAsync(cancellationToken);
                _collections[file] = key;
                queues.Expect(key, page.Type);
            }
        }
        catch (Exception e) when (IsOfFile(e))
        {
            // The import of the file reports it.
        }
    }

    // The header of a collection has its key if the path cannot say it.
    private Key? KeyOf(string file) =>
        _collections.TryGetValue(file, out var key) ? key
        : file.EndsWith(CollectionFile.Suffix, StringComparison.Ordinal)
            ? FileNames.KeyOf(options.Prefix, file[..^CollectionFile.Suffix.Length])
        : FileNames.KeyOf(options.Prefix, file);

    private void Sort(FileSystemInfo entry, string path, HashSet<string> garbled, List<string> found, Stack<string> pending)
    {
        // The runtime shows bytes of a name that are not UTF-8 as U+FFFD. Under that name it then finds nothing, or another file that
        // really has it.
        var isGarbled = entry.Name.Contains('\uFFFD', StringComparison.Ordinal);
        if (!entry.Exists || (isGarbled && !garbled.Add(entry.Name)))
        {
            var rename =
                $"its name is not UTF-8: rename the {(entry is DirectoryInfo ? "directory, since nothing in it was imported" : "file")} (convmv does that for many at once)";
            report.Failed(path, isGarbled ? rename : "it was removed during the import, or its path is longer than the system allows");
        }
        else if (entry.Attributes.HasFlag(FileAttributes.ReparsePoint))
        {
            report.Tally.Skip();
        }
        else if (entry is DirectoryInfo)
        {
            pending.Push(path);
        }
        else if (((FileInfo)entry).Length == 0 && FileKind.IsSpecial(entry.FullName))
        {
            report.Tally.Skip(); // reading a pipe would wait for its writer
        }
        else
        {
            found.Add(path);
        }
    }

    private void Try(string path, Action look)
    {
        try
        {
            look();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            report.Failed(path.Length == 0 ? options.Directory : path, e.Message);
        }
    }

    private async Task ImportAsync(string file, SemaphoreSlim large, CancellationToken cancellationToken)
    {
        try
        {
            var path = Path.Combine(options.Directory, file);
            if (KeyOf(file) is { } key && queues.Skips(key))
            {
                report.Tally.Skip();
            }
            else if (CollectionFile.IsAt(path))
            {
                await ImportCollectionAsync(file, path, cancellationToken);
            }
            else
            {
                await ImportValueAsync(file, path, large, cancellationToken);
            }
        }
        catch (Exception e) when (IsOfFile(e))
        {
            report.Failed(file, e.Message);
            if (KeyOf(file) is { } key)
            {
                queues.NoteUnread(key);
            }
        }
    }

    // The file is read twice, so that a damaged one replaces nothing.
    private async Task ImportCollectionAsync(string file, string path, CancellationToken cancellationToken)
    {
        var pages = CollectionFile.PagesAsync(path, options.Prefix, file, cancellationToken);
        var expiresAt = (await pages.LastAsync(cancellationToken)).Page.ExpiresAt;
        if (expiresAt <= TimeProvider.System.GetUtcNow())
        {
            report.Tally.Skip();
            return; // writing it would only delete what the key holds
        }

        var isFirst = true;
        var isOfQueue = false;
        await foreach (var (key, page) in pages.Where(static each => each.Page.Elements.Count > 0))
        {
            isOfQueue = queues.TryKeep(key, page.Type, expiresAt, isFirst, page.Elements);
            if (isOfQueue)
            {
                isFirst = false;
                continue;
            }

            var how = new ElementWriteOptions
            {
                Replaces = isFirst,
                ExpiresAt = expiresAt,
                IsRaw = page.IsRaw,
            };
            var outcome = await _retries.AddAsync(store, key, page.Type, page.Elements, how, cancellationToken);
            if (outcome is not ElementWriteOutcome.Done)
            {
                var rest = isFirst ? "" : " The key holds only a part of the collection: import it again.";
                report.Failed(file, ReasonOf(outcome.AsFailure()) + rest);
                return;
            }

            isFirst = false;
        }

        if (!isOfQueue)
        {
            report.Tally.Done(new FileInfo(path).Length);
        }
    }

    // Stops the import if every further file would be one more failed login.
    private static string ReasonOf(WriteOutcome failure) =>
        failure is WriteOutcome.Invalid(var problem) && OutcomeSentences.RefusesClient(problem)
            ? throw new UsageException(problem)
            : OutcomeSentences.Of(failure).Sentence;

    private async Task ImportValueAsync(string file, string path, SemaphoreSlim large, CancellationToken cancellationToken)
    {
        if (FileNames.KeyOf(options.Prefix, file) is not { } key)
        {
            report.Failed(file, $"with the prefix, its path is longer than the {Key.BytesMax} bytes that a key can have");
            return;
        }

        var length = new FileInfo(path).Length;
        if (length > ReadLimits.ValueBytesMax)
        {
            report.Failed(file, ReadLimits.ValueTooLarge);
            return;
        }

        if (length > LargeFileBytes)
        {
            await large.WaitAsync(cancellationToken);
        }

        try
        {
            var bytes = await File.ReadAllBytesAsync(path, cancellationToken);
            var outcome = await _retries.PutAsync(store, key, new Value(bytes), writes, cancellationToken);
            if (outcome is WriteOutcome.Done)
            {
                report.Tally.Done(bytes.Length);
            }
            else
            {
                report.Failed(file, ReasonOf(outcome));
            }
        }
        finally
        {
            if (length > LargeFileBytes)
            {
                large.Release();
            }
        }
    }
}
