using System.CommandLine;
using System.Globalization;
using Toystore.Node.Backup;
using Toystore.Settings;

namespace Toystore.Cli.Backup;

/// <summary>The arguments that name a place, its key, and one of its backups.</summary>
internal sealed class PlaceArguments(Terminal terminal)
{
    /// <summary>The place.</summary>
    public Argument<string?> Place { get; } =
        new("PLACE") { Description = $"Where the backups are: {Places.Forms}.", Arity = ArgumentArity.ExactlyOne };

    /// <summary>The file of the key.</summary>
    public Option<string?> Key { get; } =
        new("--backup-key")
        {
            Description = "The encryption key of the backups: 32 bytes in Base64. [default: TOYSTORE_BACKUP_KEY, or none]",
            HelpName = "FILE",
        };

    /// <summary>The cluster whose backups are meant.</summary>
    public Option<string?> Cluster { get; } =
        new("--cluster")
        {
            Description = "The cluster that was backed up, if the location holds several. A prefix of its id is enough.",
            HelpName = "ID",
        };

    /// <summary>The backup.</summary>
    public Option<string?> At { get; } =
        new("--at")
        {
            Description =
                "The id of a backup, or a time for the last backup that finished before it: 2026-05-01T14:00 (UTC), or 3h for three "
                + "hours ago. [default: the newest]",
            HelpName = "WHEN",
        };

    /// <summary>Returns the backups of a cluster at the place.</summary>
    public Archive ArchiveOf(ParseResult parsed, string cluster) =>
        new(PlaceOf(parsed), cluster, BackupKey.Read(parsed.GetValue(Key) ?? terminal.Environment("TOYSTORE_BACKUP_KEY")));

    /// <summary>Returns the backups of each cluster that is meant.</summary>
    public async Task<List<Archive>> ArchivesAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var all = await Archive.ClustersAsync(PlaceOf(parsed), cancellationToken);
        var wanted = parsed.GetValue(Cluster) ?? "";
        return all.FindAll(id => id.StartsWith(wanted, StringComparison.OrdinalIgnoreCase)) is { Count: > 0 } found
            ? found.ConvertAll(cluster => ArchiveOf(parsed, cluster))
            : throw new NotFoundException(
                all.Count == 0
                    ? $"{PlaceOf(parsed)} has no backups. Use the location that was passed to `toystore backup`: it contains a folder `clusters`."
                    : $"{PlaceOf(parsed)} has no backups of cluster {wanted}, only of {string.Join(", ", all)}."
            );
    }

    /// <summary>Returns the backups of the one cluster that is meant.</summary>
    public async Task<Archive> ArchiveAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var all = await ArchivesAsync(parsed, cancellationToken);
        return all is [var only]
            ? only
            : throw new UsageException(
                $"{all[0]} has backups of several clusters: {string.Join(", ", all.Select(static archive => archive.Cluster))}. `toystore backup list` shows them; choose one with --cluster."
            );
    }

    /// <summary>
    /// Returns the backup that is meant, among those that have all keys with a prefix. Without a prefix, and without a whole backup, any
    /// will do. A damaged manifest is never passed over for an older one.
    /// </summary>
    public async Task<BackupManifest> BackupAsync(ParseResult parsed, Archive archive, string? prefix, CancellationToken cancellationToken)
    {
        var ids = await archive.BackupsAsync(cancellationToken);
        var at = parsed.GetValue(At);
        var until = at is null || ids.Contains(at) ? DateTimeOffset.MaxValue : TimeOf(at);
        var any = default(BackupManifest);
        foreach (var id in ids.Contains(at!) ? [at!] : Enumerable.Reverse(ids).Where(id => BegunOf(id) <= until))
        {
            BackupManifest backup;
            try
            {
                backup = await archive.BackupAsync(id, cancellationToken);
            }
            catch (BackupException problem) when (problem.IsDamage)
            {
                throw new BackupException(
                    $"{problem.Message} `toystore backup list` shows the other backups; choose one with --at.",
                    problem
                );
            }

            if (backup.Ended <= until && (prefix ?? "").StartsWith(backup.Prefix, StringComparison.Ordinal))
            {
                return backup;
            }

            any ??= backup.Ended <= until && prefix is null ? backup : null;
        }

        return any
            ?? throw new NotFoundException(
                $"{archive} has no finished backup{(prefix is null ? "" : $" with all keys that begin with '{prefix}'")}{(at is null ? "" : $" at {at}")}. `toystore backup list` shows what it has."
            );
    }

    private static DateTimeOffset BegunOf(string id) =>
        DateTimeOffset.TryParseExact(
            id.Split('-')[0],
            "yyyyMMdd'T'HHmmss'Z'",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
            : default;

    private static DateTimeOffset TimeOf(string text) =>
        text is [.., >= 'a' and <= 'z'] && DurationText.TryParse(text, out var age) ? TimeProvider.System.GetUtcNow() - age
        : text is [_, _, _, _, '-', ..]
        && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
        : throw new UsageException(
            $"--at {text} is neither a backup at this location nor a time like 2026-05-01T14:00 or 3h. `toystore backup list` shows the ids."
        );

    private IBackupPlace PlaceOf(ParseResult parsed) =>
        Places.Of(parsed.GetValue(Place) ?? "")
        ?? throw new UsageException($"The location must be {Places.Forms}. Put credentials in environment variables.");
}

/// <summary>The end of a command that has not found what it was to use.</summary>
internal sealed class NotFoundException(string message) : Exception(message);
