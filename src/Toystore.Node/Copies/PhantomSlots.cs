using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Copies;

/// <summary>
/// Detects <em>phantom</em> differences: slots whose hash trees differ from another owner's although their records do not. One mismatch may
/// come from a concurrent write. Twice in a row with the same owner means that a tree is wrong, here or there, and the slot is scanned
/// again.
/// </summary>
internal sealed class PhantomSlots(SlotTrees trees)
{
    private readonly Dictionary<NodeId, SlotSet> _lastPhantoms = []; // also the lock that guards it

    /// <summary>Checks the result of an anti-entropy run with another owner.</summary>
    public void Look(NodeId other, ExchangeResult result)
    {
        var now = new SlotSet(result.Repairs.Where(repair => repair.IsPhantom).Select(repair => repair.Slot));
        lock (_lastPhantoms)
        {
            var before = _lastPhantoms.GetValueOrDefault(other) ?? new SlotSet();
            foreach (var slot in now.Slots().Where(before.Contains).ToList())
            {
                trees.Suspect(slot);
                now.Remove(slot);
            }

            before.ExceptWith(result.Compared);
            before.UnionWith(now);
            _lastPhantoms[other] = before;
        }
    }
}
