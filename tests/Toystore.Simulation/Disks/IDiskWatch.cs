using Toystore.Storage;

namespace Toystore.Simulation.Disks;

/// <summary>
/// Observes every change to a disk as it happens. A batch that spans shards is reported one part at a time, and a dropped slot as a batch
/// of deletes.
/// </summary>
internal interface IDiskWatch
{
    /// <summary>
    /// Called when a batch becomes visible (<paramref name="synced"/> is false) and when it is synced, or once if both happen together. The
    /// rest of a process's log becomes visible when that process ends.
    /// </summary>
    void Written(SimulatedDisk disk, StoreBatch batch, bool synced);

    /// <summary>Called when a power loss discards a batch that was visible but not synced.</summary>
    void Lost(SimulatedDisk disk, StoreBatch batch) { }

    /// <summary>A record on the platter was damaged.</summary>
    void Damaged(SimulatedDisk disk, StoreKey key) { }

    /// <summary>The disk was wiped or rolled back: anything may be on it now.</summary>
    void Replaced(SimulatedDisk disk) { }
}
