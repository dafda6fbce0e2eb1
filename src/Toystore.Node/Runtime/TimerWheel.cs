namespace Toystore.Node.Runtime;

/// <summary>An entry of a <c>TimerWheel</c>, which is woken at a moment unless it is cancelled before.</summary>
internal abstract class WheelEntry
{
    internal WheelEntry? Before;
    internal WheelEntry? After;
    internal long DueTick = TimerWheel.Idle;

    /// <summary>Runs once when the moment has come, on the timer's thread and outside every lock of the wheel. Must be quick.</summary>
    protected internal abstract void OnDue();
}

/// <summary>
/// Wakes many short-lived entries at little cost. Nearly all of them are cancelled long before they are due (a request that is answered),
/// so adding and cancelling only change a link in a list, and touch no timer. One <see cref="TimeProvider"/> timer is armed only while
/// entries wait; the precision is <see cref="TickMilliseconds"/>. A hashed wheel (Varghese and Lauck 1987): an entry further ahead than one
/// turn of the wheel is looked at again in each turn.
/// </summary>
internal sealed class TimerWheel
{
    /// <summary>The precision, in milliseconds: an entry is never woken early, and up to this much late.</summary>
    public const int TickMilliseconds = 2;

    /// <summary>The tick of an entry that does not wait.</summary>
    internal const long Idle = -1;

    private const long Waking = -2;
    private const int Buckets = 1024;

    // Guards every field below and the links of all entries.
    private readonly Lock _lock = new();
    private readonly WheelEntry?[] _heads = new WheelEntry?[Buckets];
    private readonly TimeProvider _time;
    private readonly ITimer _timer; // never disposed of: it holds nothing unless it is armed
    private readonly long _timestampsPerTick;
    private long _tick;
    private long _armedFor = long.MaxValue;
    private int _count;

    public TimerWheel(TimeProvider time)
    {
        _time = time;
        _timestampsPerTick = Math.Max(1, time.TimestampFrequency * TickMilliseconds / 1000);
        _tick = Now();
        _timer = time.CreateTimer(static wheel => ((TimerWheel)wheel!).Turn(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The number of entries that wait.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _count;
            }
        }
    }

    /// <summary>Schedules an entry to be woken at a deadline, and replaces its earlier schedule.</summary>
    public void Schedule(WheelEntry entry, Deadline due)
    {
        lock (_lock)
        {
            Unlink(entry);
            if (_count == 0)
            {
                _tick = Now();
            }

            entry.DueTick = Math.Max(_tick + 1, (due.Timestamp / _timestampsPerTick) + 1);
            Link(entry);
            if (entry.DueTick < _armedFor)
            {
                Arm(entry.DueTick);
            }
        }
    }

    /// <summary>
    /// Cancels an entry. Harmless if the entry was woken already, or never scheduled. Returns true if it was still waiting.
    /// </summary>
    public bool Cancel(WheelEntry entry)
    {
        lock (_lock)
        {
            var isWaiting = entry.DueTick >= 0;
            Unlink(entry);
            return isWaiting;
        }
    }

    /// <summary>
    /// Disarms the timer if no entry waits. Entries that wait, or come later, are still woken: a request that outlives its node has to end.
    /// </summary>
    public void DisarmIfIdle()
    {
        lock (_lock)
        {
            if (_count == 0)
            {
                _armedFor = long.MaxValue;
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Turn()
    {
        List<WheelEntry>? due = null;
        lock (_lock)
        {
            _armedFor = long.MaxValue;
            var now = Now();
            for (; _tick < now && _count > 0; _tick++)
            {
                TakeDue(_tick + 1, ref due);
            }

            _tick = Math.Max(_tick, now);
            if (_count > 0)
            {
                Arm(NextDue());
            }
        }

        foreach (var entry in due ?? [])
        {
            if (TryWake(entry))
            {
                entry.OnDue();
            }
        }
    }

    // Returns false if the entry was cancelled or rescheduled after it was taken, as another entry that fell due with it may do.
    private bool TryWake(WheelEntry entry)
    {
        lock (_lock)
        {
            if (entry.DueTick != Waking)
            {
                return false;
            }

            entry.DueTick = Idle;
            return true;
        }
    }

    private void TakeDue(long tick, ref List<WheelEntry>? due)
    {
        for (var entry = _heads[tick % Buckets]; entry is not null; )
        {
            var next = entry.After;
            if (entry.DueTick <= tick)
            {
                Unlink(entry);
                entry.DueTick = Waking;
                (due ??= []).Add(entry);
            }

            entry = next;
        }
    }

    private long NextDue()
    {
        for (var tick = _tick + 1; tick < _tick + Buckets; tick++)
        {
            if (_heads[tick % Buckets] is not null)
            {
                return tick;
            }
        }

        return _tick + Buckets;
    }

    private void Arm(long tick)
    {
        _armedFor = tick;
        var wait = Math.Max(0, (tick * _timestampsPerTick) - _time.GetTimestamp());
        var milliseconds = Math.Min(Math.Ceiling(wait * 1000.0 / _time.TimestampFrequency), int.MaxValue); // no timer waits much longer
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    private void Link(WheelEntry entry)
    {
        ref var head = ref _heads[entry.DueTick % Buckets];
        entry.Before = null;
        entry.After = head;
        if (head is not null)
        {
            head.Before = entry;
        }

        head = entry;
        _count++;
    }

    private void Unlink(WheelEntry entry)
    {
        if (entry.DueTick < 0)
        {
            entry.DueTick = Idle;
            return;
        }

        if (entry.Before is null)
        {
            _heads[entry.DueTick % Buckets] = entry.After;
        }
        else
        {
            entry.Before.After = entry.After;
        }

        if (entry.After is not null)
        {
            entry.After.Before = entry.Before;
        }

        entry.Before = entry.After = null;
        entry.DueTick = Idle;
        _count--;
    }

    private long Now() => _time.GetTimestamp() / _timestampsPerTick;
}
