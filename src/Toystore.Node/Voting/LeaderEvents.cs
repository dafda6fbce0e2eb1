using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Voting;

/// <summary>
/// Logs changes of leadership. One failover changes thousands of slots, so each kind of event is logged at most once a minute, with its
/// total. Safe to call from any thread.
/// </summary>
internal sealed class LeaderEvents(ILogger logger, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new(); // guards the fields below
    private Occurrences _takeovers;
    private Occurrences _recoveries;
    private Occurrences _fences;
    private Occurrences _loans;
    private Occurrences _returns;

    /// <summary>The number of open votes that were proposed again.</summary>
    public long Recoveries => Interlocked.Read(ref _recoveries.Count);

    /// <summary>Notes a new ballot in a slot that has had a leader before.</summary>
    public void NoteTakeover(Slot slot, NodeId leader)
    {
        if (IsDue(ref _takeovers, out var count))
        {
            logger.TookOver(leader, slot.Index, count);
        }
    }

    /// <summary>Notes that an open vote is proposed again.</summary>
    public void NoteRecovery(Slot slot)
    {
        if (IsDue(ref _recoveries, out var count))
        {
            logger.Recovering(slot.Index, count);
        }
    }

    /// <summary>Notes that this node has had the ballots up to a number refused.</summary>
    public void NoteFence(ulong fence)
    {
        if (IsDue(ref _fences, out var count))
        {
            logger.Fenced(fence, count);
        }
    }

    /// <summary>Notes that this node has borrowed a slot as the hub.</summary>
    public void NoteLoan(Slot slot)
    {
        if (IsDue(ref _loans, out var count))
        {
            logger.BorrowedSlot(slot.Index, count);
        }
    }

    /// <summary>Notes that this node has given up a borrowed slot.</summary>
    public void NoteReturn(Slot slot)
    {
        if (IsDue(ref _returns, out var count))
        {
            logger.ReturnedSlot(slot.Index, count);
        }
    }

    private bool IsDue(ref Occurrences kind, out long count)
    {
        lock (_lock)
        {
            count = ++kind.Count;
            if (count > 1 && time.GetElapsedTime(kind.LoggedAt) < Pause)
            {
                return false;
            }

            kind.LoggedAt = time.GetTimestamp();
            return true;
        }
    }

    private struct Occurrences
    {
        public long Count;
        public long LoggedAt;
    }
}
