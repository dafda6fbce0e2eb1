using Toystore.Core.Quorum;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Requests;

/// <summary>
/// Decides a write that respects holds. Besides W copies, it needs enough owners whose copies count (<see cref="PlainOrder"/>). A stand-in
/// knows no holds, so it is never one of these.
/// </summary>
internal sealed partial class QuorumWriteCall
{
    private const string Unordered = "it was delayed, and an atomic operation on the key may have missed it";

    // Guarded by the lock.
    private OwnerSet _counted;
    private OwnerSet _unable; // owners whose failure would let the write fall back

    /// <summary>The notices of a write that respects holds; null for any other.</summary>
    public OrderedWrite? Ordered { get; init; }

    private OwnerSet Readable => OwnerSet.First(_cluster.Ring.Owners(_slot).Length);

    private bool LacksWitnesses => Ordered is not null && !AreWitnesses(_counted);

    private bool AreWitnesses(OwnerSet owners) =>
        PlainOrder.AreWitnesses((owners & Readable).Count, _cluster.Ring.QuorumsOf(_slot), Ordered!.W);

    // Returns the state of the write by the answers so far. Requires the lock, as all methods here do.
    private WriteState Decide()
    {
        var state = _fold.State;
        if (state != WriteState.Done || !LacksWitnesses || !AreWitnesses(Readable - _unable))
        {
            return state;
        }

        var possible = _counted;
        for (var owner = 0; owner < Readable.Count; owner++)
        {
            if (_fold.IsAwaited(owner))
            {
                possible.Add(owner);
            }
        }

        return AreWitnesses(possible) ? WriteState.Pending : WriteState.Unknown;
    }

    private void AddVerdict(int owner, CopyCounts verdict)
    {
        if (Ordered?.AddVerdict(_cluster.Ring.AllOwners(_slot)[owner], verdict) == true)
        {
            _counted.Add(owner);
        }
    }

    private void AddOwn(int owner, StoreWrite written, bool isLast)
    {
        AddWritten(owner, written, OwnProblem(written));
        var verdict = Ordered?.JudgeHere(isLast);
        if (verdict is not null && written == StoreWrite.Done)
        {
            AddVerdict(owner, verdict.Value);
        }
    }

    // Notes an owner whose failure lets the write fall back. Under WriteOrder.Expected only a refusing disk does: it refuses every
    // coordinator, whereas the client's node may reach an owner that this node does not.
    private void AddUnable(int owner, bool isByDisk)
    {
        if (Ordered?.Order == WriteOrder.Preferred || (Ordered?.Order == WriteOrder.Expected && isByDisk))
        {
            _unable.Add(owner);
        }
    }
}
