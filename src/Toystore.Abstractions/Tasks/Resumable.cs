using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace Toystore.Tasks;

/// <summary>
/// A source of results whose caller resumes on the thread that completes it, unless that has another synchronization context.
/// <see cref="ManualResetValueTaskSourceCore{TResult}"/> alone posts to the context in any case, which costs a step for each method that
/// waits.
/// </summary>
internal abstract class Resumable<TResult> : IValueTaskSource<TResult>
{
    private ManualResetValueTaskSourceCore<TResult> _core;
    private SynchronizationContext? _context;
    private Action<object?>? _continuation;
    private object? _state;
    private bool _isElsewhere;

    /// <summary>The token of the current use.</summary>
    public short Version => _core.Version;

    /// <summary>Resumes the caller. <paramref name="elsewhere"/>: true if that must not happen on this thread.</summary>
    public void Complete(TResult result, bool elsewhere = false)
    {
        _core.RunContinuationsAsynchronously = elsewhere && _context is null;
        _isElsewhere = elsewhere;
        _core.SetResult(result);
    }

    /// <summary>Resumes the caller with an exception.</summary>
    public void Fail(Exception problem) => _core.SetException(problem);

    /// <inheritdoc/>
    public virtual TResult GetResult(short token) => _core.GetResult(token);

    /// <inheritdoc/>
    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    /// <inheritdoc/>
    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
    {
        if (flags != ValueTaskSourceOnCompletedFlags.UseSchedulingContext || SynchronizationContext.Current is not { } context)
        {
            _core.OnCompleted(continuation, state, token, flags);
            return;
        }

        _context = context;
        _continuation = continuation;
        _state = state;
        _core.OnCompleted(static self => ((Resumable<TResult>)self!).Resume(), this, token, ValueTaskSourceOnCompletedFlags.None);
    }

    /// <summary>Prepares the next use, once the caller has its result.</summary>
    protected void Reset()
    {
        _core.Reset();
        _context = null;
        _continuation = null;
        _state = null;
    }

    private void Resume()
    {
        if (!_isElsewhere && SynchronizationContext.Current == _context && RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            Continue();
        }
        else
        {
            _context!.Post(static self => ((Resumable<TResult>)self!).Continue(), this);
        }
    }

    private void Continue() => _continuation!(_state);
}
