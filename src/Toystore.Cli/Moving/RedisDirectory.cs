using Toystore.Cli.Moving.Rdb;

namespace Toystore.Cli.Moving;

/// <summary>
/// Recognises the directories in which Redis keeps its data. Without that, an import would store their files as values, or take an RDB file
/// for the whole when the append-only files beside it have later writes.
/// </summary>
internal static class RedisDirectory
{
    private const int EntriesMax = 1000; // a directory with more is not that of Redis
    private const string AsFiles = "To store the files themselves as values, add --files.";

    /// <summary>Returns the base file for a path in an append-only directory, or for that directory; null for any other path.</summary>
    /// <exception cref="UsageException">The base file lacks later writes.</exception>
    public static string? CompleteBase(string path)
    {
        var full = Path.GetFullPath(path);
        var isDirectory = Directory.Exists(path);
        if (AppendOnlyFiles.In(isDirectory ? full : Path.GetDirectoryName(full)!) is not { } files || !(isDirectory || files.Has(full)))
        {
            return null;
        }

        var what = isDirectory
            ? "is an append-only directory (AOF) of Redis, and Toystore does not replay commands"
            : "is only one of the append-only files (AOF) of Redis, and the keys are in all of them together";
        return files.BaseHasAll
            ? files.Base
            : throw new UsageException($"'{path}' {what}. {files.Advice}{(isDirectory ? $"\n{AsFiles}" : "")}");
    }

    /// <summary>Checks a directory whose files are to become values.</summary>
    /// <exception cref="UsageException">It has the data of a Redis server.</exception>
    public static void CheckFiles(string directory)
    {
        var entries = EntriesOf(directory);
        var logs = entries.Select(LogIn).OfType<AppendOnlyFiles>().ToList();
        var data = entries.OfType<FileInfo>().Where(IsDataFile).OrderByDescending(static file => file.LastWriteTimeUtc).ToList();
        var advice =
            logs is [var log, ..] ? $"Its keys are in append-only files (AOF). {log.Advice}"
            : data.Find(static file => file.Extension == ".aof") is { } single
                ? $"Its keys are in the append-only file (AOF) {single.Name}. {AppendOnlyFiles.Remedy}"
            : data is [var newest, ..] ? $"Import its keys with: toystore import {Path.Join(directory, newest.Name)}"
            : null;
        if (advice is not null)
        {
            throw new UsageException($"'{directory}' has the data of a Redis server. {advice}\n{AsFiles}");
        }
    }

    /// <summary>Checks a file whose keys are to be imported.</summary>
    /// <exception cref="UsageException">It is an RDB file beside append-only files that were written later.</exception>
    public static void CheckSnapshot(string path)
    {
        var file = new FileInfo(path);
        if (!IsDataFile(file))
        {
            return;
        }

        var later = EntriesOf(file.DirectoryName!)
            .SelectMany(static entry =>
                LogIn(entry) is { } log ? [.. log.Increments, log.Base ?? log.Manifest] : (string[])[entry.FullName]
            )
            .Select(static each => new FileInfo(each))
            .FirstOrDefault(each =>
                each.Name.Contains(".aof", StringComparison.Ordinal) && IsDataFile(each) && each.LastWriteTimeUtc > file.LastWriteTimeUtc
            );
        if (later is not null)
        {
            throw new UsageException(
                $"The append-only file (AOF) {later.Name} is newer than {file.Name}, and may have later writes. {AppendOnlyFiles.Remedy}\nTo import the older snapshot, copy it to another directory."
            );
        }
    }

    private static List<FileSystemInfo> EntriesOf(string directory)
    {
        try
        {
            var entries = new DirectoryInfo(directory).EnumerateFileSystemInfos().Take(EntriesMax + 1).ToList();
            return entries.Count > EntriesMax ? [] : entries;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return []; // the import reports what it cannot read itself
        }
    }

    private static AppendOnlyFiles? LogIn(FileSystemInfo entry) =>
        entry is DirectoryInfo { LinkTarget: null } ? AppendOnlyFiles.In(entry.FullName) : null;

    // Pipes and devices have the length 0, and reading them could block.
    private static bool IsDataFile(FileInfo file)
    {
        if (file is not { Extension: ".rdb" or ".aof", Exists: true, LinkTarget: null, Length: > 0 })
        {
            return false;
        }

        try
        {
            using var stream = file.OpenRead();
            Span<byte> head = stackalloc byte[16];
            head = head[..stream.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
            return RdbReader.HasHeader(head) || AppendOnlyFiles.HasCommands(head);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
