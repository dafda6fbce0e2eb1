using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Writes system records.</summary>
internal static class SystemWrites
{
    /// <summary>Writes a batch with fsync. Returns false if the store has not stored it, or is closed.</summary>
    public static async ValueTask<bool> SyncAsync(IStore store, StoreBatch batch)
    {
        try
        {
            return await store.WriteAsync(batch, Durability.Fsync, CancellationToken.None) == StoreWrite.Done;
        }
        catch (ObjectDisposedException)
        {
            return false; // the node has stopped
        }
    }
}
