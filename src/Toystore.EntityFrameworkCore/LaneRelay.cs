using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// Moves the rows of one lane into their queue, oldest first. Relays need no lock: the script that enqueues a row stores a receipt for it,
/// which lasts 30 days. A relay then deletes the row, and shortens the receipt to ten minutes. That outlasts every batch that may still
/// have the row, because a batch is refused a minute after the time that its relay noted before it read the rows.
/// </summary>
/// <remarks>
/// A lane is read from its beginning each time, since rows commit out of order. So a row that the cluster refuses moves to another lane.
/// </remarks>
internal sealed class LaneRelay
{
    private const int BatchBytes = 1 << 20;
    private const int FirstBatchRows = 10; // the size of the rows is not known yet

    private static readonly TimeSpan BatchLasts = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan RefusedPause = TimeSpan.FromMinutes(1);

    private readonly long _lane;
    private readonly OutboxDatabase _database;
    private readonly RelayServices _services;
    private readonly CancellationToken _stopping;

    // Only the work uses these.
    private string _target = "their queues";
    private int _batchRows;
    private long _refusedTicks = long.MinValue; // refused rows are tried in turn, and this one was the last
    private long _pausedAt;
    private TimeSpan _pause;
    private bool _hasWarned;

    /// <summary>Creates the relay of a lane.</summary>
    public LaneRelay(long lane, OutboxDatabase database, RelayServices services, CancellationToken stopping)
    {
        _lane = lane;
        _database = database;
        _services = services;
        _stopping = stopping;
        _batchRows = HasRefusedRows ? 1 : FirstBatchRows;
        Work = new SerialWork(RunAsync);
    }

    /// <summary>The work that empties the lane, unless it pauses after a failure.</summary>
    public SerialWork Work { get; }

    private bool HasRefusedRows => _lane < 0;

    private static OutboxJob JobOf(OutboxRow row) =>
        new(
            row.Id,
            row.JobId,
            row.Payload,
            new(row.JobType, row.JobTypeName ?? ""),
            row.DueMilliseconds,
            row.TraceParent ?? "",
            row.TraceState ?? ""
        );

    private async Task RunAsync()
    {
        try
        {
            while (!IsPaused())
            {
                var hasMore = await (_lane == OutboxQueue.Unsorted ? SortAsync() : RelayBatchAsync());
                if (!hasMore)
                {
                    _hasWarned = false;
                    return;
                }
            }
        }
        catch (Exception problem) // the provider and the application's services may throw anything
        {
            _batchRows = 1;
            Pause(TimeSpan.FromTicks(Math.Clamp(2 * _pause.Ticks, FirstPause.Ticks, LongestPause.Ticks)));
            if (!_hasWarned && !_stopping.IsCancellationRequested)
            {
                _hasWarned = true;
                _services.Logger.CannotRelay(_database.Title, _target, problem);
            }
        }
    }

    private bool IsPaused() => _pause > TimeSpan.Zero && _services.Pace.GetElapsedTime(_pausedAt) < _pause;

    private void Pause(TimeSpan pause)
    {
        _pausedAt = _services.Pace.GetTimestamp();
        _pause = pause;
    }

    // Gives rows the lanes of their queues, where the next poll finds them. Returns true if there may be more.
    private async Task<bool> SortAsync()
    {
        var rows = await _database.ReadAsync(table => table.ReadAddressesAsync(_lane, OutboxTable.RowsMax, _stopping), _stopping);
        if (rows.Count > 0)
        {
            await SetLanesAsync(rows.ToLookup(static row => row.Queue.Lane, static row => row.Id));
        }

        return rows.Count == OutboxTable.RowsMax;
    }

    // Returns true if the lane may have more rows.
    private async Task<bool> RelayBatchAsync()
    {
        if (await _database.ReadAsync(table => table.ReadAddressesAsync(_lane, 1, _stopping), _stopping) is not [{ Queue: var name }])
        {
            return false;
        }

        _target = $"the queue {name.Name}";
        var queue = _services.Find(name);
        var deadline = await queue.ReadTimeAsync(_stopping) + BatchLasts;
        var wanted = _batchRows;
        var found = await _database.ReadAsync(table => table.ReadRowsAsync(_lane, _refusedTicks, wanted, _stopping), _stopping);
        if (found.Count == 0)
        {
            _refusedTicks = long.MinValue;
            return false;
        }

        var rows = found.TakeWhile(row => OutboxQueue.Of(row) == name).ToList(); // all, unless someone has edited the table
        var largest = found.Max(static row => row.Payload.Length);
        _batchRows = HasRefusedRows ? 1 : Math.Clamp(BatchBytes / (largest + 1), 1, OutboxTable.RowsMax);
        var fits = rows.Sum(static row => (long)row.Payload.Length) <= BatchBytes;
        var isInTime = await (fits ? MoveAsync(queue, rows, deadline) : MoveOneByOneAsync(queue, rows, deadline));
        return !isInTime || rows.Count < found.Count || found.Count == wanted;
    }

    // Returns false if the deadline has passed, because this relay has been paused.
    private async Task<bool> MoveAsync(QueueCommands queue, List<OutboxRow> rows, DateTimeOffset deadline)
    {
        int? enqueued;
        try
        {
            enqueued = await queue.EnqueueFromOutboxAsync(rows.ConvertAll(JobOf), deadline, _stopping);
        }
        catch (ToystoreException refusal) when (refusal.Reason == ToystoreError.TooLarge)
        {
            if (rows is not [var row])
            {
                return await MoveOneByOneAsync(queue, rows, deadline);
            }

            if (!await queue.HasOutboxReceiptAsync(row.Id, _stopping))
            {
                await PassOverAsync(row, refusal);
                return true;
            }

            enqueued = 1; // it has been withdrawn, so only its deletion is left
        }

        if (enqueued > 0)
        {
            var ids = rows[..enqueued.Value].ConvertAll(static row => row.Id);
            await _database.UseAsync(table => table.DeleteAsync(ids, _stopping), _stopping);
            await queue.ShortenOutboxReceiptsAsync(ids, _stopping);
            _pause = TimeSpan.Zero;
        }

        return enqueued < rows.Count ? throw QueueCommands.Full() : enqueued is not null;
    }

    private async Task<bool> MoveOneByOneAsync(QueueCommands queue, List<OutboxRow> rows, DateTimeOffset deadline)
    {
        foreach (var row in rows)
        {
            if (!await MoveAsync(queue, [row], deadline))
            {
                return false;
            }
        }

        return true;
    }

    private async Task PassOverAsync(OutboxRow row, ToystoreException refusal)
    {
        if (HasRefusedRows)
        {
            _refusedTicks = row.AddedTicks;
            Pause(RefusedPause);
            return;
        }

        await SetLanesAsync(new[] { row.Id }.ToLookup(_ => -_lane));
        _services.Logger.PassedOver(row.JobId, row.Queue, _database.Title, refusal);
    }

    private Task SetLanesAsync(ILookup<long, string> idsByLane) =>
        _database.UseAsync(table => table.SetLanesAsync(idsByLane, _stopping), _stopping);
}
