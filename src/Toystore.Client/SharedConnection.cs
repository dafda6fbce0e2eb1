using Toystore.Calls;

namespace Toystore.Client;

/// <summary>
/// A connection to one node, on which many calls are under way at once. Calls wait in it while it is being opened, and while all its places
/// are taken. Once it is retired it returns those, and closes when the others have ended. Safe to use from any thread.
/// </summary>
internal sealed class SharedConnection : IAttemptCarrier, IDisposable
{
    private const int FrameBytesMax = 1 << 30;
    private const int LargeReplyBytes = 64 << 10;
    private const int Places = SharedCall.UnderwayMax - 1; // the node keeps reading, so it answers a probe
    private const uint ProbeNumber = 0;

    private static readonly TimeSpan OpeningWaitMax = TimeSpan.FromSeconds(1);

    private readonly NodeLink _link;
    private readonly ClientContext _context;
    private readonly ITimer _timer; // ends the wait for the opening, and then checks whether the connection is idle
    private readonly CancellationTokenRegistration _whenDisposed;

    private readonly Lock _lock = new(); // guards all fields below; the volatile ones may be read without it
    private readonly Dictionary<uint, Attempt?> _underway = []; // null for an abandoned attempt, which keeps its place until its reply
    private readonly HashSet<uint> _waits = []; // the calls under way that only wait for an element, and take no place
    private readonly Queue<Attempt> _waiting = [];
    private volatile Wires? _wires; // null until the connection is open
    private volatile bool _isRetired;
    private volatile bool _isReceivingLarge;
    private volatile int _calls;
    private bool _isOpeningSlowly;
    private uint _lastNumber;
    private uint _numberAtCheck;

    /// <summary>Creates a connection that is about to be opened.</summary>
    public SharedConnection(NodeLink link, ClientContext context)
    {
        _link = link;
        _context = context;
        Watch = new SilenceWatch(context, () => _wires?.Calls.SendProbe(ProbeNumber), FallSilent);
        _timer = context.CreateTimer(Check);
        _timer.Arm(OpeningWaitMax);
        _whenDisposed = context.Disposed.UnsafeRegister(static connection => ((SharedConnection)connection!).Dispose(), this);
    }

    /// <inheritdoc/>
    public SilenceWatch Watch { get; }

    /// <summary>True once the node has upgraded the connection.</summary>
    public bool IsOpen => _wires is not null;

    /// <summary>True if the connection takes no new calls.</summary>
    public bool IsRetired => _isRetired;

    /// <summary>The number of calls that have a place or wait for one.</summary>
    public int Calls => _calls;

    // Requires the lock.
    private int PlacesTaken => _underway.Count - _waits.Count;

    private TimeSpan IdleCheckInterval => TimeSpan.FromTicks(Math.Max(_context.Options.IdleTimeout.Ticks / 2, TimeSpan.TicksPerSecond));

    /// <summary>Begins to use an upgraded connection.</summary>
    public void Open(Stream stream)
    {
        var calls = new CallStream(stream, Dispose) { Schedule = _context.Seams.Schedule, OnReceiving = NoteReceiving };
        lock (_lock)
        {
            if (_isRetired)
            {
                stream.Dispose();
                return;
            }

            _wires = new Wires(stream, calls);
            _timer.Arm(IdleCheckInterval);
            SendWaiting();
        }

        _ = ReceiveAsync(calls);
    }

    /// <summary>
    /// Sends an attempt, or has it wait. Returns false if it would wait for too long: behind large replies, the opening, or other waits.
    /// </summary>
    public bool TrySend(Attempt attempt)
    {
        lock (_lock)
        {
            if (_isRetired || (attempt.Call.MayBlock ? _waits.Count + _waiting.Count >= SharedCall.WaitsMax : IsSlow()))
            {
                return false;
            }

            attempt.Carrier = this;
            _waiting.Enqueue(attempt);
            SendWaiting();
            return true;
        }
    }

    /// <inheritdoc/>
    public void Abandon(Attempt attempt)
    {
        lock (_lock)
        {
            if (_underway.GetValueOrDefault(attempt.Number) == attempt)
            {
                _underway[attempt.Number] = null;
            }
        }

        CloseIfDone();
    }

    /// <summary>Tells the attempts under way that their node is silent.</summary>
    public void Stall()
    {
        lock (_lock)
        {
            foreach (var attempt in _underway.Values)
            {
                attempt?.Stall();
            }
        }
    }

    /// <summary>Takes no new calls, and closes the connection once those under way have ended.</summary>
    public void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
            ReturnWaiting();
        }

        CloseIfDone();
    }

    /// <summary>Closes the connection. The calls under way are lost.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isRetired = true;
            ReturnWaiting();
            foreach (var attempt in _underway.Values)
            {
                attempt?.Complete(new Sent.Lost($"The connection to {_link.Address} broke before the answer was complete."));
            }

            _underway.Clear();
            _waits.Clear();
            _timer.Dispose();
        }

        _whenDisposed.Unregister();
        Watch.Dispose();
        _wires?.Stream.Dispose();
    }

    // Requires the lock.
    private bool IsSlow() => IsOpen ? _isReceivingLarge && PlacesTaken > 0 : _isOpeningSlowly;

    // Requires the lock.
    private void SendWaiting()
    {
        while (_wires is { } wires && PlacesTaken < Places && _waiting.TryDequeue(out var attempt))
        {
            if (attempt.TryMarkSent(_context.Now))
            {
                attempt.Number = NextNumber();
                _underway[attempt.Number] = attempt;
                if (attempt.Call.MayBlock)
                {
                    _waits.Add(attempt.Number);
                }

                Watch.Begin();
                var call = attempt.TakeNumber() is { } numbered ? attempt.Call.Shared! with { Try = numbered } : attempt.Call.Shared!;
                _ = wires.Calls.Send(attempt.Number, call, attempt.Span);
            }
        }

        _calls = PlacesTaken + _waiting.Count;
    }

    // Requires the lock.
    private uint NextNumber()
    {
        do
        {
            _lastNumber++;
        } while (_lastNumber == ProbeNumber || _underway.ContainsKey(_lastNumber));

        return _lastNumber;
    }

    // Requires the lock.
    private void ReturnWaiting()
    {
        while (_waiting.TryDequeue(out var attempt))
        {
            attempt.Complete(new Sent.Returned());
        }

        _calls = PlacesTaken;
    }

    private async Task ReceiveAsync(CallStream calls)
    {
        try
        {
            await calls.ReceiveAsync(FrameBytesMax, Receive);
        }
        catch (Exception)
        {
            // Whatever has happened, the calls under way are lost.
        }

        Dispose();
    }

    private void NoteReceiving(int frameBytes)
    {
        _isReceivingLarge = frameBytes > LargeReplyBytes;
        Watch.Hear();
    }

    private ValueTask Receive(uint number, byte[] frame)
    {
        var reply = ReplyCodec.Read(frame) ?? throw new IOException("a reply is malformed");
        if (reply is SharedReply.Closing)
        {
            _link.Monitor.Doubt();
            Retire();
            return default;
        }

        Attempt? attempt;
        lock (_lock)
        {
            if (_underway.Remove(number, out attempt))
            {
                _waits.Remove(number);
                Watch.End();
                SendWaiting();
            }
        }

        attempt?.Complete(ResultOf(reply, frame.Length));
        CloseIfDone();
        return default;
    }

    private Sent ResultOf(SharedReply reply, int frameBytes) =>
        reply switch
        {
            _ when frameBytes > _context.Options.AnswerBytesMax => Answer.TooLarge(_link.Address, _context.Options.AnswerBytesMax),
            SharedReply.Succeeded(var outcome) => new Sent.Succeeded(outcome),
            SharedReply.Failed failed => new Sent.Answered(Answer.Of(failed, _link.Address)),
            _ => new Sent.SendAlone(),
        };

    private void FallSilent()
    {
        _link.NoteSilence(this);
        Retire();
        Stall();
    }

    private void Check()
    {
        bool isIdle;
        lock (_lock)
        {
            if (!IsOpen)
            {
                _isOpeningSlowly = true;
                ReturnWaiting();
                return;
            }

            isIdle = _lastNumber == _numberAtCheck;
            _numberAtCheck = _lastNumber;
            _timer.Arm(IdleCheckInterval);
        }

        if (isIdle)
        {
            Retire();
        }
    }

    private void CloseIfDone()
    {
        if (!_isRetired)
        {
            return;
        }

        bool isDone;
        lock (_lock)
        {
            isDone = _underway.Values.All(static attempt => attempt is null);
        }

        if (isDone)
        {
            Dispose();
        }
    }

    private sealed record Wires(Stream Stream, CallStream Calls);
}
