namespace Toystore.Storage.Redis;

/// <summary>A call of <see cref="IStore.WriteAsync"/> or <see cref="IStore.DropSlotAsync"/> that is not finished yet.</summary>
internal sealed class WriteRequest
{
    // The writer must not run the caller's code, so continuations run elsewhere.
    private readonly TaskCompletionSource<StoreWrite> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates a request to write a batch.</summary>
    public WriteRequest(StoreBatch batch)
    {
        Batch = batch;
        MayUseReserve = true;
        foreach (ref readonly var change in batch.Changes)
        {
            MayUseReserve &= change.Delete || change.Key.Area == StoreArea.System;
        }

        MayUseReserve |= batch.MakesRoom;
    }

    /// <summary>Creates a request to drop the records of a place.</summary>
    public WriteRequest(StorePlace place)
    {
        Place = place;
        MayUseReserve = true;
    }

    /// <summary>Creates a request to raise the store to a level.</summary>
    public WriteRequest(int level)
    {
        Batch = new StoreBatch();
        Level = level;
        MayUseReserve = true;
    }

    /// <summary>The changes to write; null to drop a place.</summary>
    public StoreBatch? Batch { get; }

    /// <summary>The level that the store has at least once this request is done.</summary>
    public int Level { get; } = 1;

    /// <summary>The place to drop, if there is no batch.</summary>
    public StorePlace Place { get; }

    /// <summary>
    /// True if the request is allowed even when Redis has no memory left, because it makes room or writes the node's own state.
    /// </summary>
    public bool MayUseReserve { get; }

    /// <summary>The share of the queue's limit that the request takes, in bytes.</summary>
    public long Bytes => Batch?.Bytes ?? 0;

    /// <summary>The outcome, once there is one.</summary>
    public Task<StoreWrite> Done => _done.Task;

    /// <summary>Completes the request with this outcome.</summary>
    public void Settle(StoreWrite outcome) => _done.SetResult(outcome);
}
