using Toystore.Core.Quorum;
using Toystore.Core.Voting;

namespace Toystore.Node.Requests;

/// <summary>Records the holds that owners report, for reads that respect them (<see cref="PlainOrder"/>).</summary>
internal sealed partial class QuorumReadCall
{
    private ReadOrder _order;

    // Guarded by the lock, and constant once the read is decided.
    private OwnerSet _knowing; // owners that have answered and lost no data of the key, even if a second request to them failed
    private OwnerSet _held;
    private OwnerSet _unsure;

    /// <summary>True if an owner that knows the key has said that a round holds it.</summary>
    public bool IsHeld => _held.Count > 0;

    /// <summary>The owners that know the key, but not whether a round holds it.</summary>
    public OwnerSet Unsure => _unsure;

    /// <summary>True if enough owners have answered, even if some then failed to send their containers.</summary>
    public bool HasHeardOwners => _knowing.Count >= _needed;

    /// <summary>True if the owners that have answered would be enough with those that are overloaded.</summary>
    public bool HasReachedOwners => (_knowing | _overloaded).Count >= _needed;

    /// <summary>True if the read has to go to the leader, whatever the other owners say.</summary>
    public bool EndsAsHeld => _order != ReadOrder.None && IsHeld && HasReachedOwners;

    // A stand-in knows no holds, so it is no hedge against an owner that is merely slow.
    private bool WaitsForOwners => _order != ReadOrder.None && _fold.Answers + _underway - CountSuspects() >= _needed;

    /// <summary>Sets the order of a read that has asked nobody yet.</summary>
    public QuorumReadCall In(ReadOrder order)
    {
        _order = order;
        return this;
    }

    private void AddHold(int owner, HoldState hold)
    {
        _knowing.Add(owner);
        if (hold == HoldState.Held)
        {
            _held.Add(owner);
        }
        else if (hold == HoldState.Unsure)
        {
            _unsure.Add(owner);
        }
    }
}

/// <summary>The ways in which a quorum read treats holds.</summary>
internal enum ReadOrder : byte
{
    /// <summary>The read ignores holds.</summary>
    None,

    /// <summary>The read respects holds.</summary>
    Ordered,

    /// <summary>The read asks the other owners, after some were unsure. It gives up early, since the leader can answer too.</summary>
    SecondTry,
}
