using System.Runtime.CompilerServices;

#pragma warning disable CA1822 // the compiler calls all of it on an instance

namespace Toystore.Tasks;

/// <summary>
/// Lets an async method run without allocations, however many calls of it wait at the same time. Put
/// <c>[AsyncMethodBuilder(typeof(PooledBuilder&lt;&gt;))]</c> on a method that returns a <see cref="ValueTask{TResult}"/>. The caller must
/// await the task only once, as with any such task.
/// </summary>
/// <remarks>
/// .NET's own builder for this purpose (<see cref="PoolingAsyncValueTaskMethodBuilder{TResult}"/>) keeps one box for each thread and core.
/// Here many requests wait for other nodes at once, and nine of ten boxes were newly allocated.
/// </remarks>
internal struct PooledBuilder<TResult>
{
    private object? _source; // a box, or the exception that was thrown before there was one
    private TResult _result;

    /// <summary>The task for the caller.</summary>
    public readonly ValueTask<TResult> Task =>
        _source switch
        {
            null => new ValueTask<TResult>(_result),
            PooledBox<TResult> box => new ValueTask<TResult>(box, box.Version),
            var problem => ValueTask.FromException<TResult>((Exception)problem),
        };

    /// <summary>The task for a caller that needs no result.</summary>
    public readonly ValueTask TaskWithoutResult =>
        _source switch
        {
            null => default,
            PooledBox<TResult> box => new ValueTask(box, box.Version),
            var problem => ValueTask.FromException((Exception)problem),
        };

    /// <summary>Creates a builder, for the compiler.</summary>
    public static PooledBuilder<TResult> Create() => default;

    /// <summary>Runs the method up to its first wait.</summary>
    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => AsyncTaskMethodBuilder.Create().Start(ref machine); // restores the thread's contexts

    /// <summary>Does nothing; the compiler requires it.</summary>
    public readonly void SetStateMachine(IAsyncStateMachine machine) { }

    /// <summary>Recycles the box of a method that has ended and that nobody awaits.</summary>
    public readonly void Forget() => (_source as PooledBox<TResult>)?.Return();

    /// <summary>Completes the task with a result.</summary>
    public void SetResult(TResult result)
    {
        if (_source is PooledBox<TResult> box)
        {
            box.Complete(result);
        }
        else
        {
            _result = result;
        }
    }

    /// <summary>Completes the task with an exception.</summary>
    public void SetException(Exception problem)
    {
        if (_source is PooledBox<TResult> box)
        {
            box.Fail(problem);
        }
        else
        {
            _source = problem;
        }
    }

    /// <summary>Suspends the method until an awaiter completes.</summary>
    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine
    {
        PooledBox<TMachine, TResult>.Enter(ref _source, ref machine);
        awaiter.OnCompleted(((PooledBox<TResult>)_source!).Continuation);
    }

    /// <summary>Suspends the method until an awaiter completes.</summary>
    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine
    {
        PooledBox<TMachine, TResult>.Enter(ref _source, ref machine);
        awaiter.UnsafeOnCompleted(((PooledBox<TResult>)_source!).Continuation);
    }
}

/// <summary>The pooling builder for methods that return a <see cref="ValueTask"/>.</summary>
internal struct PooledBuilder
{
    private PooledBuilder<bool> _inner;

    /// <summary>The task for the caller.</summary>
    public readonly ValueTask Task => _inner.TaskWithoutResult;

    /// <summary>Creates a builder, for the compiler.</summary>
    public static PooledBuilder Create() => default;

    /// <summary>Runs the method up to its first wait.</summary>
    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => _inner.Start(ref machine);

    /// <summary>Does nothing; the compiler requires it.</summary>
    public readonly void SetStateMachine(IAsyncStateMachine machine) { }

    /// <summary>Completes the task.</summary>
    public void SetResult() => _inner.SetResult(true);

    /// <summary>Completes the task with an exception.</summary>
    public void SetException(Exception problem) => _inner.SetException(problem);

    /// <summary>Suspends the method until an awaiter completes.</summary>
    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => _inner.AwaitOnCompleted(ref awaiter, ref machine);

    /// <summary>Suspends the method until an awaiter completes.</summary>
    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => _inner.AwaitUnsafeOnCompleted(ref awaiter, ref machine);
}
