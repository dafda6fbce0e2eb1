using Toystore.Core;

namespace Toystore.Node.Blocking;

/// <summary>
/// The long polls that wait at this leader for a key to change, one from each node with blocked clients. Safe to call from any thread.
/// </summary>
internal sealed class KeyWaiters
{
    private readonly Lock _lock = new(); // guards the dictionary and the lists in it
    private readonly Dictionary<Key, List<TaskCompletionSource>> _waiting = [];

    /// <summary>Begins to wait. The caller has to <see cref="Leave"/> in the end.</summary>
    public TaskCompletionSource Enter(Key key)
    {
        var waiter = new TaskCompletionSource();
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

    /// <summary>Wakes the polls of a key. They resume on this thread, in the middle of a write, and must yield at once.</summary>
    public void Wake(Key key)
    {
        List<TaskCompletionSource>? waiters;
        lock (_lock)
        {
            _waiting.Remove(key, out waiters);
        }

        waiters?.ForEach(static waiter => waiter.SetResult());
    }
}
