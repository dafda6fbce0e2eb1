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
    /// Removes the manifests that a rule does not keep, and returns their backups; with <paramref name="isDryRun"/> they stay. Those of a
    /// cluster that was founded anew do not count for the earlier ones. Nothing goes while the best backup that would stay is damaged. Runs
    /// that a backup has overtaken go after two days.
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
        var outdated = all.GroupBy(static backup => backup.Lineage)
            .SelectMany(series => rule.Outdated([.. series.Select(static backup => backup.Summary)], now))
            .ToList();
        foreach (
            var series in all.GroupBy(static backup => backup.Prefix).Where(series => outdated.Exists(gone => gone.Prefix == series.Key))
        )
        {
            await RequireWholeAsync(
                archive,
                series.LastOrDefault(static backup => !backup.Doubts.Any()) ?? series.Last(),
                cancellationToken
            );
        }

        foreach (var backup in isDryRun ? [] : outdated)
        {
            await archive.DeleteAsync(Archive.BackupFile(backup.Id), cancellationToken);
        }

        foreach (var (id, active) in isDryRun ? [] : await archive.RunsAsync(cancellationToken))
        {
            if (now - active > Grace && all.Exists(backup => backup.Begun > active))
            {
                await archive.RemoveRunAsync(id, cancellationToken);
            }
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
        var before = await archive.ReadIfWholeAsync(Unnamed, BackupJson.Default.UnnamedFiles, cancellationToken);
        if (now - before?.LookedAt < pause)
        {
            return default;
        }

        var named = await NamedAsync(archive, cancellationToken);
        var found = new UnnamedFiles(now, []);
        var removed = 0L;
        var waiting = 0L;
        var marks = (await archive.ListAsync(Archive.Damaged, cancellationToken)).Select(static file => file.Name).ToHashSet();
        foreach (var file in (await archive.ListAsync(Archive.Packs, cancellationToken)).Where(file => !named.Contains(file.Name)))
        {
            var since = before?.Since.GetValueOrDefault(file.Name, now) ?? now;
            if (now - since < Grace)
            {
                found.Since[file.Name] = since;
                waiting = waiting + file.Bytes;
                continue;
            }

            var mark = Archive.Damaged + file.Name.Split('/')[^1];
            await archive.DeleteAsync(file.Name, cancellationToken);
            if (marks.Contains(mark))
            {
                await archive.DeleteAsync(mark, cancellationToken);
            }

            removed += file.Bytes;
        }

        await archive.WriteAsync(Unnamed, found, BackupJson.Default.UnnamedFiles, cancellationToken);
        return (removed, waiting);
    }

    /// <summary>
    /// Removes all files that nothing names at once, for a place that is full, and returns their bytes. Refuses while there is a run: a
    /// file that was listed before none was found belongs to a backup, or to a run that cannot close any more.
    /// </summary>
    public static async Task<long> SweepNowAsync(Archive archive, CancellationToken cancellationToken)
    {
        var files = await archive.ListAsync(Archive.Packs, cancellationToken);
        if (await archive.RunsAsync(cancellationToken) is [var (id, _), ..])
        {
            throw new BackupException(
                $"The backup {id} is not finished and may need any file. Wait for it, or abandon it with `toystore backup remove {archive} {id}`."
            );
        }

        var named = await NamedAsync(archive, cancellationToken);
        files.RemoveAll(file => named.Contains(file.Name));
        foreach (var file in files)
        {
            await archive.DeleteAsync(file.Name, cancellationToken);
        }

        return files.Sum(static file => file.Bytes);
    }

    // Looks at the rows, and at the lengths of the packs and what a verification has noted of them. That needs no key.
    private static async Task RequireWholeAsync(Archive archive, BackupManifest backup, CancellationToken cancellationToken)
    {
        var stored = await archive.StoredAsync(cancellationToken);
        try
        {
            foreach (var row in backup.Rows)
            {
                if (
                    Array.Find(await PacksAsync(archive, row.Name, cancellationToken), pack =>
                        stored.GetValueOrDefault(Archive.PackFile(pack.Name)) != pack.Bytes
                    ) is
                    { } lost
                )
                {
                    throw archive.Damage(Archive.PackFile(lost.Name), "is missing or damaged");
                }
            }
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            throw new BackupException(
                $"{problem.Message} No backup is removed while {backup.Id} is damaged: make a new one first.",
                problem
            );
        }
    }

    private static async Task<Pack[]> PacksAsync(Archive archive, string row, CancellationToken cancellationToken)
    {
        var from = new ByteReader((await archive.FetchAsync(row, cancellationToken)).AsSpan());
        return BackupRow.ReadPacks(ref from);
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
                named.UnionWith(
                    (await PacksAsync(archive, row, cancellationToken))
                        .Select(static pack => pack.Name)
                        .Append(row)
                        .Select(Archive.PackFile)
                );
            }

            return named;
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            throw new BackupException(
                $"{problem.Message} No space is freed until you remove the backup that needs it: `toystore backup remove {archive} {id}`.",
                problem
            );
        }

        void Add(RowNote[] notes) => Array.ForEach(notes, note => rows.TryAdd(note.Name, id));
    }
}
