using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Node.Backup;

/// <summary>
/// The backups of one cluster at a place: the names and the checks of their files (docs/protocols/backup.md). Every method throws
/// <see cref="BackupException"/> if the place fails, or a file is damaged.
/// </summary>
/// <remarks>
/// A <em>place</em> is a directory or a bucket. A backup is a <em>manifest</em> that names 128 <em>rows</em>. A row covers 128 slots, and
/// lists the <em>chunks</em> of each: a few consecutive keys with their values. Chunks are stored in files called <em>packs</em>, which
/// later backups share. A <em>run</em> is a backup that is not finished.
/// </remarks>
internal sealed class Archive(IBackupPlace place, string cluster, BackupKey key)
{
    /// <summary>The folder of packs and rows, which are named by their SHA-256.</summary>
    public const string Packs = "packs/";

    /// <summary>The folder with an empty file for each pack or row that was found damaged.</summary>
    public const string Damaged = "damaged/";

    /// <summary>The folder of manifests.</summary>
    public const string Backups = "backups/";

    /// <summary>The folder of unfinished backups.</summary>
    public const string Runs = "runs/";

    /// <summary>The folder of unfinished restores.</summary>
    public const string Restores = "restores/";

    private const int Format = 1;
    private const string Clusters = "clusters/";
    private const string Begun = ".begun.json";

    private readonly ConcurrentDictionary<string, BackupManifest> _manifests = new();

    /// <summary>The id of the cluster.</summary>
    public string Cluster => cluster;

    /// <summary>The key.</summary>
    public BackupKey Key => key;

    /// <summary>Returns the ids of the clusters that have backups at a place.</summary>
    public static async Task<List<string>> ClustersAsync(IBackupPlace place, CancellationToken cancellationToken) =>
        [
            .. (await WrapFailureAsync(place, "listed", place.ListAsync(Clusters, cancellationToken)))
                .Select(static file => file.Name[Clusters.Length..])
                .Where(static name => Guid.TryParse(name, out _))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns the name of the file of a pack or a row.</summary>
    public static string PackFile(string hash) => $"{Packs}{hash[..2]}/{hash}";

    /// <summary>Returns the name of the manifest of a backup.</summary>
    public static string BackupFile(string id) => $"{Backups}{id}.json";

    /// <summary>Returns the name of the file that says how a run began.</summary>
    public static string RunFile(string id) => $"{Runs}{id}{Begun}";

    /// <summary>Returns the name of the file that says that a run has done a row.</summary>
    public static string RunFile(string id, int row) => FormattableString.Invariant($"{Runs}{id}.{row:000}.json");

    /// <summary>
    /// Returns this archive, or throws if its key is not that of the backup. With a key, an unencrypted backup is refused too, since
    /// anybody could have put it there.
    /// </summary>
    public Archive For(BackupManifest backup) =>
        backup.Key == key.Fingerprint
            ? this
            : throw new BackupException(
                backup.Key is null
                    ? $"The backup {backup.Id} is not encrypted. If you expect that, leave out --backup-key and TOYSTORE_BACKUP_KEY."
                : key.Fingerprint is null ? $"The backup {backup.Id} is encrypted. Pass the file of the key {backup.Key} with --backup-key."
                : $"The backup {backup.Id} is encrypted with the key {backup.Key}, and --backup-key names the key {key.Fingerprint}."
            );

    /// <summary>
    /// Throws if this archive has no key, and would put plain text beside encrypted backups of its cluster. A cluster without backups goes
    /// by those of the others, since it may have replaced one of them.
    /// </summary>
    public async Task RefusePlainBesideEncryptedAsync(CancellationToken cancellationToken)
    {
        if (key.Fingerprint is not null)
        {
            return;
        }

        var manifests = await ManifestsAsync(cancellationToken);
        foreach (var other in manifests.Count > 0 ? [] : await ClustersAsync(place, cancellationToken))
        {
            manifests.AddRange(await new Archive(place, other, key).ManifestsAsync(cancellationToken));
        }

        if (manifests.FindLast(static backup => backup.Key is not null) is { } encrypted)
        {
            throw new BackupException(
                $"{place} has backups that are encrypted with the key {encrypted.Key}, and this one would not be. Pass the key's file with --backup-key, or use another place for unencrypted backups."
            );
        }
    }

    /// <summary>Notes at the place that it has backups of this cluster.</summary>
    public Task IntroduceAsync(CancellationToken cancellationToken) =>
        WrapFailureAsync(place, "written", place.PutAsync(Clusters + cluster, default, cancellationToken));

    /// <summary>Returns the files below a folder, with names as the other methods take them, in the order of these.</summary>
    public async Task<List<BackupFile>> ListAsync(string folder, CancellationToken cancellationToken) =>
        [
            .. (await WrapFailureAsync(place, "listed", place.ListAsync($"{cluster}/{folder}", cancellationToken)))
                .Select(file => file with { Name = file.Name[(cluster.Length + 1)..] })
                .OrderBy(static file => file.Name, StringComparer.Ordinal),
        ];

    /// <summary>Returns the ids of the backups, oldest first.</summary>
    public async Task<List<string>> BackupsAsync(CancellationToken cancellationToken)
    {
        var files = await ListAsync(Backups, cancellationToken);
        List<string> ids =
        [
            .. files
                .Where(static file => file.Name.EndsWith(".json", StringComparison.Ordinal))
                .Select(static file => file.Name[Backups.Length..^5]),
        ];
        _manifests.Keys.Except(ids).ToList().ForEach(id => _manifests.TryRemove(id, out _));
        return ids;
    }

    /// <summary>Returns the unfinished runs, oldest first, each with the time at which it last wrote a file.</summary>
    public async Task<List<(string Id, DateTimeOffset Active)>> RunsAsync(CancellationToken cancellationToken) =>
        [
            .. (await ListAsync(Runs, cancellationToken))
                .GroupBy(static file => file.Name[Runs.Length..].Split('.')[0])
                .Where(static run => run.Any(static file => file.Name.EndsWith(Begun, StringComparison.Ordinal)))
                .Select(static run => (run.Key, run.Max(static file => file.Modified))),
        ];

    /// <summary>Removes the files of a run, beginning with the file that marks the run as existing.</summary>
    public async Task RemoveRunAsync(string id, CancellationToken cancellationToken)
    {
        await DeleteAsync(RunFile(id), cancellationToken);
        var files = (await ListAsync(Runs, cancellationToken)).Where(file =>
            file.Name.StartsWith($"{Runs}{id}.", StringComparison.Ordinal)
        );
        foreach (var some in files.Chunk(16))
        {
            await Task.WhenAll(some.Select(file => DeleteAsync(file.Name, cancellationToken)));
        }
    }

    /// <summary>Returns the manifest of a backup.</summary>
    public async Task<BackupManifest> BackupAsync(string id, CancellationToken cancellationToken) =>
        _manifests.GetValueOrDefault(id)
        ?? (
            await ReadAsync(BackupFile(id), BackupJson.Default.BackupManifest, cancellationToken)
                is { Rows.Length: BackupManifest.RowCount } found
                ? _manifests[id] = found
                : throw Damage(BackupFile(id), "is missing")
        );

    /// <summary>Returns the manifests that can be read, oldest first, and reports each damaged one to <paramref name="damaged"/>.</summary>
    public async Task<List<BackupManifest>> ReadableAsync(
        IEnumerable<string> ids,
        Action<string>? damaged,
        CancellationToken cancellationToken
    )
    {
        var found = new List<BackupManifest>();
        foreach (var id in ids)
        {
            try
            {
                found.Add(await BackupAsync(id, cancellationToken));
            }
            catch (BackupException problem) when (problem.IsDamage)
            {
                damaged?.Invoke(problem.Message);
            }
        }

        return [.. found.OrderBy(static backup => backup.Begun)];
    }

    /// <summary>Stores a document with its checksum, and its signature if there is a key.</summary>
    public Task WriteAsync<T>(string name, T document, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(document, type);
        var head = $$"""{"format":{{Format}},"sha256":"{{HashOf(content)}}","hmac":"{{key.Sign(content)}}","content":""";
        return PutAsync(name, (byte[])[.. Encoding.ASCII.GetBytes(head), .. content, .. "}\n"u8], cancellationToken);
    }

    /// <summary>Returns a document; null if there is none. A manifest's signature is checked if it names this archive's key.</summary>
    public async Task<T?> ReadAsync<T>(string name, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class
    {
        if (await GetAsync(name, cancellationToken) is not { } file)
        {
            return null;
        }

        try
        {
            using var json = JsonDocument.Parse(file);
            var root = json.RootElement;
            if (root.GetProperty("format").GetInt32() != Format)
            {
                throw new BackupException($"{PathOf(name)} was written by a later release of Toystore. Use that release.");
            }

            var content = Encoding.UTF8.GetBytes(root.GetProperty("content").GetRawText());
            var document = root.GetProperty("sha256").GetString() == HashOf(content) ? JsonSerializer.Deserialize(content, type) : null;
            if (document is null)
            {
                throw Damage(name, "does not match its checksum");
            }

            var isSignedWithOwnKey = document is BackupManifest { Key: { } fingerprint } && fingerprint == key.Fingerprint;
            if (isSignedWithOwnKey && root.GetProperty("hmac").GetString() != key.Sign(content))
            {
                throw Damage(name, "was changed by somebody without the key");
            }

            return document;
        }
        catch (Exception problem) when (problem is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Damage(name, $"is damaged or cut off near byte {(problem as JsonException)?.BytePositionInLine ?? 0}");
        }
    }

    /// <summary>Returns a document; null if it is missing or damaged. Use it for documents that can be created again.</summary>
    public async Task<T?> ReadIfWholeAsync<T>(string name, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await ReadAsync(name, type, cancellationToken);
        }
        catch (BackupException problem) when (problem.IsDamage)
        {
            return null;
        }
    }

    /// <summary>Returns the length of each file of a pack or a row that is there, and is not known to be damaged.</summary>
    public async Task<Dictionary<string, long>> StoredAsync(CancellationToken cancellationToken)
    {
        var damaged = (await ListAsync(Damaged, cancellationToken)).Select(static file => file.Name[Damaged.Length..]);
        var stored = (await ListAsync(Packs, cancellationToken)).ExceptBy(damaged, static file => file.Name.Split('/')[^1]);
        return stored.ToDictionary(static file => file.Name, static file => file.Bytes);
    }

    /// <summary>Stores a pack or a row, and returns its SHA-256.</summary>
    public async Task<string> AddAsync(ReadOnlyMemory<byte> file, CancellationToken cancellationToken)
    {
        var hash = HashOf(file.Span);
        await PutAsync(PackFile(hash), file, cancellationToken);
        return hash;
    }

    /// <summary>Returns the file of a pack or a row.</summary>
    public async Task<byte[]> FetchAsync(string hash, CancellationToken cancellationToken) =>
        await GetAsync(PackFile(hash), cancellationToken) is not { } file ? throw Damage(PackFile(hash), "is missing")
        : HashOf(file) != hash
            ? throw Damage(PackFile(hash), $"is damaged or cut off: its {file.Length} bytes do not match the hash in its name")
        : file;

    /// <summary>Returns a row.</summary>
    public async Task<BackupRow> RowAsync(RowNote note, CancellationToken cancellationToken) =>
        BackupRow.Read(await FetchAsync(note.Name, cancellationToken), key)
        ?? throw Damage(PackFile(note.Name), "cannot be read as a row with this key");

    /// <summary>Stores a file.</summary>
    public Task PutAsync(string name, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
        WrapFailureAsync(place, "written", place.PutAsync($"{cluster}/{name}", bytes, cancellationToken));

    /// <summary>Removes a file.</summary>
    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        WrapFailureAsync(place, "written", place.DeleteAsync($"{cluster}/{name}", cancellationToken));

    /// <summary>Returns the failure for a file that is missing or damaged.</summary>
    public BackupException Damage(string name, string how) => new($"{PathOf(name)} {how}.") { IsDamage = true };

    /// <inheritdoc/>
    public override string ToString() => $"{place}";

    private static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private static async Task WrapFailureAsync(IBackupPlace place, string verb, Task call)
    {
        try
        {
            await call;
        }
        catch (IOException problem) when (problem is not BackupException)
        {
            throw new BackupException($"{place} cannot be {verb}: {problem.Message.TrimEnd('.')}.", problem);
        }
    }

    private static async Task<T> WrapFailureAsync<T>(IBackupPlace place, string verb, Task<T> call)
    {
        await WrapFailureAsync(place, verb, (Task)call);
        return await call;
    }

    // Returns the readable manifests of backups and of unfinished runs.
    private async Task<List<BackupManifest>> ManifestsAsync(CancellationToken cancellationToken)
    {
        var manifests = await ReadableAsync(await BackupsAsync(cancellationToken), null, cancellationToken);
        foreach (var (id, _) in await RunsAsync(cancellationToken))
        {
            if (await ReadIfWholeAsync(RunFile(id), BackupJson.Default.BackupManifest, cancellationToken) is { } begun)
            {
                manifests.Add(begun);
            }
        }

        return manifests;
    }

    private Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        WrapFailureAsync(place, "read", place.GetAsync($"{cluster}/{name}", cancellationToken));

    private string PathOf(string name)
    {
        var path = $"{place}/{cluster}/{name}";
        return place is DirectoryPlace ? path.Replace('/', Path.DirectorySeparatorChar) : path;
    }
}
