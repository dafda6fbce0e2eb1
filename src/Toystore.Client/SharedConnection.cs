using Toystore.Calls;

namespace Toystore.Client;

/// <summary>
/// An open connection to one node, on which many calls are under way at once. Once it is retired it takes no new calls, and closes when the
/// last one has ended. Safe to call from any thread.
/// </summary>
internal sealed class SharedConnection : IDisposable
{
    private const int FrameBytesMax = 1 << 30;

    private readonly int _answerBytesMax;
    private readonly Stream _stream;
    private readonly CallStream _calls;
    private readonly Action _whenClosing;
    private readonly ITimer _idleCheck;

    private readonly Lock _lock = new(); // guards all fields below
    private readonly Dictionary<uint, TaskCompletionSource<SharedReply?>> _underway = [];
    private uint _lastNumber;
    private uint _numberAtCheck;
    private bool _isRetired;

    /// <summary>
    /// Begins to use an upgraded connection. <paramref name="whenClosing"/> is called if the node asks its clients to leave.
    /// </summary>
    public SharedConnection(Stream stream, ToystoreHttpOptions options, Action whenClosing)
    {
        _stream = stream;
        _calls = new CallStream(stream, Dispose);
        _whenClosing = whenClosing;
        var period = TimeSpan.FromTicks(Math.Max(options.IdleTimeout.Ticks / 2, TimeSpan.TicksPerSecond));
        _idleCheck = options.TimeProvider.CreateTimer(_ => RetireIfIdle(), null, period, period);
        _answerBytesMax = options.AnswerBytesMax;
        _ = ReceiveAsync();
    }

    /// <summary>True if the connection takes no new calls.</summary>
    public bool IsRetired => Volatile.Read(ref _isRetired);

    /// <summary>The number of calls that have not ended.</summary>
    public int Underway
    {
        get
        {
            lock (_lock)
            {
                return _underway.Count;
            }
        }
    }

    /// <summary>
    /// Sends a call, unless the connection is retired or full. The task's result is null if the connection was lost, or the reply was too
    /// large. A caller whose time is up has to call <see cref="Forget"/>.
    /// </summary>
    public Task<SharedReply?>? TrySend(SharedCall call, out uint number)
    {
        var reply = new TaskCompletionSource<SharedReply?>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            number = ++_lastNumber;
            if (_isRetired || _underway.Count >= SharedCall.UnderwayMax || !_underway.TryAdd(number, reply))
            {
                return null;
            }
        }

        _ = _calls.Send(number, call);
        return reply.Task;
    }

    /// <summary>Gives up a call that has timed out. The connection may be dead, so it is retired.</summary>
    public void Forget(uint number)
    {
        Retire();
        End(number, reply: null);
    }

    /// <summary>Closes the connection. The calls under way are lost.</summary>
    public void Dispose()
    {
        List<TaskCompletionSource<SharedReply?>> lost;
        lock (_lock)
        {
            _isRetired = true;
            lost = [.. _underway.Values];
            _underway.Clear();
        }

        _idleCheck.Dispose();
        _stream.Dispose();
        lost.ForEach(static call => call.SetResult(null));
    }

    private async Task ReceiveAsync()
    {
        try
        {
            await _calls.ReceiveAsync(FrameBytesMax, Receive);
        }
        catch (Exception)
        {
            // Whatever has happened, the calls under way are lost.
        }

        Dispose();
    }

    private ValueTask Receive(uint number, byte[] frame)
    {
        var reply = ReplyCodec.Read(frame) ?? throw new IOException("a reply is malformed");
        if (reply is SharedReply.Closing)
        {
            _whenClosing();
            Retire();
        }
        else
        {
            End(number, frame.Length <= _answerBytesMax ? reply : null);
        }

        return default;
    }

    private void End(uint number, SharedReply? reply)
    {
        TaskCompletionSource<SharedReply?>? call;
        lock (_lock)
        {
            _underway.Remove(number, out call);
        }

        call?.SetResult(reply);
        CloseIfDone();
    }

    private void RetireIfIdle()
    {
        lock (_lock)
        {
            _isRetired |= _lastNumber == _numberAtCheck;
            _numberAtCheck = _lastNumber;
        }

        CloseIfDone();
    }

    private void Retire()
    {
        lock (_lock)
        {
            _isRetired = true;
        }

        CloseIfDone();
    }

    private void CloseIfDone()
    {
        bool isDone;
        lock (_lock)
        {
            isDone = _isRetired && _underway.Count == 0;
        }

        if (isDone)
        {
            Dispose();
        }
    }
}
