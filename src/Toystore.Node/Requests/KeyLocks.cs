using Toystore.Core;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// Locks for read-modify-writes: one at a time for each key, first come, first served. They are held across the network, so the replica's
/// turns cannot do this.
/// </summary>
internal sealed class KeyLocks(TimerWheel wheel)
{
    // Guards the dictionary and the queues in it. A key in the dictionary is locked.
    private readonly Lock _lock = new();
    private readonly Dictionary<Key, Queue<Waiter>?> _held = [];

    /// <summary>The number of read-modify-writes that are under way or wait for others.</summary>
    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _held.Values.Sum(static waiting => 1 + (waiting?.Count ?? 0));
            }
        }
    }

    /// <summary>
    /// Waits until the key is free, and locks it. Returns false if the key is not free before the deadline; if true, call
    /// <see cref="Release"/>.
    /// </summary>
    public async ValueTask<bool> AcquireAsync(Key key, Deadline deadline)
    {
        Waiter waiter;
        lock (_lock)
        {
            if (_held.TryAdd(key, null))
            {
                return true;
            }

            (_held[key] ??= new Queue<Waiter>()).Enqueue(waiter = new Waiter());
        }

        wheel.Schedule(waiter, deadline);
        var acquired = await waiter.Turn.Task;
        wheel.Cancel(waiter);
        return acquired;
    }

    /// <summary>Unlocks the key, or passes the lock to the next waiter.</summary>
    public void Release(Key key)
    {
        lock (_lock)
        {
            var queue = _held[key];
            while (queue is not null && queue.TryDequeue(out var next))
            {
                if (next.Turn.TrySetResult(true))
                {
                    return;
                }
            }

            _held.Remove(key);
        }
    }

    // The first event decides: the waiter's turn or its deadline.
    private sealed class Waiter : WheelEntry
    {
        public readonly TaskCompletionSource<bool> Turn = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected internal override void OnDue() => Turn.TrySetResult(false);
    }
}
