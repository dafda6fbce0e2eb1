using System.Collections.Concurrent;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>Keeps this node's quorum writes from beginning while a backup takes its cut. Safe to call from any thread.</summary>
/// <remarks>
/// Such a write goes straight to the copies. It could be in a snapshot although a write that had ended before it is not: one that the
/// leader holds back, or one whose owners took their snapshots earlier. A write that cannot wait any longer opens the gate, and the backup
/// takes another cut.
/// </remarks>
internal sealed class QuorumWriteGate(TimerWheel wheel, TimeProvider time)
{
    private static readonly TimeSpan ClosedMax = TimeSpan.FromSeconds(10); // for a cut whose node has died

    private readonly ConcurrentDictionary<long, (TaskCompletionSource Opened, Deadline Until)> _cuts = new();

    /// <summary>Closes the gate for a cut.</summary>
    public void Close(long cut)
    {
        foreach (var (abandoned, _) in _cuts.Where(each => each.Value.Until.HasPassed(time)))
        {
            TryOpen(abandoned);
        }

        _cuts.TryAdd(cut, (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), Deadline.After(ClosedMax, time)));
    }

    /// <summary>Opens the gate for a cut. Returns false if it was open already, so that a write may have passed.</summary>
    public bool TryOpen(long cut) => _cuts.TryRemove(cut, out var closed) && closed.Opened.TrySetResult();

    /// <summary>Completes when a write may begin, at the latest after three quarters of its time.</summary>
    public async ValueTask PassAsync(Deadline deadline)
    {
        if (_cuts.IsEmpty)
        {
            return;
        }

        var latest = Deadline.After(deadline.Remaining(time) * 0.75, time);
        foreach (var (cut, (opened, until)) in _cuts)
        {
            if (until.HasPassed(time) || !await Alarm.EndsBeforeAsync(WaitAsync(opened), latest, wheel))
            {
                TryOpen(cut);
            }
        }

        // Task.WhenAny on the source's own task would continue on the thread pool, outside the node's context.
        static async Task WaitAsync(TaskCompletionSource opened) => await opened.Task;
    }
}
