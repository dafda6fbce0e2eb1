using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Runtime;

namespace Toystore.Node.Eviction;

/// <summary>
/// Keeps this node's clients from making garbage faster than it is purged. While the gate is engaged, each step of a sweep admits half as
/// many records as it has purged. Only the sweeper reports to it; <see cref="Enter"/> is safe to call from any thread.
/// </summary>
/// <remarks>
/// Nobody can tell which writes will end as garbage, so all of them wait. The gate therefore engages only if a sweep is late, a quarter of
/// the records are dead, and the garbage falls by less than half of what is purged. A key with an expiry counts as garbage from its write
/// on, so that only writes add to it, and time does not. A sweep that is late because much was deleted or has expired at once, or because
/// it has to search a large store for a few records, holds up nobody.
/// </remarks>
internal sealed class PurgeGate(SlotTrees trees, TimeProvider time)
{
    private const int AllowanceMin = 64; // records; a step that finds nothing to purge must not stop a light load
    private static readonly TimeSpan BetweenCounts = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(1); // a sweep that hangs must not hold up writes

    private volatile WriteGate? _gate; // null unless engaged
    private long _steppedAt;
    private long _countedAt;
    private double? _garbageMax; // the number of dead and expiring records that is on schedule; null unless the sweep is late
    private long _waits;

    /// <summary>True if writes may have to wait.</summary>
    public bool IsEngaged => _gate is not null;

    /// <summary>The number of writes that had to wait.</summary>
    public long Waits => Volatile.Read(ref _waits);

    /// <summary>The number of deleted and expired records that have not been purged.</summary>
    public long Backlog => trees.DeadAt(UnixTime.From(time.GetUtcNow()));

    /// <summary>
    /// Queues a write of this many records. Returns a ticket that includes <paramref name="other"/>; if the gate is open, returns
    /// <paramref name="other"/> itself.
    /// </summary>
    public WriteGate.Ticket? Enter(int records, WriteGate.Ticket? other = null)
    {
        if (_gate is not { } gate || time.GetElapsedTime(Volatile.Read(ref _steppedAt)) > StepMax)
        {
            return other;
        }

        var ticket = gate.Enter(records, other);
        if (ticket.Turn is not null)
        {
            Interlocked.Increment(ref _waits);
        }

        return ticket;
    }

    /// <summary>Records a step of a sweep that is late, and admits writes in proportion to the records purged.</summary>
    public void NoteLateStep(int purged)
    {
        var allowance = Math.Max(AllowanceMin, purged / 2);
        Volatile.Write(ref _steppedAt, time.GetTimestamp());
        _garbageMax -= purged / 2.0;
        if (_garbageMax is null || time.GetElapsedTime(_countedAt) >= BetweenCounts)
        {
            var garbage = trees.DeadAt(ShownKeys.Never);
            _countedAt = time.GetTimestamp();
            _garbageMax ??= garbage;
            if (garbage > _garbageMax && 4 * Backlog > trees.Keys)
            {
                _gate ??= new WriteGate(allowance, new Signal(), time);
            }
            else
            {
                Disengage();
            }
        }

        _gate?.EndSurvey(_gate.BeginSurvey(), allowance);
    }

    /// <summary>Admits all writes, because no sweep is late.</summary>
    public void Open()
    {
        _garbageMax = null;
        Disengage();
    }

    private void Disengage()
    {
        var gate = _gate;
        _gate = null;
        gate?.Open();
    }
}
