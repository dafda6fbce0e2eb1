using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;

namespace Toystore.Node.Running;

/// <summary>Measures the committed records that one owner lacks, also those that the log has cut since. Only operators need that.</summary>
/// <remarks>
/// Records have no timestamps, so their age is estimated. A <em>goal</em> marks the end of the committed records at some moment, and the
/// next goal is set when the owner has reached it. The reported age is that of the last goal reached, and is never too low within a term.
/// </remarks>
internal sealed class OwnerDebt(NodeId owner, Backlog backlog, TimeProvider time)
{
    private long _countedUpTo; // a place in the backlog: the weight of all records sealed before it (SealedPart.Start)
    private long _records; // of the owner before that place
    private Goal? _goal = new(0, 0, time.GetTimestamp()); // a new leader knows nothing of the owner
    private volatile Goal? _reached = new(0, 0, time.GetTimestamp()); // null while nothing is owed
    private long _storedRecords;

    /// <summary>The records that the owner lacks; null if there are none. Safe to read from any thread.</summary>
    public OwedWrites? Owed => _reached is { } since ? new(owner, _records - _storedRecords, time.GetElapsedTime(since.SetAt)) : null;

    /// <summary>Follows the owner's progress.</summary>
    /// <param name="now">The topology.</param>
    /// <param name="committed">The place before which all records are committed.</param>
    /// <param name="complete">The place before which the owner has all its records; null if that is not known.</param>
    /// <param name="hasGaps">True if the owner has said that it lacks records which the log has cut.</param>
    public void Follow(ClusterSnapshot now, long committed, long? complete, bool hasGaps)
    {
        Count(now, committed);
        if (_goal is { } goal && !hasGaps && complete >= goal.Place)
        {
            _storedRecords = goal.Records;
            _goal = null;
            _reached = _records > _storedRecords ? goal : null;
        }

        if (_goal is null && (_records > _storedRecords || hasGaps))
        {
            _goal = new Goal(committed, _records, time.GetTimestamp());
            _reached ??= _goal;
        }
    }

    private void Count(ClusterSnapshot now, long committed)
    {
        if (committed <= _countedUpTo)
        {
            return;
        }

        foreach (var each in CollectionsMarshal.AsSpan(backlog.Sealed)[backlog.PlaceOf(_countedUpTo)..backlog.PlaceOf(committed)])
        {
            _records += now.Whole.Ring.IsOwner(each.Part.Slot, owner) ? each.Part.Count : 0;
        }

        _countedUpTo = committed;
    }

    private sealed record Goal(long Place, long Records, long SetAt);
}
