using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace Toystore.Tasks;

/// <summary>The state of an async method while it waits, and the source of the task that its caller awaits.</summary>
internal abstract class PooledBox<TResult> : Resumable<TResult>, IValueTaskSource
{
    /// <summary>The callback that resumes the method after an await.</summary>
    public abstract Action Continuation { get; }

    /// <summary>Returns the box to its pool. Nobody may use it afterwards.</summary>
    public abstract void Return();

    /// <inheritdoc/>
    public override TResult GetResult(short token)
    {
        if (GetStatus(token) == ValueTaskSourceStatus.Pending) // GetStatus throws if the task was awaited before
        {
            throw new InvalidOperationException("This task has not completed. Await it, or call AsTask to block on it.");
        }

        try
        {
            return base.GetResult(token);
        }
        finally
        {
            Reset();
            Return();
        }
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);
}

/// <summary>
/// A box with the state machine of its method. Each method has its own pool: a stack of up to 256 boxes for each thread, whose top is
/// still in the processor's cache, and 256 more that all threads share.
/// </summary>
internal sealed class PooledBox<TMachine, TResult> : PooledBox<TResult>
    where TMachine : IAsyncStateMachine
{
    private const int OfThreadMax = 256;
    private const int SharedMax = 256;
    private static readonly ConcurrentQueue<PooledBox<TMachine, TResult>> Shared = new();
    private static int _sharedCount;

    [ThreadStatic]
    private static PooledBox<TMachine, TResult>? _ofThread;

    private PooledBox<TMachine, TResult>? _below; // in the stack of a thread
    private int _height; // of that stack, with this box on top
    private TMachine _machine = default!;
    private ExecutionContext? _context;

    private PooledBox() => Continuation = Continue;

    /// <inheritdoc/>
    public override Action Continuation { get; }

    /// <summary>
    /// Sets <paramref name="box"/>, which is part of the method's state, and moves that state into the box when the method waits for the
    /// first time. Captures the execution context in which the method resumes.
    /// </summary>
    public static void Enter(ref object? box, ref TMachine machine)
    {
        if (box is PooledBox<TMachine, TResult> present)
        {
            present._context = ExecutionContext.Capture();
            return;
        }

        var taken = Take();
        box = taken; // before the state is copied, since this field is part of it
        taken._machine = machine;
        taken._context = ExecutionContext.Capture();
    }

    /// <inheritdoc/>
    public override void Return()
    {
        _machine = default!;
        _context = null;
        ref var top = ref _ofThread;
        if (top is not { _height: OfThreadMax })
        {
            _below = top;
            _height = (top?._height ?? 0) + 1;
            top = this;
        }
        else if (Interlocked.Increment(ref _sharedCount) <= SharedMax)
        {
            Shared.Enqueue(this);
        }
        else
        {
            Interlocked.Decrement(ref _sharedCount);
        }
    }

    private static PooledBox<TMachine, TResult> Take()
    {
        ref var top = ref _ofThread;
        if (top is { } own)
        {
            top = own._below;
            own._below = null;
            return own;
        }

        if (Shared.TryDequeue(out var shared))
        {
            Interlocked.Decrement(ref _sharedCount);
            return shared;
        }

        return new PooledBox<TMachine, TResult>();
    }

    private void Continue()
    {
        if (_context is { } context)
        {
            ExecutionContext.Run(context, static box => ((PooledBox<TMachine, TResult>)box!)._machine.MoveNext(), this);
        }
        else
        {
            _machine.MoveNext();
        }
    }
}
