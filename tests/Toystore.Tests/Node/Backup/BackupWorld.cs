using System.Text;
using Toystore.Core;
using Toystore.Node.Backup;
using Toystore.Queues;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>A cluster in virtual time, with a place for its backups.</summary>
internal sealed class BackupWorld
{
    public BackupWorld(TestCluster cluster)
    {
        Cluster = cluster;
        Place = new MemoryPlace(cluster.Time);
        Archive = new Archive(Place, "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10", BackupKey.None);
    }

    public TestCluster Cluster { get; }

    public MemoryPlace Place { get; }

    public Archive Archive { get; set; }

    public IToystore Store => Cluster[0];

    public IClusterBackup Node => Cluster.Nodes[0].Engine.Backup;

    public RetryingCluster Patient => new(Node, TimeSpan.FromSeconds(3), Cluster.Time);

    public static void Run(Func<BackupWorld, Task> scenario, int members = 1) =>
        TestCluster.Run(members == 1 ? new ClusterShape(1, 1, 1, 1) : new ClusterShape(members), async cluster =>
        {
            await cluster.PassAsync(100);
            await scenario(new BackupWorld(cluster));
        });

    /// <summary>Runs a scenario in a settled cluster, in which no node may log an error.</summary>
    public static void RunSettled(int members, Func<BackupWorld, Task> scenario) =>
        LogWorld.Run(members == 1 ? new ClusterShape(1, 1, 1, 1) : new ClusterShape(members), cluster =>
            scenario(new BackupWorld(cluster))
        );

    /// <summary>Has a node take a cut.</summary>
    public static async Task<BackupCut> CutAsync(TestCluster cluster, int node) =>
        (
            await RunCut.TakeAsync(new RetryingCluster(cluster.Nodes[node].Engine.Backup, TimeSpan.FromSeconds(10), cluster.Time), default)
        ).Cut;

    /// <summary>Returns the entries of a backup as text, sorted; the elements of a collection are in one line.</summary>
    public static async Task<List<string>> LinesAsync(Archive archive, BackupManifest backup)
    {
        var entries = new List<BackupEntry>();
        foreach (var (index, note) in backup.Rows.Index())
        {
            var row = await archive.RowAsync(note, default);
            var reader = new RowReader(archive, row);
            foreach (var (slot, chunk) in row.Slots.SelectMany(static (slot, at) => slot.Chunks.Select(chunk => (at, chunk))))
            {
                entries.AddRange(await reader.ReadAsync((index * BackupRow.SlotCount) + slot, chunk, default));
            }
        }

        return
        [
            .. entries
                .GroupBy(static entry => entry.Key)
                .Select(static parts => $"{Text(parts.Key.Memory)}={Head(parts.First())}{string.Concat(parts.Select(Elements))}")
                .Order(StringComparer.Ordinal),
        ];

        static string Head(BackupEntry entry) =>
            entry.Part is { } part
                ? $"{part.Type}{Expiry(part.ExpiresAt)}"
                : string.Join(
                    '|',
                    entry.Versions.Select(static its =>
                        its is { } value
                            ? $"{Text(value.Bytes)}{value.ContentType}{value.ContentEncoding}{Expiry(value.ExpiresAt)}"
                            : "deleted"
                    )
                );

        static string Elements(BackupEntry entry) =>
            string.Concat(
                (entry.Part?.Elements ?? []).Select(static its =>
                    FormattableString.Invariant($" {Text(its.Name)}:{Text(its.Value)}:{its.Score}")
                )
            );

        static string Expiry(DateTimeOffset? expiry) => expiry is { } at ? $"@{at.ToUnixTimeMilliseconds()}" : "";

        static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);
    }

    public async Task PutAsync(Key key, string text, DateTimeOffset? expiry = null) =>
        Assert.IsType<WriteOutcome.Done>(
            await Store.PutAsync(
                key,
                TestCluster.Value(text) with
                {
                    ExpiresAt = expiry,
                },
                new WriteOptions { Context = TestCluster.ContextOf(await Store.GetAsync(key)) }
            )
        );

    public async Task FillAsync(int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            await PutAsync($"k{key}", $"v{key}");
        }
    }

    public async Task AddAsync(Key key, CollectionType type, int count, DateTimeOffset? expiry = null)
    {
        var elements = Enumerable
            .Range(0, count)
            .Select(index =>
                type switch
                {
                    CollectionType.Hash => CollectionElement.Field($"f{index}", $"v{index}"),
                    CollectionType.List => CollectionElement.Item($"i{index % 7}"),
                    _ => CollectionElement.Member(
                        $"m{index}",
                        type == CollectionType.Set ? 0
                            : index == 1 ? double.NegativeInfinity
                            : index / 3.0
                    ),
                }
            );
        Assert.IsType<ElementWriteOutcome.Done>(await Store.AddElementsAsync(key, type, [.. elements], new() { ExpiresAt = expiry }));
    }

    public async Task DeleteAllAsync()
    {
        foreach (var key in Assert.IsType<ListOutcome.Page>(await Store.ListAsync(new ListOptions { Limit = ListOptions.LimitMax })).Keys)
        {
            Assert.IsType<WriteOutcome.Done>(await Store.DeleteAsync(key));
        }
    }

    public async Task<BackupManifest> BackUpAsync(string prefix = "")
    {
        await Cluster.PassAsync(5);
        return await (await BackupRun.BeginAsync(Patient, Archive, prefix, isFull: false, default)).FinishAsync(default);
    }

    /// <summary>Returns what the cluster holds, by a full backup to a place of its own.</summary>
    public async Task<List<string>> HeldAsync()
    {
        var archive = new Archive(new MemoryPlace(Cluster.Time), Archive.Cluster, BackupKey.None);
        return await LinesAsync(
            archive,
            await (await BackupRun.BeginAsync(Patient, archive, "", isFull: true, default)).FinishAsync(default)
        );
    }

    public async Task<RestoreState> BeginRestoreAsync(
        BackupManifest backup,
        RestoreMode mode = RestoreMode.Missing,
        string prefix = "",
        string? to = null,
        TimeSpan? expired = null,
        QueueFate? queues = null
    )
    {
        await Cluster.PassAsync(5);
        var state = RestoreRun.Begin(await Node.BackupStateAsync(default), new RestoreOrder(backup.Id, mode, prefix, to, expired, queues));
        await Cluster.PassAsync(5);
        return state;
    }

    public async Task<RestoreState> RestoreAsync(
        BackupManifest backup,
        RestoreMode mode = RestoreMode.Missing,
        string prefix = "",
        string? to = null,
        TimeSpan? expired = null
    )
    {
        var state = await BeginRestoreAsync(backup, mode, prefix, to, expired);
        await new RestoreRun(Patient, Archive, backup, state).RunAsync(default);
        return state;
    }

    public async Task<BackupCheck> VerifyAsync(BackupManifest backup)
    {
        var check = new BackupCheck(Archive, backup);
        await check.RunAsync(static _ => true, default);
        return check;
    }
}

/// <summary>A cluster whose calls pass a function first, which may count them, wait, or throw.</summary>
internal sealed class WatchedCluster(IClusterBackup cluster, Func<object, Task> before) : IClusterBackup
{
    public Task<BackupState> BackupStateAsync(CancellationToken cancellationToken) => cluster.BackupStateAsync(cancellationToken);

    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken) => cluster.BeginBackupAsync(cancellationToken);

    public Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken) =>
        AskAsync(order, cluster.SnapshotAsync);

    public Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken) => AskAsync(query, cluster.ReadSlotsAsync);

    public Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken) => AskAsync(query, cluster.ReadPartAsync);

    public Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken) =>
        AskAsync(batch, cluster.RestoreAsync);

    private async Task<TAnswer> AskAsync<T, TAnswer>(T question, Func<T, CancellationToken, Task<TAnswer>> call)
        where T : notnull
    {
        await before(question);
        return await call(question, default);
    }
}
