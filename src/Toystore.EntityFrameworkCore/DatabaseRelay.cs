namespace Toystore.EntityFrameworkCore;

/// <summary>
/// Finds the lanes of a database that have rows, and runs a relay for each, so that none waits for another. A poll visits up to 100 lanes,
/// and the next goes on from there. A commit names its lanes itself. Safe to use from any thread.
/// </summary>
internal sealed class DatabaseRelay
{
    private readonly RelayServices _services;
    private readonly CancellationToken _stopping;
    private readonly SerialWork _poll;
    private readonly Lock _gate = new(); // guards the lanes
    private readonly Dictionary<long, LaneRelay> _lanes = [];

    // Only the poll uses these. They describe its current pass over the lanes.
    private readonly HashSet<long> _seen = [];
    private long _lastLane = long.MinValue;
    private long _oldestTicks = long.MaxValue;
    private bool _hasWarned;

    /// <summary>Creates the relay of a database.</summary>
    public DatabaseRelay(OutboxDatabase database, RelayServices services, CancellationToken stopping)
    {
        Database = database;
        _services = services;
        _stopping = stopping;
        _poll = new SerialWork(PollAsync);
    }

    /// <summary>The database.</summary>
    public OutboxDatabase Database { get; }

    /// <summary>Starts a poll.</summary>
    public void Poll() => _poll.Request();

    /// <summary>Starts to move the rows of a lane.</summary>
    public void Wake(long lane)
    {
        lock (_gate)
        {
            if (!_lanes.TryGetValue(lane, out var relay))
            {
                relay = new LaneRelay(lane, Database, _services, _stopping);
                _lanes.Add(lane, relay);
            }

            relay.Work.Request();
        }
    }

    /// <summary>Waits for the work that has been started. The relay's own token ends that.</summary>
    public async Task WaitUntilIdleAsync()
    {
        await _poll.Idle;
        Task lanes;
        lock (_gate)
        {
            lanes = Task.WhenAll(_lanes.Values.Select(static lane => lane.Work.Idle));
        }

        await lanes;
    }

    private async Task PollAsync()
    {
        try
        {
            var found = await Database.ReadAsync(table => table.FindLanesAsync(_lastLane, _stopping), _stopping);
            _hasWarned = false;
            foreach (var (lane, oldestTicks) in found)
            {
                _seen.Add(lane);
                _lastLane = lane;
                _oldestTicks = Math.Min(_oldestTicks, oldestTicks);
                Wake(lane);
            }

            if (found.Count < OutboxTable.RowsMax)
            {
                EndPass();
            }
        }
        catch (Exception problem) // the provider and the application's services may throw anything
        {
            if (!_hasWarned && !_stopping.IsCancellationRequested)
            {
                _hasWarned = true;
                _services.Logger.CannotRelay(Database.Title, "their queues", problem);
            }
        }
    }

    private void EndPass()
    {
        lock (_gate)
        {
            foreach (var (lane, relay) in _lanes)
            {
                if (!_seen.Contains(lane) && relay.Work.Idle.IsCompleted)
                {
                    _lanes.Remove(lane);
                }
            }
        }

        _services.RecordAge(Database, _oldestTicks);
        _seen.Clear();
        _lastLane = long.MinValue;
        _oldestTicks = long.MaxValue;
    }
}
