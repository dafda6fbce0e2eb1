using Toystore.Core.Bytes;

namespace Toystore.Node.Backup;

/// <summary>
/// Removes backups, and the files that nothing names any more. A run stores a pack before anything names it, so a file goes only when two
/// passes that are two days apart have found it unnamed. No name is ever used for two files, so one that is unnamed for good stays so.
/// </summary>
internal static class Retention
{
    /// <summary>The time for which a file stays after it was first found unnamed.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromDays(2);

    private const string Unnamed = "unnamed.json";

    /// <summary>
    /// Removes the manifests that a rule does not keep, and returns their backups. With <paramref name="isDryRun"/> they stay.
    /// </summary>
    public static async Task<List<BackupSummary>> ApplyAsync(
        Archive archive,
        KeepRule rule,
        DateTimeOffset now,
        bool isDryRun,
        CancellationToken cancellationToken
    )
    {
        var all = await archive.ReadableAsync(await archive.BackupsAsync(cancellationToken), null, cancellationToken);
        var outdated = rule.Outdated(all.Select(static backup => backup.Summary).ToList(), now);
        foreach (var backup in isDryRun ? [] : outdated)
        {
            await archive.DeleteAsync(Archive.BackupFile(backup.Id), cancellationToken);
        }

        return outdated;
    }

    /// <summary>
    /// Makes a pass, unless the last one is younger than <paramref name="pause"/>. Returns the bytes that it has removed, and those that
    /// wait for a later one. Removes nothing while a manifest or a row is damaged: nobody knows what that names.
    /// </summary>
    public static async Task<(long Removed, long Waiting)> SweepAsync(
        Archive archive,
        DateTimeOffset now,
        TimeSpan pause,
        CancellationToken cancellationToken
    )
    {
        var before = await ReadLastAsync(archive, cancellationToken);
        if (now - before?.LookedAt < pause)
        {
            return default;
        }

        var named = await NamedAsync(archive, cancellationToken);
        var (found, removed, waiting) = (new UnnamedFiles(now, []), 0L, 0L);
        var marks = (await archive.ListAsync(Archive.Damaged, cancellationToken)).Select(static file => file.Name).ToHashSet();
        foreach (var file in (await archive.ListAsync(Archive.Packs, cancellationToken)).Where(file => !named.Contains(file.Name)))
        {
            var since = before?.Since.GetValueOrDefault(file.Name, now) ?? now;
            if (now - since < Grace)
            {
                (found.Since[file.Name], waiting) = (since, waiting + file.Bytes);
                continue;
            }

            var mark = Archive.Damaged + file.Name.Split('/')[^1];
            await archive.DeleteAsync(file.Name, cancellationToken);
            await (marks.Contains(mark) ? archive.DeleteAsync(mark, cancellationToken) : Task.CompletedTask);
            removed += file.Bytes;
        }

        await archive.WriteAsync(Unnamed, found, BackupJson.Default.UnnamedFiles, cancellationToken);
        return (removed, waiting);
    }

    private static async Task<UnnamedFiles?> ReadLastAsync(Archive archive, CancellationToken cancellationToken)
    {
        try
        {
            return await archive.ReadAsync(Unnamed, BackupJson.Default.UnnamedFiles, cancellationToken);
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            return null;
        }
    }

    // Runs come first: one that closes meanwhile has written its manifest before it removes its own files.
    private static async Task<HashSet<string>> NamedAsync(Archive archive, CancellationToken cancellationToken)
    {
        var rows = new Dictionary<string, string>();
        var id = "";
        try
        {
            foreach (var run in await archive.RunsAsync(cancellationToken))
            {
                id = run.Id;
                Add((await archive.ReadAsync(Archive.RunFile(id), BackupJson.Default.BackupManifest, cancellationToken))?.Rows ?? []);
                for (var row = 0; row < BackupManifest.RowCount; row++)
                {
                    Add(
                        await archive.ReadAsync(Archive.RunFile(id, row), BackupJson.Default.RowNote, cancellationToken) is { } note
                            ? [note]
                            : []
                    );
                }
            }

            foreach (var backup in await archive.BackupsAsync(cancellationToken))
            {
                Add((await archive.BackupAsync(id = backup, cancellationToken)).Rows);
            }

            var named = new HashSet<string>();
            foreach (var (row, backup) in rows)
            {
                id = backup;
                var from = new ByteReader((await archive.FetchAsync(row, cancellationToken)).AsSpan());
                named.UnionWith(BackupRow.ReadPacks(ref from).Select(static pack => pack.Name).Append(row).Select(Archive.PackFile));
            }

            return named;
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            throw new BackupException(
                $"{problem.Message} No space is freed until `toystore backup remove {archive} {id}` has removed what needs it.",
                problem
            );
        }

        void Add(RowNote[] notes) => Array.ForEach(notes, note => rows.TryAdd(note.Name, id));
    }
}
