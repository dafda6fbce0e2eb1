namespace Toystore.Client;

/// <summary>The standing of a node with a client.</summary>
internal enum NodeState
{
    /// <summary>The node gets calls.</summary>
    Ready,

    /// <summary>The node gets only calls that have no other node left.</summary>
    Avoided,

    /// <summary>The node gets no calls until it answers a probe.</summary>
    Silent,
}

/// <summary>The changes of a node's state that concern other nodes.</summary>
internal interface INodeEvents
{
    /// <summary>The client has left a node.</summary>
    void OnLeft();

    /// <summary>A node that had calls has fallen silent.</summary>
    void OnSilent();

    /// <summary>A node that was in trouble can serve again.</summary>
    void OnFit();
}

/// <summary>
/// The state of one node. A node in trouble is probed in the background for as long as calls could use it, and is ready again once it says
/// that it can write, though not before <see cref="ToystoreHttpOptions.AvoidFor"/> has passed. Safe to use from any thread.
/// </summary>
internal sealed class NodeMonitor : IDisposable
{
    /// <summary>The time for which a node is probed after the last call that could have used it.</summary>
    public static readonly TimeSpan InterestLasts = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan UrgentProbeInterval = TimeSpan.FromMilliseconds(250); // while calls have no other node
    private static readonly TimeSpan LongAgo = TimeSpan.FromDays(-365);

    private readonly Uri _node;
    private readonly ClientContext _context;
    private readonly INodeEvents? _events;
    private readonly Func<Task<Sent>> _probe;
    private readonly ITimer _timer;

    private readonly Lock _lock = new(); // guards all fields below; _state may be read without it
    private volatile NodeState _state;
    private bool _isFit = true; // false until a probe has succeeded that began after the last trouble
    private bool _isReported; // true from the warning until the return is logged
    private bool _isResting; // true while no call is interested, and the timer is off
    private bool _isDisposed;
    private int _troubles;
    private TimeSpan _troubledAt;
    private TimeSpan _avoidedUntil;
    private TimeSpan _probedAt = LongAgo;
    private TimeSpan _consideredAt;
    private TimeSpan _neededAt = LongAgo;

    /// <summary>Creates the monitor of a node that is ready.</summary>
    /// <param name="node">The address of the node.</param>
    /// <param name="context">The parts that the whole client shares.</param>
    /// <param name="events">The receiver of changes; null for a node that is asked only once, and whose troubles are not logged.</param>
    /// <param name="probe">Asks the node on a new connection whether it can write.</param>
    public NodeMonitor(Uri node, ClientContext context, INodeEvents? events, Func<Task<Sent>> probe)
    {
        _node = node;
        _context = context;
        _events = events;
        _probe = probe;
        _timer = context.CreateTimer(Tick);
    }

    /// <summary>The state of the node.</summary>
    public NodeState State => _state;

    /// <summary>True if the node was found in trouble, and has not answered a probe with success since.</summary>
    public bool IsInTrouble
    {
        get
        {
            lock (_lock)
            {
                return _isReported && !_isFit;
            }
        }
    }

    /// <summary>True if the node is silent, and has been so for less than a second.</summary>
    public bool HasJustFallenSilent
    {
        get
        {
            lock (_lock)
            {
                return _state == NodeState.Silent && _context.Now - _troubledAt < 2 * SilenceWatch.Quiet;
            }
        }
    }

    /// <summary>Returns the state for a call that could use the node, which keeps the probes going.</summary>
    public NodeState Consider()
    {
        if (_state != NodeState.Ready)
        {
            lock (_lock)
            {
                _consideredAt = _context.Now;
                if (_isResting)
                {
                    Advance();
                }
            }
        }

        return _state;
    }

    /// <summary>Notes that a call has no node left, so that this one is probed more often.</summary>
    public void NoteNeeded()
    {
        lock (_lock)
        {
            _neededAt = _context.Now;
            _consideredAt = _neededAt;
            Advance();
        }
    }

    /// <summary>Avoids the node, which cannot serve for a <paramref name="reason"/>.</summary>
    public void Leave(string reason)
    {
        Enter(NodeState.Avoided, probesAtOnce: false);
        Report(reason);
    }

    /// <summary>Stops all calls to the node, which has not answered a probe.</summary>
    public void NoteSilence()
    {
        var wasSilent = _state == NodeState.Silent;
        Enter(NodeState.Silent, probesAtOnce: !wasSilent);
        Report(_context.SilenceOf(_node).Reason);
        if (!wasSilent)
        {
            _events?.OnSilent();
        }
    }

    /// <summary>Avoids a node that may be in trouble. That is logged only if a probe confirms it.</summary>
    public void Doubt()
    {
        if (_state == NodeState.Ready)
        {
            Enter(NodeState.Avoided, probesAtOnce: true);
        }
    }

    /// <summary>Stops all calls to a node until it has answered a probe. That is logged only if it fails to.</summary>
    public void Verify()
    {
        lock (_lock)
        {
            _state = NodeState.Silent;
            _isFit = false;
            _troubles++;
            _troubledAt = _context.Now;
            _consideredAt = _troubledAt;
            _probedAt = LongAgo;
            Advance();
        }
    }

    /// <summary>Probes a node that stays ready meanwhile, unless it has just been probed.</summary>
    public void Check()
    {
        lock (_lock)
        {
            if (_state == NodeState.Ready && _context.Now - _probedAt >= ProbeInterval)
            {
                BeginProbe();
            }
        }
    }

    /// <summary>Notes that the node has answered a call, so it is not silent.</summary>
    public void NoteAnswer()
    {
        if (_state == NodeState.Silent)
        {
            lock (_lock)
            {
                EndSilence();
            }
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer.Dispose();
        }
    }

    private void Enter(NodeState state, bool probesAtOnce)
    {
        lock (_lock)
        {
            var now = _context.Now;
            if (probesAtOnce || _isFit)
            {
                _probedAt = probesAtOnce ? LongAgo : now;
                _troubledAt = now;
                _avoidedUntil = now + _context.Options.AvoidFor;
                _troubles++;
            }

            _state = state;
            _isFit = false;
            _consideredAt = now;
            Advance();
        }
    }

    private void Report(string reason)
    {
        lock (_lock)
        {
            if (_isReported || _isDisposed || _events is null)
            {
                return;
            }

            _isReported = true;
        }

        _context.Log(logger => logger.LeftNode(_node, reason.TrimEnd('.')));
        _events.OnLeft();
    }

    private void Tick()
    {
        bool hasReturned;
        lock (_lock)
        {
            Advance();
            hasReturned = _state == NodeState.Ready && _isReported && !_isDisposed;
            if (hasReturned)
            {
                _isReported = false;
            }
        }

        if (hasReturned)
        {
            _context.Log(logger => logger.ReturnedToNode(_node));
        }
    }

    // Does what is due, and sets the timer for the rest. Requires the lock.
    private void Advance()
    {
        var now = _context.Now;
        if (_isDisposed || _state == NodeState.Ready)
        {
            return;
        }

        if (_isFit)
        {
            if (now >= _avoidedUntil)
            {
                _state = NodeState.Ready;
            }

            _timer.Arm(_avoidedUntil - now); // its tick logs the return
            return;
        }

        _isResting = now - _consideredAt > InterestLasts;
        if (_isResting)
        {
            return;
        }

        var interval = now - _neededAt > InterestLasts ? ProbeInterval : UrgentProbeInterval;
        if (now - _probedAt >= interval)
        {
            BeginProbe();
        }

        _timer.Arm(_probedAt + interval - now);
    }

    // Requires the lock.
    private void BeginProbe()
    {
        var troubles = _troubles;
        _probedAt = _context.Now;
        _context.RunInBackground(async () => TakeProbe(await _probe(), troubles));
    }

    private void TakeProbe(Sent result, int troublesAtStart)
    {
        var trouble = result switch
        {
            Sent.Answered({ IsUnready: false }) => null,
            Sent.Answered(var answer) => answer.HealthText,
            Sent.Unreached(var reason) => reason,
            _ => "a connection broke",
        };
        lock (_lock)
        {
            if (troublesAtStart != _troubles || (_isFit && trouble is null))
            {
                return;
            }

            if (result is Sent.Unreached { IsSilent: true })
            {
                _state = NodeState.Silent;
            }
            else
            {
                EndSilence();
            }

            if (trouble is null)
            {
                _isFit = true;
                _isResting = false;
                _troubles++; // the probes that are still under way say nothing new
                Advance();
            }
        }

        if (trouble is null)
        {
            _events?.OnFit();
        }
        else
        {
            Enter(_state == NodeState.Ready ? NodeState.Avoided : _state, probesAtOnce: false);
            Report(trouble);
        }
    }

    // Requires the lock.
    private void EndSilence()
    {
        if (_state == NodeState.Silent)
        {
            _state = NodeState.Avoided;
        }
    }
}
