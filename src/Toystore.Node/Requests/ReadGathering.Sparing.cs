using Toystore.Core;

namespace Toystore.Node.Requests;

/// <summary>
/// Recycles the object. An answer may come long after the read has ended, so the object counts who may still touch it: the reader, each
/// question without an answer, and the timer. The last of them gives the object back.
/// </summary>
/// <remarks>
/// In doubt the object is not given back, and is garbage like any other. That happens if the timer has woken it, since the timer may still
/// use it, and if a question ended in an exception.
/// </remarks>
internal sealed partial class ReadGathering
{
    private int _holders;

    /// <summary>
    /// Ends one use of the object, which that user must not touch any more. The reader calls this once, after it has taken the result.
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
        (_detail, _newer, _overloaded) = (null, default, default);
        (_order, _knowing, _held, _unsure) = (default, default, default, default);
        Reset();
    }
}
