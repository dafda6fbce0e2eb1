using System.Collections.Concurrent;
using System.Globalization;
using Toystore.Core;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Cli.Moving.Directories;

/// <summary>
/// Writes values and collections to files below a directory, and never outside it: names that would lead out are escaped or refused, and
/// links on the way are refused. A file appears under its name completely or not at all. All files are synced together at the end, which is
/// why they are no <see cref="NewFile"/>s.
/// </summary>
internal sealed class Exporter(IToystore store, MoveOptions options, ReadOptions reads, DirectoryReport report)
{
    private readonly Retries _retries = new(options.RetryFor, report.Tally);
    private readonly ConcurrentDictionary<string, bool> _written = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _safe = new(StringComparer.Ordinal);
    private int _names;

    /// <summary>Exports all keys with the prefix. Values that cannot be exported are recorded in the report.</summary>
    /// <exception cref="MoveStoppedException">The keys cannot be listed.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        PrivateDirectory.CreateUnsynced(options.Directory);
        var prefix = options.PrefixBytes;
        await foreach (var keys in _retries.ListAsync(store, prefix, cancellationToken))
        {
            await options.ForEachAsync(keys, key => ExportAsync(key, prefix.Length, cancellationToken), cancellationToken);
        }

        DurableFile.SyncAll(options.Directory);
    }

    private async Task ExportAsync(Key key, int skip, CancellationToken cancellationToken)
    {
        var shown = KeyArgument.Show(key, encoded: false, out _);
        var path = FileNames.PathOf(key, skip, out var escaped, out var reason);
        if (path is null)
        {
            report.Failed(shown, reason);
            return;
        }

        var outcome = await _retries.GetAsync(store, key, reads, cancellationToken);
        switch (outcome)
        {
            case ReadOutcome.Found { Values: [var value] } when LossOf(value, path, escaped) is { } loss:
                report.Failed(shown, $"{loss}: export it with --to FILE.jsonl");
                break;
            case ReadOutcome.Found { Values: [var value] }:
                await WriteAsync(shown, path, escaped, async file =>
                {
                    await file.WriteAsync(value.Bytes, cancellationToken);
                    return true;
                });
                break;
            case ReadOutcome.Invalid { IsCollection: true }:
                var header = CollectionFile.HeaderOf(escaped ? key.Memory[skip..] : default);
                await WriteAsync(shown, path + CollectionFile.Suffix, escaped, file =>
                    CopyAsync(key, shown, header, file, cancellationToken)
                );
                break;
            case ReadOutcome.Found { Values.Count: var count }:
                report.Failed(
                    shown,
                    $"it has {count} concurrent values: resolve them first (toystore get KEY --all), or export with --policy lww"
                );
                break;
            case ReadOutcome.NotFound:
                break; // deleted since it was listed
            default:
                report.Failed(shown, OutcomeSentences.Of(outcome).Sentence);
                break;
        }
    }

    // Returns what an import of the value's file would get wrong; null if nothing. Unlike that of a collection, the file has no header.
    private static string? LossOf(Value value, string path, bool escaped) =>
        value.ExpiresAt is not null ? "it expires, and a plain file cannot hold that"
        : value.ContentEncoding is not null ? "it has a content encoding, and a plain file cannot hold that"
        : escaped ? "no file can have this name"
        : CollectionFile.Is(path, value.Bytes.Span) ? "its file would be imported as a collection"
        : null;

    // Returns false if the collection was deleted meanwhile, or has failed.
    private async Task<bool> CopyAsync(Key key, string shown, ReadOnlyMemory<byte> header, Stream file, CancellationToken cancellationToken)
    {
        await CollectionFile.WriteAsync(file, header, cancellationToken);
        ElementReadOutcome.Page? last = null;
        do
        {
            var outcome = await _retries.NextPageAsync(store, key, last, cancellationToken);
            switch (outcome)
            {
                case ElementReadOutcome.Page page:
                    await CollectionFile.WriteAsync(file, ElementJson.Of(last = page), cancellationToken);
                    break;
                case ElementReadOutcome.NotFound:
                    return false;
                case ElementReadOutcome.Invalid { IsWrongType: true }:
                    report.Failed(shown, "it was replaced by another type while it was read: export it again");
                    return false;
                default:
                    report.Failed(shown, OutcomeSentences.Of(outcome.AsFailure()).Sentence);
                    return false;
            }
        } while (last.Next is not null);

        return true;
    }

    // The file is kept if `fill` returns true.
    private async Task WriteAsync(string shown, string path, bool escaped, Func<Stream, Task<bool>> fill)
    {
        if (!_written.TryAdd(path, true))
        {
            report.Failed(shown, $"another key already uses the file {path}");
            return;
        }

        var target = Path.Combine(options.Directory, path);
        var directory = Path.GetDirectoryName(target)!;
        var temporary = Path.Combine(
            directory,
            string.Create(CultureInfo.InvariantCulture, $".toystore-{Environment.ProcessId}-{Interlocked.Increment(ref _names)}.tmp")
        );
        try
        {
            if (LinkOnTheWay(directory) is { } link)
            {
                report.Failed(shown, $"{link} is a link and may lead out of the directory: remove it, or export elsewhere");
                return;
            }

            PrivateDirectory.CreateUnsynced(directory);
            long? bytes;
            await using (var file = PrivateFile.Overwrite(temporary))
            {
                bytes = await fill(file) ? file.Position : null;
            }

            if (bytes is null)
            {
                Forget(temporary);
                return;
            }

            File.Move(temporary, target, overwrite: true);
            report.Tally.Done(bytes.Value);
            if (escaped)
            {
                report.Renamed(shown, path);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            report.Failed(shown, e.Message);
            Forget(temporary);
        }
        catch (OperationCanceledException)
        {
            Forget(temporary);
            throw;
        }
    }

    private string? LinkOnTheWay(string directory)
    {
        for (var at = directory; at.Length > options.Directory.Length && !_safe.ContainsKey(at); at = Path.GetDirectoryName(at)!)
        {
            if (new DirectoryInfo(at) is { Exists: true } existing && existing.Attributes.HasFlag(FileAttributes.ReparsePoint))
            {
                return at;
            }

            _safe.TryAdd(at, true);
        }

        return null;
    }

    private static void Forget(string temporary)
    {
        try
        {
            File.Delete(temporary);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The failure that led here is the one to report.
        }
    }
}
