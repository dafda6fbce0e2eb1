using Toystore.Core;

namespace Toystore.Node.Quorum;

/// <summary>
/// Pools the object by reference counting, since an answer may arrive long after the read has ended. The reader, each unanswered request
/// and the timer hold a reference. The last one returns the object to the pool.
/// </summary>
/// <remarks>
/// When in doubt, the object is left to the garbage collector. That happens if the timer has woken it, since the timer may still use it,
/// and if a question ended in an exception.
/// </remarks>
internal sealed partial class QuorumReadCall
{
    private int _references;

    /// <summary>
    /// Releases one reference, after which the caller must not touch the object. The reader calls this once, after it has taken the result.
    /// </summary>
    public void LetGo()
    {
        var left = Interlocked.Decrement(ref _references);
        Invariant.Require(left >= 0, "who lets go of a read has held it");
        if (left == 0 && _home is not null)
        {
            Clear();
            _home.Recycle(this);
        }
    }

    private void AddReference() => Interlocked.Increment(ref _references);

    private void ReleaseTimerReference()
    {
        var isOut = _services.Wheel.Cancel(this);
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
        _cluster = null!;
        _key = default;
        _slot = default;
        _epoch = default;
        _self = 0;
        _needed = 0;
        _owners = 0;
        _standIns = 0;
        _deadline = default;
        _containersOnly = false;
        _own = null;
        _cancellation = default;
        _fold = default;
        _asked = default;
        _askedContainer = default;
        _askedTooLate = default;
        _underway = 0;
        _hedged = false;
        _hedgeDue = false;
        _isLate = false;
        _expired = false;
        _decided = false;
        _detail = null;
        _newer = default;
        _overloaded = default;
        _unable = default;
        _hasUnverified = false;
        _hasWaitTimer = false;
        _hasWaited = false;
        Reset();
    }
}
