using System.Threading.Tasks.Sources;

namespace Toystore.Node.Runtime;

/// <summary>
/// A signal that several answers and a timer set, and that one waiter awaits. The signal resets itself, and allocates nothing. The waiter
/// is resumed on the thread that signals, so signal outside of locks.
/// </summary>
internal abstract class AnswerSignal : WheelEntry, IValueTaskSource
{
    private const int Quiet = 0;
    private const int Signalled = 1;
    private const int Waiting = 2;

    private ManualResetValueTaskSourceCore<bool> _source;
    private int _state;

    /// <summary>Completes at the next signal, or at once if there was one since the last wait. One waiter at a time.</summary>
    public ValueTask WaitAsync()
    {
        _source.Reset();
        if (Interlocked.CompareExchange(ref _state, Waiting, Quiet) == Quiet)
        {
            return new ValueTask(this, _source.Version);
        }

        Interlocked.Exchange(ref _state, Quiet); // a fence: the waiter looks at its answers next, and must not miss both them and a signal
        return default;
    }

    /// <summary>Forgets a signal that nobody waited for. Call it only while nobody else uses the object.</summary>
    protected void Reset() => _state = Quiet;

    /// <summary>Signals from the timer: the waiter is resumed on another thread, since the timer has other entries to wake.</summary>
    protected void SignalElsewhere() => Signal(elsewhere: true);

    /// <summary>Signals that an answer has come.</summary>
    protected void Signal() => Signal(elsewhere: false);

    private void Signal(bool elsewhere)
    {
        if (
            Interlocked.CompareExchange(ref _state, Signalled, Quiet) == Waiting
            && Interlocked.CompareExchange(ref _state, Quiet, Waiting) == Waiting
        )
        {
            _source.RunContinuationsAsynchronously = elsewhere;
            _source.SetResult(true);
        }
    }

    void IValueTaskSource.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}
