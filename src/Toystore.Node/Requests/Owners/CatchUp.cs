using Toystore.Core.Placement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// The slots in which this node's copies are far behind, typically because it has been away. It lets their other owners lead them
/// meanwhile: as their leader it would have to repair each collection before the next command. Safe to call from any thread.
/// </summary>
internal sealed class CatchUp(TimeProvider time)
{
    // A repair that is quicker than this costs less than a change of leader.
    private static readonly TimeSpan QuickRepair = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenPagesMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new(); // guards changes of the repairs
    private volatile Repair[] _repairs = [];
    private long _backlogEnd = long.MinValue;

    /// <summary>True if this node is behind in any slot.</summary>
    public bool IsBehind => HasBacklog || Array.Exists(_repairs, IsSlow);

    private bool HasBacklog
    {
        get
        {
            var end = Volatile.Read(ref _backlogEnd);
            return end != long.MinValue && time.GetTimestamp() < end;
        }
    }

    private Predicate<Repair> IsSlow => field ??= repair => repair.SlowFrom.HasPassed(time);

    /// <summary>True if this node is behind in a slot.</summary>
    public bool IsBehindIn(Slot slot) => HasBacklog || Array.Exists(_repairs, repair => repair.Slot == slot && IsSlow(repair));

    /// <summary>Notes that a member is delivering a page of the many hints that it has kept while this node was away.</summary>
    public void NoteBacklog() => Volatile.Write(ref _backlogEnd, Deadline.After(BetweenPagesMax, time).Timestamp);

    /// <summary>Waits for the repair of a collection of which this node's copy lacks a part, and returns its result.</summary>
    public async Task<bool> TrackAsync(Slot slot, Task<bool> repairing)
    {
        var repair = new Repair(slot, Deadline.After(QuickRepair, time));
        lock (_lock)
        {
            _repairs = [.. _repairs, repair];
        }

        try
        {
            return await repairing;
        }
        finally
        {
            lock (_lock)
            {
                _repairs = Array.FindAll(_repairs, other => !ReferenceEquals(other, repair));
            }
        }
    }

    private sealed record Repair(Slot Slot, Deadline SlowFrom);
}
