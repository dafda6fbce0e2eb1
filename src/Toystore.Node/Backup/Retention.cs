using Toystore.Core.Bytes;

namespace Toystore.Node.Backup;

/// <summary>
/// Removes outdated backups, and the files that are <em>unnamed</em>: no backup or run refers to them. A run stores a pack before anything
/// refers to it, so a file is deleted only when two passes, two days apart, have found it unnamed. File names are never reused, so a file
/// that is unnamed for good cannot be needed again.
/// </summary>
internal static class Retention
{
    /// <summary>The time for which a file stays after it was first found unnamed.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromDays(2);

    private const string Unnamed = "unnamed.json";

    /// <summary>
    /// Removes the manifests that a rule does not keep, and returns their backups; <paramref name="isDryRun"/> removes nothing. The rule is
    /// applied to each lineage separately, so the backups of a re-created cluster do not displace earlier ones. Nothing is removed while
    /// the best remaining backup is damaged. A run that a later backup has overtaken is removed after two days.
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

        if (isDryRun)
        {
            return outdated;
        }

        foreach (var backup in outdated)
        {
            await archive.DeleteAsync(Archive.BackupFile(backup.Id), cancellationToken);
        }

        foreach (var (id, active) in await archive.RunsAsync(cancellationToken))
        {
            if (now - active > Grace && all.Exists(backup => backup.Begun > active))
            {
                await archive.RemoveRunAsync(id, cancellationToken);
            }
        }

        return outdated;
    }

    /// <summary>
    /// Makes a pass over the unnamed files, unless the last pass was less than <paramref name="pause"/> ago. Returns the bytes removed, and
    /// the bytes left for a later pass. Removes nothing while a manifest or a row is damaged, since the files that it refers to are
    /// unknown.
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
                waiting += file.Bytes;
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
    /// Removes all unnamed files without a grace period, for a full backup location, and returns their bytes. Refuses while there is a run.
    /// The files are listed before that check, so each belongs to a finished backup, or to a run that can no longer finish.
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

    // Throws if a row is damaged, or a pack is missing, has the wrong length or is marked as damaged. This needs no key.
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

    // Returns the files that runs and backups refer to. Runs are read first: a run that finishes meanwhile writes its manifest before it
    // removes its own files, so it is seen either way.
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
                id = backup;
                Add((await archive.BackupAsync(id, cancellationToken)).Rows);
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
