namespace Toystore.Node.Runtime;

/// <summary>
/// An asynchronous semaphore that admits callers in the order in which they came. Its queue has no bound, so the callers must limit how
/// many of them wait. Safe to call from any thread.
/// </summary>
/// <param name="insideMax">The number of callers that may be inside.</param>
/// <param name="wheel">The timers.</param>
internal sealed class Turnstile(int insideMax, TimerWheel wheel)
{
    private readonly Lock _lock = new(); // guards both fields below
    private readonly Queue<TaskCompletionSource> _waiting = [];
    private int _inside;

    /// <summary>Waits for a place until a deadline, if there is one. If it returns true, the caller has to <see cref="Leave"/>.</summary>
    public async ValueTask<bool> TryEnterAsync(Deadline? deadline)
    {
        TaskCompletionSource admitted;
        lock (_lock)
        {
            if (_inside < insideMax)
            {
                _inside++;
                return true;
            }

            _waiting.Enqueue(admitted = new TaskCompletionSource());
        }

        // After a timeout, the caller gives up by completing its own task. If that fails, Leave has just admitted it.
        if (deadline is { } latest && !await Alarm.EndsBeforeAsync(admitted.Task, latest, wheel) && admitted.TrySetResult())
        {
            return false;
        }

        await admitted.Task;
        await Task.Yield(); // so that the caller does not run inside the Leave that admitted it
        return true;
    }

    /// <summary>Gives a place to the next caller. A caller that has given up has completed its own task, and is passed over.</summary>
    public void Leave()
    {
        TaskCompletionSource? next;
        do
        {
            lock (_lock)
            {
                if (!_waiting.TryDequeue(out next))
                {
                    _inside--;
                    return;
                }
            }
        } while (!next.TrySetResult());
    }
}
