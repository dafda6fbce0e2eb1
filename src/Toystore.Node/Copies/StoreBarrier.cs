using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>
/// Waits until everything that was handed to a store before is on its disk. Each writer of the store gets an operation to sync behind its
/// earlier ones. The operation deletes a key that does not exist, so it needs no room.
/// </summary>
internal static class StoreBarrier
{
    /// <summary>The maximum number of writers of a store, one for each shard. Slots are assigned to them in turn.</summary>
    public const int WritersMax = 32;

    private static readonly Key Name = "healing/barrier";

    /// <summary>Passes the barrier. Returns false if the store failed, for whatever reason.</summary>
    public static ValueTask<bool> PassAsync(IStore store)
    {
        var batch = new StoreBatch { MakesRoom = true };
        for (ushort slot = 0; slot < WritersMax; slot++)
        {
            batch.Delete(new StoreKey(StoreArea.System, new Slot(slot), Name));
        }

        return SystemWrites.SyncAsync(store, batch);
    }
}
