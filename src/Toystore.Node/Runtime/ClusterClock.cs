using Toystore.Core.Clocks;

namespace Toystore.Node.Runtime;

/// <summary>
/// The only wall clock that a node and its endpoints use for data: the system clock while that is trusted, and otherwise the time of the
/// majority (docs/protocols/clocks.md). Timestamps and timers are the system's. Safe to call from any thread.
/// </summary>
/// <remarks>
/// A reading is compared with the monotonic clock before it is returned, so no caller sees a jump that the members have not confirmed.
/// Readings within a millisecond of a checked one skip that comparison.
/// </remarks>
internal sealed class ClusterClock : TimeProvider
{
    /// <summary>The reason why a node refuses requests while its state is <see cref="ClockState.Checking"/>.</summary>
    public const string Checking = "This node's clock may be wrong, and is being compared with the other members' clocks. Try again.";

    private const long Unchecked = 0;

    private readonly TimeProvider _system;
    private readonly long _started;
    private readonly Lock _lock = new(); // guards _trust and _origin, and writes of the fields below them
    private ClockTrust _trust;
    private DateTimeOffset _origin; // the system clock minus the monotonic time since _started
    private long _checkedTicks = Unchecked; // the last checked reading of a trusted clock
    private volatile ClockState _state;
    private volatile int _shifts;

    public ClusterClock(TimeProvider system, TimeSpan skewMax)
    {
        _system = system;
        _trust = new ClockTrust(skewMax);
        _started = system.GetTimestamp();
        _origin = system.GetUtcNow();
    }

    /// <summary>Returns the number of members.</summary>
    public Func<int> Members { get; set; } = static () => 1;

    /// <summary>Called when a jump has put the clock in doubt. It must not block, since the reader may hold any lock.</summary>
    public Action Jumped { get; set; } = static () => { };

    /// <summary>The verdict as of the last reading.</summary>
    public ClockState State => _state;

    /// <summary>The number of times that a verdict has changed this node's time.</summary>
    public int Shifts => _shifts;

    public override long TimestampFrequency => _system.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => _system.LocalTimeZone;

    public override long GetTimestamp() => _system.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _system.CreateTimer(callback, state, dueTime, period);

    public override DateTimeOffset GetUtcNow()
    {
        var now = _system.GetUtcNow();
        if (now.UtcTicks - Volatile.Read(ref _checkedTicks) is >= 0 and < TimeSpan.TicksPerMillisecond)
        {
            return now;
        }

        var (systemTime, trust) = Read();
        return systemTime + trust.Correction;
    }

    /// <summary>Returns the system clock, with the verdict that applies to this reading.</summary>
    public (DateTimeOffset SystemTime, ClockTrust Trust) Read()
    {
        lock (_lock)
        {
            // The thread may be paused between any two of these readings, which must not look like a step.
            var before = GetTimestamp();
            var now = _system.GetUtcNow();
            var step = -Compare(now, before, GetTimestamp()).Certain;
            if (step != TimeSpan.Zero)
            {
                NoteStep(step);
            }

            Volatile.Write(ref _checkedTicks, _state == ClockState.Trusted ? now.UtcTicks : Unchecked);
            return (now, _trust);
        }
    }

    /// <summary>Compares the system clock with a reading that was taken between two timestamps.</summary>
    public ClockSample Compare(DateTimeOffset reading, long from, long to)
    {
        lock (_lock)
        {
            return new ClockSample(GetElapsedTime(_started, from), GetElapsedTime(_started, to)).Plus(_origin - reading);
        }
    }

    /// <summary>
    /// Replaces the verdict on the system clock, and returns the new one. No step (a jump of the system clock) is noted while
    /// <paramref name="decide"/> runs.
    /// </summary>
    public ClockTrust Judge(Func<ClockTrust, ClockTrust> decide)
    {
        lock (_lock)
        {
            var before = Read().Trust;
            Adopt(decide(before));
            _shifts += _trust.Correction == before.Correction ? 0 : 1;
            return _trust;
        }
    }

    private void NoteStep(TimeSpan step)
    {
        var wasTrusted = _state == ClockState.Trusted;
        _origin += step;
        Adopt(_trust.AfterStep(step, Members()));
        if (wasTrusted && _state == ClockState.Checking)
        {
            Jumped();
        }
    }

    private void Adopt(ClockTrust trust)
    {
        Volatile.Write(ref _checkedTicks, Unchecked);
        _trust = trust;
        _state = trust.State;
    }
}
