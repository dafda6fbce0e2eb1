using System.Threading.Tasks.Sources;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>
/// The requests that wait for an answer from one peer. The table is an array. The low half of a request id is an index into it (a place),
/// and the high half counts how often that place was used before. So an answer finds its request without a search, and a late answer finds
/// none. One timer serves all deadlines, and is armed only while a request waits.
/// </summary>
internal sealed class CallTable : IDisposable
{
    private static readonly TimeSpan TimerStepMin = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan TimerStepMax = TimeSpan.FromHours(1);

    private readonly Lock _gate = new(); // guards all fields below
    private readonly int _capacity;
    private readonly TimeProvider _time;
    private readonly Action<PendingCall> _expired;
    private readonly ITimer _timer;
    private readonly Stack<PendingCall> _idleCalls = new();
    private PendingCall?[] _calls = new PendingCall?[16];
    private uint[] _uses = new uint[16];
    private int[] _freePlaces = new int[16];
    private int _freeCount;
    private int _opened; // the number of places that have ever been used
    private int _count;
    private long _asked;
    private long _armedFor = long.MaxValue; // the deadline for which the timer is set
    private bool _disposed;

    /// <param name="capacity">The number of requests that may wait.</param>
    /// <param name="time">The clock of deadlines.</param>
    /// <param name="home">The context of the callers: <see cref="IPeerTransport.Home"/>.</param>
    /// <param name="expired">Completes a call whose deadline has passed. The call has already left the table.</param>
    public CallTable(int capacity, TimeProvider time, SynchronizationContext? home, Action<PendingCall> expired)
    {
        _capacity = capacity;
        _time = time;
        HasHome = home is not null;
        _expired = expired;
        using (ExecutionContext.IsFlowSuppressed() ? default(AsyncFlowControl?) : ExecutionContext.SuppressFlow())
        {
            _timer = time.CreateTimer(
                static state => ((CallTable)state!).Expire(),
                this,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            );
        }
    }

    /// <summary>True if the callers belong to a single-threaded context, which they must not leave.</summary>
    public bool HasHome { get; }

    /// <summary>The number of requests that wait for an answer.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>The number of calls for requests of clients since the table was created.</summary>
    public long Asked => Volatile.Read(ref _asked);

    /// <summary>Adds a call to the table; returns null if too many wait.</summary>
    /// <param name="deadline">The time when the caller stops waiting.</param>
    /// <param name="connection">The connection that carries the request; null if there is none yet.</param>
    /// <param name="isForClients">True if the request of a client needs the answer; false for requests that the nodes make on their own
    /// account.</param>
    /// <param name="isBackground">See <see cref="PendingCall.IsBackground"/>.</param>
    public PendingCall? TryAdd(long deadline, PeerConnection? connection, bool isForClients = true, bool isBackground = false)
    {
        lock (_gate)
        {
            if (_disposed || (_freeCount == 0 && _opened == _capacity))
            {
                return null;
            }

            var place = _freeCount > 0 ? _freePlaces[--_freeCount] : OpenPlace();
            var call = _idleCalls.TryPop(out var idle) ? idle : new PendingCall(this);
            call.Id = ((ulong)_uses[place] << 32) | (uint)place;
            call.DeadlineTimestamp = deadline;
            call.StartTimestamp = _time.GetTimestamp();
            call.Connection = connection;
            call.Batch = 0;
            call.IsForClients = isForClients;
            call.IsBackground = isBackground;
            _asked += isForClients ? 1 : 0;
            _calls[place] = call;
            _count++;
            if (deadline < _armedFor)
            {
                Arm(deadline);
            }

            return call;
        }
    }

    /// <summary>Takes the call with this id out of the table; returns null if it does not wait any more.</summary>
    public PendingCall? TryTake(ulong id)
    {
        var place = (uint)id;
        lock (_gate)
        {
            return place < (uint)_opened && _calls[place] is { } call && call.Id == id ? TakeAt((int)place) : null;
        }
    }

    /// <summary>
    /// Records the connection and the batch of a call that had to wait for a connection. Returns false if the call does not wait any more.
    /// </summary>
    public bool TryAssign(ulong id, PeerConnection connection, long batch)
    {
        var place = (uint)id;
        lock (_gate)
        {
            if (place >= (uint)_opened || _calls[place] is not { } call || call.Id != id)
            {
                return false;
            }

            call.Connection = connection;
            call.Batch = batch;
            return true;
        }
    }

    /// <summary>True if a call that was made before a time has been given to a connection, and still waits for its answer.</summary>
    public bool HasSentBefore(long timestamp)
    {
        lock (_gate)
        {
            return Array.Exists(_calls, call => call is { Connection: not null } && call.StartTimestamp < timestamp);
        }
    }

    /// <summary>Takes all calls of a connection out of the table.</summary>
    public List<PendingCall> TakeAll(PeerConnection connection)
    {
        var taken = new List<PendingCall>();
        lock (_gate)
        {
            for (var place = 0; place < _opened; place++)
            {
                if (_calls[place] is { } call && call.Connection == connection)
                {
                    taken.Add(TakeAt(place));
                }
            }
        }

        return taken;
    }

    /// <summary>Keeps a call for reuse, after its result was taken.</summary>
    public void GiveBack(PendingCall call)
    {
        call.Connection = null;
        lock (_gate)
        {
            if (_idleCalls.Count < _opened)
            {
                _idleCalls.Push(call);
            }
        }
    }

    /// <summary>Closes the table to new calls. Calls that wait must have been taken out before.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
        }

        _timer.Dispose();
    }

    private int OpenPlace()
    {
        if (_opened == _calls.Length)
        {
            var size = Math.Min(_capacity, _calls.Length * 2);
            Array.Resize(ref _calls, size);
            Array.Resize(ref _uses, size);
            Array.Resize(ref _freePlaces, size);
        }

        return _opened++;
    }

    private PendingCall TakeAt(int place)
    {
        var call = _calls[place]!;
        _calls[place] = null;
        _uses[place]++;
        _freePlaces[_freeCount++] = place;
        _count--;
        return call;
    }

    private void Arm(long deadline)
    {
        _armedFor = deadline;
        var seconds = Math.Min((deadline - _time.GetTimestamp()) / (double)_time.TimestampFrequency, TimerStepMax.TotalSeconds);
        var left = TimeSpan.FromMilliseconds(Math.Ceiling(seconds * 1000));
        _timer.Change(left < TimerStepMin ? TimerStepMin : left, Timeout.InfiniteTimeSpan);
    }

    private void Expire()
    {
        var expired = new List<PendingCall>();
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            var now = _time.GetTimestamp();
            var next = long.MaxValue;
            for (var place = 0; place < _opened; place++)
            {
                if (_calls[place] is not { } call)
                {
                    continue;
                }

                if (call.DeadlineTimestamp <= now)
                {
                    expired.Add(TakeAt(place));
                }
                else
                {
                    next = Math.Min(next, call.DeadlineTimestamp);
                }
            }

            _armedFor = long.MaxValue;
            if (next != long.MaxValue)
            {
                Arm(next);
            }
        }

        foreach (var call in expired)
        {
            _expired(call);
        }
    }
}

/// <summary>
/// A request that waits for its answer. Pooled: it goes back when its result has been taken. The caller continues on the thread that read
/// the answer. It only has to count the answer and perhaps reply to its client, which takes less than a change of threads and never blocks.
/// After a timeout or a cancellation, the caller continues on another thread.
/// </summary>
internal sealed class PendingCall(CallTable table) : IValueTaskSource<PeerReply>
{
    private ManualResetValueTaskSourceCore<PeerReply> _core;
    private CancellationTokenRegistration _cancellation;

    /// <summary>The id in the frame: the place of the call in the table, and how often that place was used before.</summary>
    public ulong Id { get; set; }

    /// <summary>The time when the caller stops waiting.</summary>
    public long DeadlineTimestamp { get; set; }

    /// <summary>The time when the call was made.</summary>
    public long StartTimestamp { get; set; }

    /// <summary>The connection that carries the request; null as long as there is none.</summary>
    public PeerConnection? Connection { get; set; }

    /// <summary>
    /// The batch of the connection that contains the request; 0 until that is known. Batch 0 counts as sent: in doubt, the request may have
    /// arrived.
    /// </summary>
    public long Batch { get; set; }

    /// <summary>True if the request of a client needs the answer; false for requests that the nodes make on their own account.</summary>
    public bool IsForClients { get; set; }

    /// <summary>
    /// True for a write that no client waits for. Such writes may fill the bulk lane and time out, while the peer answers all other
    /// requests in time.
    /// </summary>
    public bool IsBackground { get; set; }

    public ValueTask<PeerReply> Task => new(this, _core.Version);

    /// <summary>Ends the call without an answer if the token is cancelled.</summary>
    public void CancelWith(CancellationToken cancellationToken)
    {
        if (cancellationToken.CanBeCanceled)
        {
            _cancellation = cancellationToken.UnsafeRegister(static state => ((PendingCall)state!).Cancel(), this);
        }
    }

    /// <summary>Completes the call with a reply. Only the caller that took it out of the table may do so.</summary>
    public void Complete(PeerReply reply)
    {
        // After a timeout or a failure, the caller resumes on another thread. A single-threaded context (HasHome) does that by itself, and
        // there the flag would send a caller without a context to the thread pool.
        _core.RunContinuationsAsynchronously = !table.HasHome && reply is PeerReply.Lost or PeerReply.Unreachable;
        _core.SetResult(reply);
    }

    PeerReply IValueTaskSource<PeerReply>.GetResult(short token)
    {
        var reply = _core.GetResult(token);
        _cancellation.Dispose();
        _cancellation = default;
        _core.Reset();
        table.GiveBack(this);
        return reply;
    }

    ValueTaskSourceStatus IValueTaskSource<PeerReply>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<PeerReply>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _core.OnCompleted(continuation, state, token, flags);

    private void Cancel()
    {
        if (table.TryTake(Id) == this)
        {
            Complete(new PeerReply.Lost("Cancelled."));
        }
    }
}
