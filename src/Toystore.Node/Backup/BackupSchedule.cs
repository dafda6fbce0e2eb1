using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Toystore.Node.Runtime;

namespace Toystore.Node.Backup;

/// <summary>
/// Makes a node's scheduled backups. Nodes coordinate only through the files at the backup location. A node that finds the newest backup
/// too old, and no live run, begins the next backup or resumes an abandoned run. Each node waits a little longer than the member before it.
/// Two runs at once do no harm: they make two backups.
/// </summary>
/// <param name="options">The options.</param>
/// <param name="archive">The backups of the cluster at their place.</param>
/// <param name="cluster">The cluster.</param>
/// <param name="position">The function that returns this node's position among the members.</param>
/// <param name="logger">The log.</param>
internal sealed class BackupSchedule(BackupOptions options, Archive archive, RetryingCluster cluster, Func<int> position, ILogger logger)
    : IBackgroundJob
{
    private const int BackupsShownMax = 20;
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan AbandonedAfter = 4 * BackupRun.Heartbeat;
    private static readonly TimeSpan AheadMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan BetweenSweeps = TimeSpan.FromHours(12);

    private readonly CancellationTokenSource _stopping = new();
    private readonly DateTimeOffset _started = cluster.Time.GetUtcNow();
    private volatile TaskCompletionSource _ordered = new();
    private volatile BackupSummary[] _backups = [];
    private volatile BackupSummary? _lastGood;
    private volatile BackupRun? _run;
    private volatile string? _problem;
    private volatile PlaceListing? _listing;
    private DateTimeOffset? _dueSince;
    private Task _loop = Task.CompletedTask;

    /// <summary>The state, with the backups that were at the place when this node last looked.</summary>
    public ScheduleState State =>
        new(
            $"{archive}",
            options.Every?.TotalSeconds,
            options.Keep,
            _backups,
            _run?.Progress ?? (_ordered.Task.IsCompleted ? new BackupProgress(0, 0, 0) : null),
            _problem
        )
        {
            Listing = _listing,
        };

    /// <summary>The age of the last complete backup; null if backups are made only on demand.</summary>
    public BackupAge? Age => options.Every is { } every ? new BackupAge(AgeSeconds, Math.Max(every.TotalSeconds, DurationSeconds)) : null;

    private double DurationSeconds => (_lastGood?.Ended - _lastGood?.Begun)?.TotalSeconds ?? 0;

    private double AgeSeconds => (cluster.Time.GetUtcNow() - (_lastGood?.Begun ?? _started)).TotalSeconds;

    /// <summary>Requests a backup now, unless one is in progress.</summary>
    public void Order() => _ordered.TrySetResult();

    /// <summary>Publishes the metrics; docs/operations/monitoring.md says what each means.</summary>
    public void Publish(Meter meter)
    {
        meter.CreateObservableGauge(
            "toystore.backup.age",
            () => AgeSeconds,
            "s",
            "Time since the last complete backup began, or since the node started if there is none."
        );
        meter.CreateObservableGauge(
            "toystore.backup.interval",
            () => options.Every?.TotalSeconds ?? 0,
            "s",
            "Interval between scheduled backups; 0 if there is no schedule."
        );
        meter.CreateObservableGauge(
            "toystore.backup.written",
            () => _lastGood?.BytesWritten ?? 0,
            "By",
            "Bytes that the last complete backup added to its destination."
        );
        meter.CreateObservableGauge("toystore.backup.duration", () => DurationSeconds, "s", "Time that the last complete backup took.");
    }

    /// <inheritdoc/>
    public void Start() => _loop = LoopAsync(_stopping.Token);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        try
        {
            await _loop.WaitAsync(TimeSpan.FromSeconds(5), cluster.Time);
        }
        catch (Exception ending) when (ending is OperationCanceledException or TimeoutException)
        {
            // The node stops, even if the place hangs. Its run is taken up later.
        }
    }

    private async Task LoopAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var pause = Tick;
            var isOrdered = _ordered.Task.IsCompleted;
            try
            {
                await RefreshBackupsAsync(cancellationToken);
                if (isOrdered || await IsDueAsync(cancellationToken))
                {
                    isOrdered = true;
                    await BackUpAsync(cancellationToken);
                }
            }
            catch (Exception problem) when (!cancellationToken.IsCancellationRequested)
            {
                logger.Failed(archive, problem.Message);
                _problem = problem.Message;
                pause = AfterFailure;
            }

            if (isOrdered)
            {
                _ordered = new();
            }

            _run = null;
            try
            {
                await _ordered.Task.WaitAsync(pause, cluster.Time, cancellationToken);
            }
            catch (TimeoutException)
            {
                // Nobody has ordered a backup; one may be due.
            }
        }
    }

    private async Task RefreshBackupsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var listing = await ListAsync(cancellationToken);
            if (_problem == _listing?.Problem)
            {
                _problem = null; // the place can be read again
            }

            _listing = listing;
        }
        catch (Exception problem) when (!cancellationToken.IsCancellationRequested)
        {
            _listing = new PlaceListing(Older: 0, Unusable: 0, problem.Message);
            throw;
        }
    }

    private async Task<PlaceListing> ListAsync(CancellationToken cancellationToken)
    {
        var ids = await archive.BackupsAsync(cancellationToken);
        _backups =
        [
            .. (await archive.ReadableAsync(ids.TakeLast(BackupsShownMax), null, cancellationToken))
                .Select(static backup => backup.Summary)
                .Where(backup => backup.Begun - cluster.Time.GetUtcNow() < AheadMax) // or a wrong clock would end the schedule, and its alert
                .Reverse(),
        ];
        var good = Array.Find(_backups, static backup => backup is { Prefix: "", IncompleteSlots: 0 }) ?? _lastGood;
        if (good?.Id != _lastGood?.Id)
        {
            _problem = null;
        }

        _lastGood = good;
        var older = Math.Max(0, ids.Count - BackupsShownMax);
        return new PlaceListing(older, Unusable: ids.Count - older - _backups.Length);
    }

    private async Task<bool> IsDueAsync(CancellationToken cancellationToken)
    {
        var now = cluster.Time.GetUtcNow();
        var last = Array.Find(_backups, static backup => backup.Prefix.Length == 0)?.Begun;
        var hasRecentBackup = now - last < options.Every;
        var isDue =
            options.Every is not null
            && !hasRecentBackup
            && !(await archive.RunsAsync(cancellationToken)).Exists(run => (now - run.Active).Duration() < AbandonedAfter);
        _dueSince = isDue ? _dueSince ?? now : null;
        return now - _dueSince >= position() * 2 * Tick;
    }

    private async Task BackUpAsync(CancellationToken cancellationToken)
    {
        // Make no scheduled backup if the lineage has changed. After a disaster, a backup of the empty cluster would become the newest one,
        // and so the one that is restored.
        if (
            !_ordered.Task.IsCompleted
            && _backups is [var newest, ..]
            && (await archive.BackupAsync(newest.Id, cancellationToken)).Lineage
                != (await cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken)).Lineage
        )
        {
            throw new BackupException(
                "The cluster was re-created or its topology was forced since its last backup. Restore first if you need to. The schedule resumes after `toystore backup`."
            );
        }

        // A requested backup must contain everything written before the request, so it never resumes an earlier run.
        _problem = null;
        _dueSince = null;
        var run = _run = (_ordered.Task.IsCompleted ? null : await BackupRun.ResumeAsync(cluster, archive, "", cancellationToken))
            ?? await BackupRun.BeginAsync(cluster, archive, "", isFull: false, cancellationToken);
        var backup = await run.FinishAsync(cancellationToken);
        if (backup.Doubts.FirstOrDefault() is { } doubt)
        {
            logger.Incomplete(backup.Id, backup.Summary.IncompleteSlots, doubt.Reason);
        }
        else
        {
            logger.Made(backup.Id, backup.Summary.Keys, backup.Summary.BytesWritten, archive);
        }

        await RefreshBackupsAsync(cancellationToken);
        var check = new BackupCheck(archive, backup);
        var sampled = System.Security.Cryptography.RandomNumberGenerator.GetInt32(BackupManifest.RowCount);
        await check.RunAsync(row => row == sampled, cancellationToken);
        if (check.Problems.Count > 0)
        {
            throw new BackupException($"{check.Problems.First()} The next backup stores its content again.");
        }

        await Retention.ApplyAsync(archive, KeepRule.Read(options.Keep)!, cluster.Time.GetUtcNow(), isDryRun: false, cancellationToken);
        await Retention.SweepAsync(archive, cluster.Time.GetUtcNow(), BetweenSweeps, cancellationToken);
        await RefreshBackupsAsync(cancellationToken);
    }
}
