using System.Threading.Tasks.Sources;

namespace Toystore.Node.Runtime;

/// <summary>
/// A result that one caller awaits once. The caller resumes on the thread that completes it, while the result is in that processor's cache,
/// unless it has another synchronization context. A task would send a caller without a context from a socket loop to the thread pool.
/// </summary>
/// <typeparam name="T">The result.</typeparam>
internal class Completion<T> : IValueTaskSource<T>
{
    private ManualResetValueTaskSourceCore<T> _source;
    private (SynchronizationContext? Context, Action<object?> Continuation, object? State) _caller;
    private bool _elsewhere;

    /// <summary>The task to await.</summary>
    public ValueTask<T> Result => new(this, _source.Version);

    /// <summary>Resumes the caller. <paramref name="elsewhere"/>: true if that must not happen on this thread.</summary>
    public void Complete(T result, bool elsewhere = false)
    {
        (_elsewhere, _source.RunContinuationsAsynchronously) = (elsewhere, elsewhere && _caller.Context is null);
        _source.SetResult(result);
    }

    /// <summary>Resumes the caller with an exception.</summary>
    public void Fail(Exception problem) => _source.SetException(problem);

    T IValueTaskSource<T>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<T>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<T>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        if (flags != ValueTaskSourceOnCompletedFlags.UseSchedulingContext || SynchronizationContext.Current is not { } context)
        {
            _source.OnCompleted(continuation, state, token, flags);
            return;
        }

        _caller = (context, continuation, state);
        _source.OnCompleted(static self => ((Completion<T>)self!).Resume(), this, token, ValueTaskSourceOnCompletedFlags.None);
    }

    private void Resume()
    {
        if (!_elsewhere && SynchronizationContext.Current == _caller.Context)
        {
            _caller.Continuation(_caller.State);
        }
        else
        {
            _caller.Context!.Post(_caller.Continuation.Invoke, _caller.State);
        }
    }
}
