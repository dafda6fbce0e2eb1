using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Toystore.Node.Backup;

namespace Toystore.Node;

/// <summary>A node's interface for backups and restores, and its backup schedule. Exists even while the node is not running.</summary>
/// <param name="engine">The function that returns the engine; null while the node takes no requests.</param>
/// <param name="problem">The function that says why the node takes no requests.</param>
/// <param name="time">The clock.</param>
internal sealed class BackupParts(Func<NodeEngine?> engine, Func<string> problem, TimeProvider time) : IClusterBackup
{
    private static readonly TimeSpan BetweenAuditLines = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _lastAudited = new(); // the timestamp of each activity's last audit line
    private BackupSchedule? _schedule;

    /// <inheritdoc cref="BackupSchedule.Age"/>
    public BackupAge? Age => _schedule?.Age;

    private IClusterBackup Cluster => engine()?.Backup ?? throw new BackupException(problem()) { IsTransient = true };

    /// <summary>Starts the schedule of a node that is up, if its options name a place.</summary>
    public void Start(BackupOptions options, BackupKey key, Meter meter, ILogger logger)
    {
        if (engine() is { } running && (options.Place ?? (options.To is { Length: > 0 } to ? new DirectoryPlace(to) : null)) is { } place)
        {
            var schedule = new BackupSchedule(
                options,
                new Archive(place, $"{running.Snapshot.ClusterId}", key),
                new RetryingCluster(this, RetryingCluster.UsualTimeout, time),
                () => Array.FindIndex(running.Snapshot.Topology.Members.ToArray(), member => member.Id == running.Snapshot.Self),
                logger
            );
            schedule.Publish(meter);
            schedule.Start();
            Volatile.Write(ref _schedule, schedule);
        }
    }

    /// <summary>Stops the schedule.</summary>
    public ValueTask StopAsync() => Interlocked.Exchange(ref _schedule, null)?.DisposeAsync() ?? default;

    /// <summary>True once a minute for each activity: a backup has hundreds of calls, which make one line in the audit log.</summary>
    public bool IsToBeAudited(string activity) =>
        !_lastAudited.TryGetValue(activity, out var last) || time.GetElapsedTime(last) >= BetweenAuditLines;

    /// <summary>Notes that an activity has its line in the audit log.</summary>
    public void NoteAudited(string activity) => _lastAudited[activity] = time.GetTimestamp();

    /// <inheritdoc/>
    public async Task<BackupState> BackupStateAsync(CancellationToken cancellationToken) =>
        await Cluster.BackupStateAsync(cancellationToken) with
        {
            Schedule = _schedule?.State,
        };

    /// <inheritdoc/>
    public Task<BackupState> BeginBackupAsync(CancellationToken cancellationToken)
    {
        _schedule?.Order();
        return _schedule is null ? Cluster.BeginBackupAsync(cancellationToken) : BackupStateAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public Task<SnapshotAnswer> SnapshotAsync(SnapshotOrder order, CancellationToken cancellationToken) =>
        Cluster.SnapshotAsync(order, cancellationToken);

    /// <inheritdoc/>
    public Task<SlotPage> ReadSlotsAsync(SlotQuery query, CancellationToken cancellationToken) =>
        Cluster.ReadSlotsAsync(query, cancellationToken);

    /// <inheritdoc/>
    public Task<PartPage> ReadPartAsync(PartQuery query, CancellationToken cancellationToken) =>
        Cluster.ReadPartAsync(query, cancellationToken);

    /// <inheritdoc/>
    public Task<RestoreAnswer> RestoreAsync(RestoreBatch batch, CancellationToken cancellationToken) =>
        Cluster.RestoreAsync(batch, cancellationToken);
}
