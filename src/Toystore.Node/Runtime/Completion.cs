using System.Threading.Tasks.Sources;

namespace Toystore.Node.Runtime;

/// <summary>
/// A result that one caller awaits once. Unlike a task, it does not send a caller without a synchronization context to the thread pool when
/// a socket loop completes it.
/// </summary>
/// <typeparam name="T">The result.</typeparam>
internal class Completion<T> : IValueTaskSource<T>
{
    private ManualResetValueTaskSourceCore<T> _source;

    /// <summary>The task to await.</summary>
    public ValueTask<T> Result => new(this, _source.Version);

    /// <summary>Resumes the caller. <paramref name="elsewhere"/>: true if that must not happen on this thread.</summary>
    public void Complete(T result, bool elsewhere = false)
    {
        _source.RunContinuationsAsynchronously = elsewhere;
        _source.SetResult(result);
    }

    /// <summary>Resumes the caller with an exception.</summary>
    public void Fail(Exception problem) => _source.SetException(problem);

    T IValueTaskSource<T>.GetResult(short token) => _source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<T>.GetStatus(short token) => _source.GetStatus(token);

    void IValueTaskSource<T>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);
}
