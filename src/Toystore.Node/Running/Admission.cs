using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Running;

/// <summary>
/// Lets an operation use only the slots that its log holds. A set log sends any other back. The main log does so too if one set log can
/// run the operation, and otherwise recalls the slots.
/// </summary>
/// <param name="loans">The log's slots.</param>
/// <param name="lender">The lender of the main log; null in a set log.</param>
/// <param name="cluster">The topology.</param>
internal sealed class Admission(Loans loans, Lender? lender, CurrentCluster cluster)
{
    /// <summary>True if an operation can run. Otherwise <paramref name="refusal"/> is its reply, or null if it has to wait.</summary>
    public bool TryAdmit(Operation operation, Attempts? attempts, out Reply? refusal)
    {
        refusal = null;
        if (lender is not null && !loans.HaveBegun)
        {
            return true;
        }

        if (lender is not null && attempts is not null)
        {
            KeepForeign(lender, operation, attempts.Found);
        }

        var needsMain = operation.Detour == Detour.NeedsMain;
        return (!needsMain && operation.OnlySlot is { } only && loans.Holds(only)) || TryAdmit(operation.Keys, needsMain, out refusal);
    }

    /// <summary>Does the same for the keys of an operation. <paramref name="needsMain"/>: true if no set log can run it.</summary>
    public bool TryAdmit(ReadOnlySpan<Key> keys, bool needsMain, out Reply? refusal)
    {
        var now = cluster.Now;
        var first = keys.IsEmpty ? default : Slot.Of(keys[0]);
        var holdsAll = true;
        foreach (var key in keys)
        {
            var slot = Slot.Of(key);
            holdsAll &= loans.Holds(slot);
            needsMain |= now.HomeOf(slot) != now.HomeOf(first) || loans.BorrowerOf(slot) != loans.BorrowerOf(first);
        }

        refusal = null;
        if (lender is null)
        {
            refusal = holdsAll ? null : Reply.SendElsewhere.Instance;
        }
        else if (needsMain || (!holdsAll && loans.BorrowerOf(first) != now.HomeOf(first)))
        {
            foreach (var key in keys)
            {
                lender.Keep(key);
                refusal ??= loans.Holds(Slot.Of(key)) ? null : lender.Recall(Slot.Of(key));
            }
        }
        else if (!holdsAll)
        {
            var isUnderWay = false;
            foreach (var slot in keys.ToArray().Select(Slot.Of).Distinct())
            {
                isUnderWay |= lender.OfferAgain(slot);
            }

            refusal = isUnderWay ? null : Reply.SendElsewhere.Instance;
        }

        return holdsAll;
    }

    /// <summary>Does the same for one key that a running operation has asked for.</summary>
    public bool TryUse(Key key, out Reply? refusal)
    {
        refusal = null;
        if ((lender is not null && !loans.HaveBegun) || loans.Holds(Slot.Of(key)))
        {
            return true;
        }

        lender?.Keep(key);
        refusal = lender is null ? Reply.SendToMain.Instance : lender.Recall(Slot.Of(key));
        return false;
    }

    // While an operation waits for one slot, the others that it has found must not go home.
    private void KeepForeign(Lender keeper, Operation operation, HashSet<Key> found)
    {
        var now = cluster.Now;
        var home = operation.Keys.IsEmpty ? LogId.Main : now.HomeOf(Slot.Of(operation.Keys[0]));
        foreach (var key in found.Where(key => now.HomeOf(Slot.Of(key)) != home))
        {
            keeper.Keep(key);
        }
    }
}
