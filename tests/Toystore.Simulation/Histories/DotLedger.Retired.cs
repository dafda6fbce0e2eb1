using Toystore.Core;
using Toystore.Storage;

namespace Toystore.Simulation.Histories;

/// <content>Nodes that are members no more: as far as promises go, their disks are lost (docs/protocols/moves.md, rule 24).</content>
internal sealed partial class DotLedger
{
    /// <summary>True if a node was a member and is none any more.</summary>
    public bool IsRetired(int node) => _retired.Contains(node);

    /// <summary>Marks a node as a former member. Returns a key that it still had a copy or a hint of; null if there is none.</summary>
    public Key? Retire(int node)
    {
        var moment = tick();
        Key? left = null;
        foreach (var key in _dotsOf.Keys)
        {
            if (!_visible.GetValueOrDefault((node, key), HeldRecord.Nothing).Container.IsEmpty)
            {
                left = key;
            }

            NoteLosses(node, key, Visible(node, key), HeldRecord.Nothing, DiskLoss.Wiped, moment);
            _visible.Remove((node, key));
            for (var target = 0; target < cluster.Nodes; target++)
            {
                var place = StoreKey.Hint(IdOf(target), key);
                if (_hints.ContainsKey((node, place)))
                {
                    left = key;
                }

                NoteHintLosses(node, place, HeldRecord.Nothing, DiskLoss.Wiped, moment);
                Forget(node, place);
            }
        }

        if (left is not null)
        {
            _lostDisks.Add(node);
        }

        _unsynced.RemoveWhere(each => each.Node == node);
        _retired.Add(node);
        return left;
    }

    // The node may not know yet that it was removed. Anything that it still stores counts as lost.
    private void Outlive(int node, StoreBatch batch)
    {
        foreach (var change in batch.Changes)
        {
            if (change.Key.Area == StoreArea.Data && !change.Delete)
            {
                var record = HeldRecord.Of(change.Key.Key, change.Bytes);
                foreach (var sibling in record.Container.Siblings)
                {
                    Appear(new StoredDot(node, change.Key.Key, sibling, 0));
                }

                NoteLosses(node, change.Key.Key, record, HeldRecord.Nothing, DiskLoss.Wiped, tick());
            }
        }
    }
}
