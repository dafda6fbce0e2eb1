using System.Collections.Concurrent;
using StackExchange.Redis;
using Toystore.Cli.Moving.Directories;
using Toystore.Cli.Moving.Redis;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli.Moving;

/// <summary>
/// The checks before an export to a directory or a server, whose result must be the cluster's keys, no fewer and no more. What the target
/// has and the cluster lacks may be left from an earlier export and deleted since, or belong to somebody else. Only the user knows.
/// </summary>
/// <remarks>Every method throws <see cref="MoveStoppedException"/> if the export must not begin.</remarks>
internal sealed class ExportCheck(IToystore store, MoveOptions options, ReadOptions reads, Retries retries, ExtraFate fate)
{
    private const int NamesShown = 10;
    private const int NamesAtOnce = 1000;

    private static readonly EnumerationOptions WithoutLinks = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    private enum Held
    {
        Nothing,
        Value,
        Collection,
    }

    /// <summary>Checks that only database 0 has keys with the prefix, for a target that takes one database.</summary>
    public async Task RequireOneDatabaseAsync(CancellationToken cancellationToken)
    {
        for (var database = 1; database < Databases.Count; database++)
        {
            var pages = retries.ListAsync(store, Databases.Join(database, options.PrefixBytes), cancellationToken);
            if (await pages.AnyAsync(static keys => keys.Count > 0, cancellationToken))
            {
                throw new MoveStoppedException(
                    $"Nothing was written, because database {database} has keys too, and this target takes one database. Choose one with --db, such as --db 0, or export all with --to FILE.jsonl.",
                    ExitCode.Failed
                );
            }
        }
    }

    /// <summary>Deals with the files of the directory that would be imported as keys which a database lacks.</summary>
    public async Task SettleExtraFilesAsync(int database, DirectoryReport report, CancellationToken cancellationToken)
    {
        if (fate == ExtraFate.Keep || !Directory.Exists(options.Directory))
        {
            return;
        }

        var files = Directory
            .EnumerateFiles(options.Directory, "*", WithoutLinks)
            .Where(static path => !FileKind.IsSpecial(path))
            .Select(path => Path.GetRelativePath(options.Directory, path));
        foreach (
            var file in await FindAsync(
                files.ToAsyncEnumerable(),
                IsExtraAsync,
                static file => file,
                "the directory has files",
                cancellationToken
            )
        )
        {
            DeleteFile(file);
            report.Deleted(file);
        }

        async Task<bool> IsExtraAsync(string file)
        {
            var (key, kind) = await KeyOfAsync(file, cancellationToken);
            return await ReadAsync(store.InDatabase(database), key, reads, cancellationToken) != kind;
        }
    }

    /// <summary>
    /// Deals with the keys of a server that the cluster lacks. <paramref name="only"/> is the one database to export; null for all.
    /// </summary>
    public async Task SettleExtraKeysAsync(RedisConnection redis, int? only, MoveReport report, CancellationToken cancellationToken)
    {
        if (fate == ExtraFate.Keep)
        {
            return;
        }

        var unshown = new MoveReport();
        await new ServerWatch(redis, isSource: false, unshown).BeginAsync();
        var choice = only is null ? DatabaseChoice.All : new DatabaseChoice(redis.Database, only.Value);
        var names = new RedisSource(redis, choice, unshown, TimeProvider.System).ListAsync(cancellationToken);
        var lastWrite = reads with { Policy = ConflictPolicy.LastWriteWins }; // Redis gets no hidden siblings
        var extra = await FindAsync(
            names,
            async each => await ReadAsync(store, options.KeyOf(each.Database, each.Name), lastWrite, cancellationToken) == Held.Nothing,
            static each => MoveReport.Show(each.Name),
            "Redis has keys",
            cancellationToken
        );
        foreach (var database in extra.GroupBy(static each => each.Database, static each => each.Name))
        {
            var selected = (await redis.SelectAsync(choice.Only ?? database.Key))!;
            await options.ForEachAsync(database, name => DeleteKeyAsync(selected, name, report), cancellationToken);
        }
    }

    private static async Task DeleteKeyAsync(RedisConnection redis, byte[] name, MoveReport report)
    {
        try
        {
            await redis.AskAsync("UNLINK", RedisConnection.KeyOf(name));
            report.Remark("These keys were deleted from Redis, because the cluster lacks them.", name);
        }
        catch (RedisServerException e)
        {
            throw NotDeleted(MoveReport.Show(name), RedisConnection.ReasonOf(e));
        }
    }

    private static MoveStoppedException NotDeleted(string name, string reason) =>
        new($"{name} could not be deleted, and nothing was exported. {reason}", ExitCode.Failed);

    // Returns the items to delete. A refusal reads no further than its examples.
    private async Task<List<T>> FindAsync<T>(
        IAsyncEnumerable<T> items,
        Func<T, Task<bool>> isExtra,
        Func<T, string> show,
        string finding,
        CancellationToken cancellationToken
    )
    {
        var found = new ConcurrentQueue<T>();
        await foreach (var some in items.Chunk(NamesAtOnce))
        {
            await options.ForEachAsync(some, CheckAsync, cancellationToken);
            if (fate == ExtraFate.Refuse && !found.IsEmpty)
            {
                var examples = string.Join(", ", found.Select(show).Order(StringComparer.Ordinal).Take(NamesShown));
                throw new MoveStoppedException(
                    $"""
                    Nothing was written, because {finding} that the cluster lacks, such as {examples}. Choose one of:
                      --delete-extra   deletes them, so that keys which were deleted after an earlier export are gone there too
                      --keep-extra     keeps them
                    """,
                    ExitCode.Failed
                );
            }
        }

        return [.. found];

        async Task CheckAsync(T item)
        {
            if (await isExtra(item))
            {
                found.Enqueue(item);
            }
        }
    }

    private async Task<Held> ReadAsync(IToystore database, Key? key, ReadOptions how, CancellationToken cancellationToken)
    {
        var outcome = key is null ? null : await retries.GetAsync(database, key.Value, how, cancellationToken);
        switch (outcome)
        {
            case null or ReadOutcome.NotFound:
                return Held.Nothing;
            case ReadOutcome.Found:
                return Held.Value;
            case ReadOutcome.Invalid { IsCollection: true }:
                return Held.Collection;
            default:
                var (sentence, exitCode) = OutcomeSentences.Of(outcome);
                throw new MoveStoppedException(
                    $"Nothing was written, because it is unknown whether the cluster has the target's keys. {sentence} To keep them all, pass --keep-extra.",
                    exitCode
                );
        }
    }

    // Returns the key that an import would write for a file.
    private async Task<(Key? Key, Held Kind)> KeyOfAsync(string file, CancellationToken cancellationToken)
    {
        var path = Path.Combine(options.Directory, file);
        try
        {
            return CollectionFile.IsAt(path)
                ? (
                    (await CollectionFile.PagesAsync(path, options.Prefix, file, cancellationToken).FirstAsync(cancellationToken)).Key,
                    Held.Collection
                )
                : (FileNames.KeyOf(options.Prefix, file), Held.Value);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return (FileNames.KeyOf(options.Prefix, file[..^CollectionFile.Suffix.Length]), Held.Collection);
        }
    }

    // The directories that become empty go too, since a key may need one's name for its file.
    private void DeleteFile(string file)
    {
        try
        {
            File.Delete(Path.Combine(options.Directory, file));
            for (var parent = Path.GetDirectoryName(file); !string.IsNullOrEmpty(parent); parent = Path.GetDirectoryName(parent))
            {
                var directory = new DirectoryInfo(Path.Combine(options.Directory, parent));
                if (!directory.EnumerateFileSystemInfos().Any())
                {
                    directory.Delete();
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw NotDeleted(file, e.Message);
        }
    }
}
