using System.Threading.Tasks.Sources;

namespace Toystore.Client;

/// <summary>An auto-reset event with a timeout, for one waiter. Any thread may set it.</summary>
internal sealed class CallSignal(TimeProvider time) : IValueTaskSource, IDisposable
{
    private ManualResetValueTaskSourceCore<bool> _waiter = new() { RunContinuationsAsynchronously = true };
    private ITimer? _timer;
    private State _state;

    private enum State
    {
        Clear,
        Awaited,
        Set,
    }

    /// <summary>Ends the wait that is under way, or else the next one.</summary>
    public void Set()
    {
        if (Interlocked.Exchange(ref _state, State.Set) == State.Awaited)
        {
            _waiter.SetResult(true);
        }
    }

    /// <summary>Waits until the signal is set, or the time has passed. To cancel the wait, set the signal.</summary>
    public ValueTask WaitAsync(TimeSpan limit)
    {
        var due = TimerArming.RoundUp(limit);
        if (_timer is null)
        {
            _timer = time.CreateTimer(static signal => ((CallSignal)signal!).Set(), this, due, Timeout.InfiniteTimeSpan);
        }
        else
        {
            _timer.Change(due, Timeout.InfiniteTimeSpan);
        }

        _waiter.Reset();
        if (Interlocked.CompareExchange(ref _state, State.Awaited, State.Clear) == State.Set)
        {
            _waiter.SetResult(true);
        }

        return new ValueTask(this, _waiter.Version);
    }

    /// <inheritdoc/>
    public void Dispose() => _timer?.Dispose();

    /// <inheritdoc/>
    void IValueTaskSource.GetResult(short token)
    {
        _waiter.GetResult(token);
        Interlocked.Exchange(ref _state, State.Clear);
    }

    /// <inheritdoc/>
    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _waiter.GetStatus(token);

    /// <inheritdoc/>
    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waiter.OnCompleted(continuation, state, token, flags);
}
