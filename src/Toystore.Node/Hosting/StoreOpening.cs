using Microsoft.Extensions.Logging;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>Opens the store that the options name, and handles damage as <see cref="ToystoreOptions.DamagedStore"/> says.</summary>
internal static class StoreOpening
{
    /// <summary>Opens the store; also returns its loss, if any data were given up.</summary>
    /// <param name="options">The options of the node.</param>
    /// <param name="hasOtherOwners">True if other owners can give back what is lost.</param>
    /// <param name="time">The store's clock.</param>
    /// <param name="logger">The log.</param>
    /// <exception cref="StoreException">The store cannot be opened; the message says what to do.</exception>
    public static (IStore Store, StoreLoss? Loss) Open(ToystoreOptions options, bool hasOtherOwners, TimeProvider time, ILogger logger)
    {
        if (options.Store == StoreKind.Memory)
        {
            return (new MemoryStore(), null);
        }

        var directory = options.DataDirectory;
        var wanted = new RocksDbStoreOptions
        {
            Directory = directory,
            BlockCacheBytes = options.BlockCacheBytes,
            RecordCacheBytes = options.RecordCacheBytes,
            WriteBufferBytes = 512 << 20, // one sorted file for each file of the log: the fewer files, the less merging
            FreeBytesReserve = options.FreeBytesReserve,
            QueueBytesMax = MemoryBudgets.OfProcess.DiskQueue,
        };
        IStore store;
        try
        {
            store = RocksDbStore.Open(wanted, time);
        }
        catch (StoreException damage)
            when (damage.IsDamage
                && (options.DamagedStore == DamagedStoreKind.Cut || (options.DamagedStore == DamagedStoreKind.Refill && hasOtherOwners))
            )
        {
            DamagedStore.MarkLost(directory);
            if (options.DamagedStore == DamagedStoreKind.Cut)
            {
                Log.CutsLog(logger, damage.Message);
                wanted = wanted with { AcceptDamagedLog = true };
            }
            else
            {
                Log.SetAside(logger, DamagedStore.SetAside(directory, time.GetUtcNow()), damage.Message);
            }

            store = RocksDbStore.Open(wanted, time);
        }

        return (
            store,
            DamagedStore.HasLost(directory) ? new StoreLoss("its store was damaged", () => DamagedStore.ForgetLoss(directory)) : null
        );
    }
}
