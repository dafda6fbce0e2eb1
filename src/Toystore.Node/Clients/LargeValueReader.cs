using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;

namespace Toystore.Node.Clients;

/// <summary>Reads a large value from this node's disk, so that the leader need not send it. Safe to call from any thread.</summary>
internal sealed class LargeValueReader(Replica replica, TimerWheel wheel, TimeProvider time)
{
    private volatile Task _overdue = Task.CompletedTask; // the last read that its caller has stopped waiting for

    /// <summary>Returns the copy of a key; null if it has another digest, or the disk is slow.</summary>
    public async ValueTask<Container?> TryReadAsync(Key key, ulong digest, Deadline deadline)
    {
        // Otherwise each request would wait for a disk that hangs, and leave one more read in its queue.
        if (!_overdue.IsCompleted)
        {
            return null;
        }

        var reading = replica.ReadRecordAsync(key, CancellationToken.None).AsTask();
        if (!reading.IsCompleted && !await Alarm.EndsBeforeAsync(reading, Deadline.After(deadline.Remaining(time) / 4, time), wheel))
        {
            _overdue = reading;
            return null;
        }

        return await reading is { Trouble: RecordTrouble.None, Container: var copy } && copy.Digest == digest ? copy : null;
    }
}
