using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

// The part of a writer that keeps the hash trees of its slots.
internal sealed partial class ShardWriter
{
    /// <summary>Queues a visit, to run between two groups of writes. After <see cref="EndAsync"/> it is refused.</summary>
    public void Enqueue(VisitRequest visit)
    {
        lock (_lock)
        {
            if (!_ending)
            {
                _visitsWaiting.Enqueue(visit);
                Monitor.Pulse(_lock);
                return;
            }
        }

        visit.Refuse();
    }

    // Returns the number of keys whose records a batch has removed.
    private int ApplyToTrees(WriteRequest request)
    {
        if (request.Batch is null)
        {
            if (request.Place.Area == StoreArea.Data)
            {
                _trees.Clear(request.Place.Slot);
            }

            return 0;
        }

        foreach (ref readonly var change in request.Batch.Changes)
        {
            _trees.Touch(change.Key.Slot);
        }

        var removed = 0;
        foreach (ref readonly var change in request.Batch.Changes)
        {
            if (change.Tree != default && _share.Has(change.Key.Slot))
            {
                _trees.Apply(change.Tree);
                removed += change.Delete ? 1 : 0;
            }
        }

        return removed;
    }

    // Marks the slots of a request as in doubt, because it is unknown whether it was written.
    private void Doubt(WriteRequest request)
    {
        if (request.Batch is null)
        {
            _trees.Doubt(request.Place.Slot);
            return;
        }

        foreach (ref readonly var change in request.Batch.Changes)
        {
            if (change.Tree != default && _share.Has(change.Key.Slot))
            {
                _trees.Doubt(change.Key.Slot);
            }
        }
    }

    // Marks all slots as in doubt after the shard was reopened, because it now shows whatever its log gave back.
    private void DoubtAll()
    {
        for (var slot = _share.Index; slot < Slot.Count; slot += _share.Shards)
        {
            _trees.Doubt(new Slot((ushort)slot));
        }
    }
}
