using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Backup;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Makes one backup after another while clients work, and restores the missing keys of earlier ones. A run that fails is resumed from what
/// the place has. Beside these it backs up single rows and restores single keys: these cost so little that they can be frequent enough to
/// meet a hint on its way, or the write of a client.
/// </summary>
internal sealed class BackupOperator
{
    private const int TriesAtRest = 20;

    private readonly World _world;
    private readonly BackupPlan _plan;
    private readonly IReadOnlyList<Key> _keys;
    private readonly Chance _chance;
    private readonly SimulatedPlace _place;
    private readonly BackupConnection _connection;
    private readonly RetryingCluster _cluster;
    private readonly HashSet<int> _used;
    private readonly List<BackupManifest> _backups = [];
    private BackupBegin? _begun;

    public BackupOperator(World world, BackupPlan plan, IReadOnlyList<Key> keys)
    {
        _world = world;
        _plan = plan;
        _keys = keys;
        _chance = world.For("backups");
        _used = [.. keys.Concat(world.Collections?.Keys.Select(static its => its.Key) ?? []).Select(static key => Slot.Of(key).Index)];
        _used.UnionWith(
            world.Shape.Bank is { } bank
                ? Enumerable.Range(0, bank.Accounts).Select(account => (int)Slot.Of(bank.LedgerOf(account)).Index)
                : []
        );
        _place = new SimulatedPlace(world.Loop, plan, world.For("place"));
        _connection = new BackupConnection(world, _used, world.For("calls of backups"));
        _cluster = new RetryingCluster(_connection, plan.WaitTimeout, new NodeClock(world.Loop));
    }

    // Each try begins as a new process does, which remembers nothing.
    private Archive Archive => new(_place, "cluster", BackupKey.None);

    /// <summary>Works until it is over. The last run may be left unfinished.</summary>
    public Task RunAsync(Func<bool> isOver) => Task.WhenAll(MakeRunsAsync(isOver), BackUpRowsAsync(isOver), RestoreKeysAsync(isOver));

    /// <summary>Everything works and is at rest: finishes the last run, then compares an incremental backup with a full one.</summary>
    public async Task EndAsync()
    {
        _place.IsMended = _connection.IsMended = true;
        if ((await Archive.RunsAsync(default)).Count > 0)
        {
            await BackupAtRestAsync(isFull: false);
        }

        if (await BackupAtRestAsync(isFull: false) is { } incremental && await BackupAtRestAsync(isFull: true) is { } full)
        {
            _world.Oracles.Backups.Compare(incremental, full);
        }
    }

    private async Task MakeRunsAsync(Func<bool> isOver)
    {
        while (!isOver())
        {
            await _world.Loop.PassAsync(_chance.Exponential(_plan.Pause));
            if (_backups.Count > 0 && _plan.Restores && _chance.Hits(0.5))
            {
                await RestoreAsync(isOver);
            }
            else
            {
                await TryBackupAsync(isFull: false);
            }
        }
    }

    private async Task BackUpRowsAsync(Func<bool> isOver)
    {
        var notes = new Dictionary<int, RowNote>();
        var hasty = new RetryingCluster(_connection, TimeSpan.Zero, _cluster.Time);
        var archive = new Archive(_place.Sound, "rows", BackupKey.None);
        var rows = _used.Select(static slot => slot / BackupRow.SlotCount).Distinct().Order().ToList();
        while (!isOver())
        {
            await _world.Loop.PassAsync(_chance.Exponential(_plan.ShortPause));
            var row = _chance.Pick(rows);
            var begun = _world.Oracles.Backups.Begin();
            var stored = (await archive.ListAsync(Archive.Packs, default)).ToDictionary(static its => its.Name, static its => its.Bytes);
            try
            {
                var cut = await RunCut.TakeAsync(hasty, default);
                var shared = new RowWriter.Shared(hasty, archive, [], "", stored, static _ => Task.CompletedTask, cut);
                notes[row] = await new RowWriter(shared, row).WriteAsync(notes.GetValueOrDefault(row), default);
                await (cut?.EndAsync(default) ?? Task.CompletedTask);
            }
            catch (BackupException problem) when (!problem.IsDamage)
            {
                continue;
            }

            _world.Oracles.Backups.Judge(begun, await ReadAsync(archive, index => index == row ? notes[row] : null));
        }
    }

    private async Task RestoreKeysAsync(Func<bool> isOver)
    {
        while (_plan.Restores && !isOver())
        {
            await _world.Loop.PassAsync(_chance.Exponential(_plan.ShortPause));
            try
            {
                var batch = new RestoreBatch(NewId(), (await _connection.BackupStateAsync(default)).Now, RestoreMode.Missing, false)
                {
                    Entries = [new BackupEntry(_chance.Pick(_keys), [.. Enumerable.Repeat(new Value(), _chance.Pick([1, 1, 1, 2]))])],
                };
                await _connection.RestoreAsync(batch, default);
            }
            catch (BackupException problem) when (!problem.IsDamage)
            {
                // The next one goes to another node.
            }
        }
    }

    private async Task<BackupContent?> BackupAtRestAsync(bool isFull)
    {
        for (var tries = 0; tries < TriesAtRest; tries++)
        {
            if (await TryBackupAsync(isFull) is { } content)
            {
                return content;
            }

            await _world.Loop.PassAsync(RetryingCluster.Pause);
        }

        _world.Violations.Add(FailureKind.Convergence, nameof(BackupOperator), "No backup can be made although everything works.");
        return null;
    }

    // Returns null if the run has failed.
    private async Task<BackupContent?> TryBackupAsync(bool isFull)
    {
        try
        {
            var archive = Archive;
            var run = await BackupRun.ResumeAsync(_cluster, archive, "", default);
            _world.Trace.Note("backup", run is not null ? "resumes" : $"begins {(isFull ? "a full" : "an incremental")} one");
            if (run is null)
            {
                _begun = _world.Oracles.Backups.Begin();
            }

            run ??= await BackupRun.BeginAsync(_cluster, archive, "", isFull, default);
            _backups.Add(await run.FinishAsync(default));
        }
        catch (BackupException problem) when (!problem.IsDamage)
        {
            _world.Trace.Note("backup", $"fails: {problem.Message}");
            return null;
        }

        var content = await ReadAsync(new Archive(_place.Sound, "cluster", BackupKey.None), row => _backups[^1].Rows[row]);
        _world.Trace.Note("backup", $"has {content.Entries.Count} keys, and {content.Doubts.Count} slots in doubt");
        _world.Oracles.Backups.Judge(_begun!, content);
        return content;
    }

    // The slots of a row without a note count as in doubt.
    private async Task<BackupContent> ReadAsync(Archive archive, Func<int, RowNote?> noteOf)
    {
        var entries = new List<BackupEntry>();
        var doubts = new List<SlotDoubt>();
        foreach (var slots in _used.Order().GroupBy(static slot => slot / BackupRow.SlotCount))
        {
            if (noteOf(slots.Key) is not { } note)
            {
                doubts.AddRange(slots.Select(static slot => new SlotDoubt(slot, "it was not read", null)));
                continue;
            }

            doubts.AddRange(note.Doubts);
            var row = await archive.RowAsync(note, default);
            var reader = new RowReader(archive, row);
            foreach (var slot in slots)
            {
                foreach (var chunk in row.Slots[slot % BackupRow.SlotCount].Chunks)
                {
                    entries.AddRange(await reader.ReadAsync(slot, chunk, default));
                }
            }
        }

        return new BackupContent(
            entries.ToLookup(static entry => entry.Key),
            doubts.ToDictionary(static doubt => doubt.Slot, static doubt => doubt.Reason)
        );
    }

    private async Task RestoreAsync(Func<bool> isOver)
    {
        var backup = _chance.Pick(_backups);
        var id = NewId();
        RestoreState? first = null;
        while (!isOver())
        {
            try
            {
                var target = await _cluster.AskAsync(static its => its.BackupStateAsync(default), default);
                first ??= RestoreRun.Begin(target, new RestoreOrder(backup.Id, RestoreMode.Missing, "", null, null)) with { Id = id };
                var stored = await RestoreRun.UnfinishedAsync(Archive, target.Cluster, default);
                var state = stored?.Id == first.Id ? stored : new RestoreState(first.Id, first.Cluster, first.Begun, first.Order);
                _world.Trace.Note("backup", $"restores from slot {state.Slot} on");
                await new RestoreRun(_cluster, Archive, backup, state).RunAsync(default);
                return;
            }
            catch (BackupException problem) when (!problem.IsDamage)
            {
                _world.Trace.Note("backup", "the restore fails");
                await _world.Loop.PassAsync(RetryingCluster.Pause);
            }
        }
    }

    private Guid NewId() => new((byte[])[.. BitConverter.GetBytes(_chance.NextUInt64()), .. new byte[8]]);
}
