using Toystore.Core;

namespace Toystore.Node.Jobs;

/// <summary>
/// The requests that wait at this node for a key to change, in the order in which they came. Safe to call from any thread.
/// </summary>
internal sealed class KeyWaiters
{
    private readonly Lock _lock = new(); // guards the dictionary and the lists in it
    private readonly Dictionary<Key, List<TaskCompletionSource>> _waiting = [];

    /// <summary>Begins to wait. The caller has to <see cref="Leave"/> in the end.</summary>
    public TaskCompletionSource Enter(Key key)
    {
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            (_waiting.GetValueOrDefault(key) ?? (_waiting[key] = [])).Add(waiter);
        }

        return waiter;
    }

    /// <summary>Ends the wait.</summary>
    public void Leave(Key key, TaskCompletionSource waiter)
    {
        lock (_lock)
        {
            if (_waiting.TryGetValue(key, out var waiters) && waiters.Remove(waiter) && waiters.Count == 0)
            {
                _waiting.Remove(key);
            }
        }
    }

    /// <summary>Wakes all who wait for a key.</summary>
    public void Wake(Key key)
    {
        lock (_lock)
        {
            if (_waiting.Remove(key, out var waiters))
            {
                waiters.ForEach(static waiter => waiter.TrySetResult());
            }
        }
    }
}
