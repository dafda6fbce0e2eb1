namespace Toystore.Node.Runtime;

/// <summary>
/// Detects that the whole process stood still, because it or its virtual machine was suspended. Requests that clients had sent lay in
/// sockets meanwhile. The clients may have written the same keys through other nodes since, and a late write would overwrite those newer
/// values.
/// </summary>
/// <remarks>
/// Nothing tells how long the bytes of a client have been waiting. So after a standstill longer than the request timeout, clients' writes
/// are refused for a moment, during which the old bytes are read. A client that is still there tries again.
/// </remarks>
internal sealed class Standstill : IDisposable
{
    /// <summary>The time for which writes are refused after a standstill: enough for a busy machine to read all sockets.</summary>
    public static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly TimeProvider _time;
    private readonly TimeSpan _longest;
    private readonly ITimer _timer;
    private long _lastTick;
    private long _lastWallTick; // a suspended virtual machine may find its monotonic clock where it was
    private long _refusesUntil = long.MinValue;

    /// <param name="time">The clocks, of which one goes on while the process does not.</param>
    /// <param name="longest">The longest standstill that harms nobody: as long as a request waits.</param>
    public Standstill(TimeProvider time, TimeSpan longest)
    {
        _time = time;
        _longest = longest;
        _lastTick = time.GetTimestamp();
        _lastWallTick = time.GetUtcNow().Ticks;
        _timer = time.CreateTimer(static still => ((Standstill)still!).Ticked(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(Tick, Timeout.InfiniteTimeSpan);
    }

    /// <summary>True if the bytes just read from a client may be older than the client waited.</summary>
    /// <param name="now">The current time, as <see cref="TimeProvider.GetTimestamp"/> gives it.</param>
    public bool IsJustOver(long now)
    {
        Detect(now, isTick: false);
        return now < Volatile.Read(ref _refusesUntil);
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Ticked()
    {
        Detect(_time.GetTimestamp(), isTick: true);
        _timer.Change(Tick, Timeout.InfiniteTimeSpan);
    }

    private void Detect(long now, bool isTick)
    {
        var wall = _time.GetUtcNow().Ticks;
        var hasStoodStill =
            _time.GetElapsedTime(Volatile.Read(ref _lastTick), now) > _longest + Tick
            || TimeSpan.FromTicks(wall - Volatile.Read(ref _lastWallTick)) > _longest + Tick;
        if (hasStoodStill)
        {
            Volatile.Write(ref _refusesUntil, Deadline.After(Aftermath, _time).Timestamp);
        }

        if (hasStoodStill || isTick)
        {
            Volatile.Write(ref _lastTick, now);
            Volatile.Write(ref _lastWallTick, wall);
        }
    }
}
