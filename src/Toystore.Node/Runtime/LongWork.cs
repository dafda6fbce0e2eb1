namespace Toystore.Node.Runtime;

/// <summary>
/// Runs long computations, such as scripts and the sorting of large collections, away from the threads that serve sockets, peers and
/// pings. Only a few run at a time; the others wait in the order in which they came. Safe to call from any thread.
/// </summary>
/// <param name="runAside">Runs an action on another thread.</param>
/// <param name="threadsMax">The number of computations that run at a time.</param>
/// <param name="wheel">The timers.</param>
internal sealed class LongWork(Func<Action, Task> runAside, int threadsMax, TimerWheel wheel)
{
    private readonly Lock _lock = new(); // guards both fields below
    private readonly Queue<TaskCompletionSource> _waiting = []; // at most one for each slot, and one for each large collection
    private int _running;

    /// <summary>Runs an action. Returns false, and never runs it, if no thread is free before <paramref name="beginBy"/>.</summary>
    public async Task<bool> TryRunAsync(Action action, Deadline? beginBy = null)
    {
        if (Enter() is { } admitted)
        {
            if (beginBy is { } latest && !await Alarm.EndsBeforeAsync(admitted.Task, latest, wheel) && admitted.TrySetResult())
            {
                return false;
            }

            await admitted.Task;
        }

        try
        {
            await runAside(action);
            return true;
        }
        finally
        {
            Leave();
        }
    }

    // Returns null if a thread is free.
    private TaskCompletionSource? Enter()
    {
        lock (_lock)
        {
            if (_running < threadsMax)
            {
                _running++;
                return null;
            }

            var admitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue(admitted);
            return admitted;
        }
    }

    // A waiter that has given up has completed its own task, and is passed over.
    private void Leave()
    {
        lock (_lock)
        {
            while (_waiting.TryDequeue(out var next))
            {
                if (next.TrySetResult())
                {
                    return;
                }
            }

            _running--;
        }
    }
}
