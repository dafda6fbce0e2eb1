namespace Toystore.Node.Runtime;

/// <summary>The managed heap, as a cache sees it that borrows free memory.</summary>
internal interface IHeap
{
    /// <summary>Returns the state of the heap.</summary>
    HeapReading Read();

    /// <summary>Starts a full garbage collection, in the background if possible.</summary>
    void Collect();
}

/// <summary>The state of the heap, in bytes.</summary>
/// <param name="Limit">The size that the heap can reach.</param>
/// <param name="Used">The size of all objects, garbage included.</param>
/// <param name="Live">The size of the objects that survived the last full garbage collection.</param>
/// <param name="LastFullGc">A number that changes when a full garbage collection ends.</param>
internal readonly record struct HeapReading(long Limit, long Used, long Live, long LastFullGc);

/// <summary>The heap of this process.</summary>
internal sealed class ProcessHeap : IHeap
{
    /// <inheritdoc/>
    public HeapReading Read()
    {
        var (background, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        var full = background.Index > blocking.Index ? background : blocking;

        // Other processes may have taken the memory that the heap is allowed to use.
        var latest = GC.GetGCMemoryInfo();
        var freeInMachine = latest.HighMemoryLoadThresholdBytes - latest.MemoryLoadBytes;
        var limit = Math.Min(latest.TotalAvailableMemoryBytes, latest.TotalCommittedBytes + freeInMachine);
        return new HeapReading(limit, GC.GetTotalMemory(forceFullCollection: false), full.PromotedBytes, full.Index);
    }

    /// <inheritdoc/>
    public void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
}
