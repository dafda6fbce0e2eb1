using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Toystore.Node.Backup;

/// <summary>
/// One backup in progress. Each finished row is recorded at the backup location, so any node or client can resume the run. The manifest is
/// written last, and only then does the run count as a backup.
/// </summary>
internal sealed class BackupRun
{
    private const int RowsAtOnce = 3;
    private const int LostCutsMax = 10; // enough for a rolling restart

    private static readonly TimeSpan BetweenCuts = TimeSpan.FromSeconds(1);

    private readonly RetryingCluster _cluster;
    private readonly Archive _archive;
    private readonly BackupManifest _begun;
    private readonly RowNote?[] _rows = new RowNote?[BackupManifest.RowCount];
    private readonly RowNote?[] _ofEarlierCuts = new RowNote?[BackupManifest.RowCount];
    private int _lastClaimedRow;
    private volatile bool _isPassOver; // true once a row has failed, or needs another cut
    private long? _firstDoubtAt;
    private int _lostCuts;
    private long _lastWriteAt;

    private BackupRun(RetryingCluster cluster, Archive archive, BackupManifest begun)
    {
        _cluster = cluster;
        _archive = archive;
        _begun = begun;
        _lastWriteAt = cluster.Time.GetTimestamp();
    }

    /// <summary>The longest time for which a live run writes no file, unless a single call takes longer.</summary>
    public static TimeSpan Heartbeat { get; } = TimeSpan.FromSeconds(30);

    /// <summary>The id that the backup will have.</summary>
    public string Id => _begun.Id;

    /// <summary>The time at which the run first began.</summary>
    public DateTimeOffset Begun => _begun.Begun;

    /// <summary>The rows that are done.</summary>
    public BackupProgress Progress =>
        new(
            _rows.Count(static row => row is not null) * BackupRow.SlotCount,
            _rows.Sum(static row => row?.Keys ?? 0),
            _rows.Sum(static row => row?.BytesWritten ?? 0)
        );

    /// <summary>Begins a backup. Its base is the newest one with the same prefix and key, unless it is to be full.</summary>
    public static async Task<BackupRun> BeginAsync(
        RetryingCluster cluster,
        Archive archive,
        string prefix,
        bool isFull,
        CancellationToken cancellationToken
    )
    {
        var state = await cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken);
        await archive.RefusePlainBesideEncryptedAsync(cancellationToken);
        var basis = isFull ? null : await NewestAsync(archive, prefix, cancellationToken);
        var id = string.Create(
            CultureInfo.InvariantCulture,
            $"{state.Now.UtcDateTime:yyyyMMdd'T'HHmmss}Z-{state.Now.Millisecond:000}{RandomNumberGenerator.GetHexString(3, lowercase: true)}"
        );
        var begun = new BackupManifest(
            id,
            state.Level,
            state.Policies,
            prefix,
            archive.Key.Fingerprint,
            state.Now,
            default,
            basis?.Rows ?? []
        )
        {
            Lineage = state.Lineage,
        };

        // This order does nothing, but a caller who may not read is refused, and leaves no run behind.
        _ = await cluster.AskAsync(its => its.SnapshotAsync(new SnapshotOrder(SnapshotStep.Keep), cancellationToken), cancellationToken);
        await archive.IntroduceAsync(cancellationToken);
        await archive.WriteAsync(Archive.RunFile(id), begun, BackupJson.Default.BackupManifest, cancellationToken);
        return new BackupRun(cluster, archive, begun);
    }

    /// <summary>
    /// Takes up the newest unfinished run of this cluster with a prefix and the archive's key, unless a later one is finished. Null if
    /// there is none.
    /// </summary>
    public static async Task<BackupRun?> ResumeAsync(
        RetryingCluster cluster,
        Archive archive,
        string prefix,
        CancellationToken cancellationToken
    )
    {
        var state = await cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken);
        var finished = (await NewestAsync(archive, prefix, cancellationToken))?.Begun;
        foreach (var (id, _) in Enumerable.Reverse(await archive.RunsAsync(cancellationToken)))
        {
            var begun = await archive.ReadIfWholeAsync(Archive.RunFile(id), BackupJson.Default.BackupManifest, cancellationToken);
            var isOvertaken = begun?.Begun < finished;
            if (begun?.Prefix == prefix && begun.Key == archive.Key.Fingerprint && begun.Lineage == state.Lineage && !isOvertaken)
            {
                await archive.RefusePlainBesideEncryptedAsync(cancellationToken);
                var run = new BackupRun(cluster, archive, begun);
                for (var row = 0; row < BackupManifest.RowCount; row++)
                {
                    run._rows[row] = await archive.ReadIfWholeAsync(
                        Archive.RunFile(id, row),
                        BackupJson.Default.RowNote,
                        cancellationToken
                    );
                }

                return run;
            }
        }

        return null;
    }

    /// <summary>Does the rows that are left, and closes the backup.</summary>
    public async Task<BackupManifest> FinishAsync(CancellationToken cancellationToken)
    {
        var state = await _cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken);
        var terms = Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', [_begun.Prefix, .. state.Policies]))),
            0,
            8
        );
        while (!await TryWriteRowsAsync(terms, cancellationToken))
        {
            await Task.Delay(BetweenCuts, _cluster.Time, cancellationToken);
        }

        // Retention protects a run's packs only while the run's files exist. If they are gone, the run was finished elsewhere or removed.
        if (!(await _archive.RunsAsync(cancellationToken)).Exists(run => run.Id == Id))
        {
            return (await _archive.BackupsAsync(cancellationToken)).Contains(Id)
                ? await _archive.BackupAsync(Id, cancellationToken)
                : throw new BackupException($"The run {Id} was removed while it was in progress. Start a new backup.");
        }

        state = await _cluster.AskAsync(its => its.BackupStateAsync(cancellationToken), cancellationToken);
        var backup = _begun with { Ended = state.Now, Rows = Array.ConvertAll(_rows, static row => row!) };
        await _archive.WriteAsync(Archive.BackupFile(Id), backup, BackupJson.Default.BackupManifest, cancellationToken);
        await _archive.RemoveRunAsync(Id, cancellationToken);
        return backup;
    }

    private static async Task<BackupManifest?> NewestAsync(Archive archive, string prefix, CancellationToken cancellationToken)
    {
        foreach (var id in Enumerable.Reverse(await archive.BackupsAsync(cancellationToken)))
        {
            if (
                await archive.ReadableAsync([id], null, cancellationToken) is [var its]
                && its.Prefix == prefix
                && its.Key == archive.Key.Fingerprint
            )
            {
                return its;
            }
        }

        return null;
    }

    // All rows are read from one cut. Those of an earlier cut are the base, so only what has changed since is read again.
    private async Task<bool> TryWriteRowsAsync(string terms, CancellationToken cancellationToken)
    {
        var stored = await _archive.StoredAsync(cancellationToken);
        var cut = await RunCut.TakeAsync(_cluster, cancellationToken);
        for (var row = 0; row < _rows.Length; row++)
        {
            _ofEarlierCuts[row] = _rows[row] ?? _ofEarlierCuts[row];
            _rows[row] = null;
        }

        _lastClaimedRow = -1;
        _isPassOver = false;
        var shared = new RowWriter.Shared(_cluster, _archive, Encoding.UTF8.GetBytes(_begun.Prefix), terms, stored, HeartbeatAsync, cut);
        await Task.WhenAll(Enumerable.Range(0, RowsAtOnce).Select(_ => WorkAsync(shared, cancellationToken)));
        await cut.EndAsync(cancellationToken);
        _lostCuts += cut.HasLostSnapshot ? 1 : 0;
        return !_isPassOver;
    }

    private async Task WorkAsync(RowWriter.Shared shared, CancellationToken cancellationToken)
    {
        try
        {
            while (!_isPassOver)
            {
                var row = Interlocked.Increment(ref _lastClaimedRow);
                if (row >= _rows.Length)
                {
                    break;
                }

                await WriteRowAsync(shared, row, cancellationToken);
            }
        }
        catch
        {
            _isPassOver = true;
            throw;
        }
    }

    private async Task WriteRowAsync(RowWriter.Shared shared, int row, CancellationToken cancellationToken)
    {
        var earlier = _ofEarlierCuts[row];
        var note = await new RowWriter(shared, row).WriteAsync(earlier ?? _begun.Rows.ElementAtOrDefault(row), cancellationToken);
        if (note.Doubts.Length > 0 && IsWorthAnotherCut(shared.Cut))
        {
            _isPassOver = true;
            return;
        }

        note = note with { BytesWritten = note.BytesWritten + (earlier?.BytesWritten ?? 0) };
        await _archive.WriteAsync(Archive.RunFile(Id, row), note, BackupJson.Default.RowNote, cancellationToken);
        _rows[row] = note;
        _lastWriteAt = _cluster.Time.GetTimestamp();
    }

    // Members that were away at the cut may return within the timeout. One that has restarted since is probably back already.
    private bool IsWorthAnotherCut(RunCut cut)
    {
        _firstDoubtAt ??= _cluster.Time.GetTimestamp();
        return _cluster.Time.GetElapsedTime(_firstDoubtAt.Value) < _cluster.WaitTimeout || (cut.HasLostSnapshot && _lostCuts < LostCutsMax);
    }

    // Writes a file to show that the run is alive, so that no other node resumes it.
    private Task HeartbeatAsync(CancellationToken cancellationToken)
    {
        if (_cluster.Time.GetElapsedTime(Volatile.Read(ref _lastWriteAt)) < Heartbeat)
        {
            return Task.CompletedTask;
        }

        _lastWriteAt = _cluster.Time.GetTimestamp();
        return _archive.PutAsync($"{Archive.Runs}{Id}.alive", default, cancellationToken);
    }
}
