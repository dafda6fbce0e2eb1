using Toystore.Core.Quorum;

namespace Toystore.Node.Quorum;

/// <summary>Waits for an <see cref="ExtraOwner"/> if an unverified one is among those that have answered.</summary>
internal sealed partial class QuorumReadCall
{
    // Guarded by the lock, and constant once the read is decided.
    private bool _hasUnverified;
    private bool _hasWaitTimer;
    private bool _hasWaited;

    // True if the read has to see the last acknowledged write, and one damaged disk could have hidden that write.
    private bool LacksExtraOwner =>
        _hasUnverified && _fold.Answers - _fold.StandIns <= _needed && _needed >= _cluster.Ring.QuorumsOf(_slot).Covering;

    // The state of the fold, but pending while an extra owner is awaited.
    private ReadState State()
    {
        var state = _fold.State;
        return _hasUnverified && state is (ReadState.Agreed or ReadState.NeedsRepair) && ExtraOwners().Count > 0
            ? ReadState.Pending
            : state;
    }

    private OwnerSet ExtraOwners() =>
        !LacksExtraOwner || _hasWaited || _expired ? default : _services.ExtraOwner.Candidates(_cluster.Ring.Owners(_slot), _fold.Heard);

    // Returns the next extra owner to ask, or -1. The timer for that wait starts only after the hedge, since most answers come sooner. The
    // timer needs no reference, because an object that has hedged never returns to the pool.
    private int NextExtraOwner()
    {
        if (_hedged && !_hasWaitTimer)
        {
            _hasWaitTimer = true;
            _ = _services.ExtraOwner.EndLaterAsync(_deadline, EndWait);
        }

        return (ExtraOwners() - _asked).Nth(0);
    }

    private void EndWait()
    {
        lock (_lock)
        {
            if (_decided)
            {
                return;
            }

            _hasWaited = true;
        }

        SignalElsewhere();
    }
}
