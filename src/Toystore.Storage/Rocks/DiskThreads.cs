namespace Toystore.Storage.Rocks;

/// <summary>
/// Dedicated threads for calls that block on a disk, so that a slow disk never starves the thread pool. The queue is bounded by the number
/// of waiting callers: each has exactly one entry.
/// </summary>
internal sealed class DiskThreads
{
    // Guards _waiting and _ending.
    private readonly object _lock = new();
    private readonly Queue<Action> _waiting = new();
    private readonly long[] _began; // for each thread, the timestamp at which its current call began; 0 while it waits
    private readonly TimeProvider _time;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running;
    private bool _ending;

    public DiskThreads(string name, int count, TimeProvider time)
    {
        _time = time;
        _began = new long[count];
        _running = count;
        for (var i = 0; i < count; i++)
        {
            var index = i;
            var thread = new Thread(() => Work(ref _began[index]))
            {
                IsBackground = true,
                Name = FormattableString.Invariant($"{name}-{i}"),
            };
            thread.Start();
        }
    }

    /// <summary>The time that the slowest current call has taken so far; zero if there is none.</summary>
    public TimeSpan UnderWay
    {
        get
        {
            var longest = TimeSpan.Zero;
            for (var i = 0; i < _began.Length; i++)
            {
                var began = Volatile.Read(ref _began[i]);
                var took = began == 0 ? TimeSpan.Zero : _time.GetElapsedTime(began);
                if (took > longest)
                {
                    longest = took;
                }
            }

            return longest;
        }
    }

    /// <summary>Runs <paramref name="work"/> on one of the threads. Cancelling ends the wait, not a call that has begun.</summary>
    public Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_ending, typeof(RocksDbStore));
            _waiting.Enqueue(() => Settle(work, done, cancellationToken));
            Monitor.Pulse(_lock);
        }

        return cancellationToken.CanBeCanceled ? done.Task.WaitAsync(cancellationToken) : done.Task;
    }

    /// <summary>Refuses further work. Completes when all waiting calls are done and the threads have ended.</summary>
    public Task EndAsync()
    {
        lock (_lock)
        {
            _ending = true;
            Monitor.PulseAll(_lock);
        }

        return _ended.Task;
    }

    private static void Settle<T>(Func<T> work, TaskCompletionSource<T> done, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            done.TrySetCanceled(cancellationToken);
            return;
        }

        try
        {
            done.TrySetResult(work());
        }
        catch (Exception e)
        {
            done.TrySetException(e);
        }
    }

    private void Work(ref long began)
    {
        while (Take() is { } work)
        {
            Volatile.Write(ref began, _time.GetTimestamp() | 1);
            work();
            Volatile.Write(ref began, 0);
        }

        if (Interlocked.Decrement(ref _running) == 0)
        {
            _ended.TrySetResult();
        }
    }

    private Action? Take()
    {
        lock (_lock)
        {
            while (_waiting.Count == 0 && !_ending)
            {
                Monitor.Wait(_lock);
            }

            return _waiting.TryDequeue(out var work) ? work : null;
        }
    }
}
