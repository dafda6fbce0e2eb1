namespace Toystore.Client;

/// <summary>
/// Finds out that connections are silent: calls are under way, no byte has come for half a second, and a probe gets no answer in another
/// half. Safe to use from any thread.
/// </summary>
internal sealed class SilenceWatch : IDisposable
{
    /// <summary>The time without a byte after which a probe is sent, and the time that the probe has.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LatenessMax = TimeSpan.FromMilliseconds(100);

    private readonly ClientContext _context;
    private readonly Action _probe;
    private readonly Action _whenSilent;
    private readonly ITimer _timer;

    private readonly Lock _lock = new(); // guards all fields below
    private Phase _phase;
    private int _underway;
    private bool _isAnswerOwed; // stays true after a call is cancelled, or callers that all give up early would never find out
    private volatile bool _hasFoundSilence; // may be read without the lock
    private TimeSpan _quietSince;
    private TimeSpan? _heardAt;
    private TimeSpan _dueAt;

    /// <summary>Creates a watch that calls <paramref name="probe"/> and <paramref name="whenSilent"/> outside its lock.</summary>
    public SilenceWatch(ClientContext context, Action probe, Action whenSilent)
    {
        _context = context;
        _probe = probe;
        _whenSilent = whenSilent;
        _timer = context.CreateTimer(Check);
    }

    private enum Phase
    {
        Idle,
        Listening,
        Probing,

        // This process was late itself, so the answer to the probe may be waiting unread.
        CatchingUp,
        Over,
    }

    /// <summary>True once a probe has had no answer.</summary>
    public bool HasFoundSilence => _hasFoundSilence;

    /// <summary>True if a byte has come in the last half second.</summary>
    public bool IsHeard
    {
        get
        {
            lock (_lock)
            {
                return _context.Now - _heardAt < Quiet;
            }
        }
    }

    /// <summary>Notes that a call is under way.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            if (_underway == 0 && !_isAnswerOwed)
            {
                _quietSince = _context.Now;
            }

            _underway++;
            _isAnswerOwed = true;
            if (_phase == Phase.Idle)
            {
                Wait(Phase.Listening, Quiet);
            }
        }
    }

    /// <summary>Notes that a call has ended, with or without an answer.</summary>
    public void End()
    {
        lock (_lock)
        {
            _underway--;
        }
    }

    /// <summary>Notes that bytes have come.</summary>
    public void Hear()
    {
        lock (_lock)
        {
            _quietSince = _context.Now;
            _heardAt = _quietSince;
            _isAnswerOwed = false;
            if (_phase is Phase.Probing or Phase.CatchingUp)
            {
                _phase = Phase.Listening;
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _phase = Phase.Over;
            _timer.Dispose();
        }
    }

    private void Check()
    {
        Action? next;
        lock (_lock)
        {
            next = Advance(_context.Now);
        }

        next?.Invoke();
    }

    // Returns what to call outside the lock.
    private Action? Advance(TimeSpan now)
    {
        switch (_phase)
        {
            case Phase.Listening when _underway == 0 && !_isAnswerOwed:
                _phase = Phase.Idle;
                return null;
            case Phase.Listening when now - _quietSince < Quiet:
                Wait(Phase.Listening, _quietSince + Quiet - now);
                return null;
            case Phase.Listening:
                Wait(Phase.Probing, Quiet);
                return _probe;
            case Phase.Probing when now - _dueAt > LatenessMax:
                Wait(Phase.CatchingUp, Quiet / 2);
                return null;
            case Phase.Probing or Phase.CatchingUp:
                _phase = Phase.Over;
                _hasFoundSilence = true;
                return _whenSilent;
            default:
                return null;
        }
    }

    private void Wait(Phase phase, TimeSpan time)
    {
        _phase = phase;
        _dueAt = _context.Now + time;
        _timer.Arm(time);
    }
}
