using Toystore.Core;

namespace Toystore.Node.Requests;

/// <summary>
/// Pools the object by reference counting, since an answer may arrive long after the read has ended. The reader, each unanswered request
/// and the timer hold a reference. The last one returns the object to the pool.
/// </summary>
/// <remarks>
/// When in doubt, the object is left to the garbage collector. That happens if the timer has woken it, since the timer may still use it,
/// and if a question ended in an exception.
/// </remarks>
internal sealed partial class ReadGathering
{
    private int _holders;

    /// <summary>
    /// Releases one reference, after which the caller must not touch the object. The reader calls this once, after it has taken the result.
    /// </summary>
    public void LetGo()
    {
        var left = Interlocked.Decrement(ref _holders);
        Invariant.Require(left >= 0, "who lets go of a read has held it");
        if (left == 0 && _home is not null)
        {
            Clear();
            _home.Recycle(this);
        }
    }

    private void Hold() => Interlocked.Increment(ref _holders);

    private void LetGoOfWheel()
    {
        var isOut = _parts.Wheel.Cancel(this);
        lock (_lock)
        {
            isOut &= !_hedged;
        }

        if (isOut)
        {
            LetGo();
        }
    }

    // Restores the initial state, and drops all references.
    private void Clear()
    {
        (_cluster, _key, _slot, _epoch) = (null!, default, default, default);
        (_self, _needed, _owners, _standIns) = (0, 0, 0, 0);
        (_deadline, _containersOnly, _own, _cancellation) = (default, false, null, default);
        (_fold, _asked, _askedContainer, _askedTooLate, _underway) = (default, default, default, default, 0);
        (_hedged, _hedgeDue, _isLate, _expired, _decided) = (false, false, false, false, false);
        (_detail, _newer, _overloaded, _unable) = (null, default, default, default);
        (_order, _knowing, _held, _unsure) = (default, default, default, default);
        (_hasUnverified, _isWaitTimed, _hasWaited) = (false, false, false);
        Reset();
    }
}
