using System.Buffers.Text;
using Toystore.Storage;

namespace Toystore.Node.Runtime;

/// <summary>The managed heap, as seen by a cache that borrows free memory.</summary>
internal interface IHeap
{
    /// <summary>Returns the state of the heap.</summary>
    HeapReading Read();

    /// <summary>Starts a full garbage collection, in the background if possible.</summary>
    void Collect();

    /// <summary>Collects all garbage at once, and returns the free memory to the system.</summary>
    void Compact();
}

/// <summary>The state of the heap, in bytes.</summary>
/// <param name="Limit">The size that the heap can reach.</param>
/// <param name="Used">The size of all objects, garbage included.</param>
/// <param name="Kept">The size of all objects after the last garbage collection of any kind: without young garbage.</param>
/// <param name="Live">The size of the objects that survived the last full garbage collection.</param>
/// <param name="LastFullGc">A number that changes when a full garbage collection ends.</param>
internal readonly record struct HeapReading(long Limit, long Used, long Kept, long Live, long LastFullGc);

/// <summary>The heap of this process.</summary>
internal sealed class ProcessHeap : IHeap
{
    /// <inheritdoc/>
    public HeapReading Read()
    {
        var background = GC.GetGCMemoryInfo(GCKind.Background);
        var blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
        var full = background.Index > blocking.Index ? background : blocking;

        // Other processes may have taken the memory that the heap is allowed to use.
        var latest = GC.GetGCMemoryInfo();
        var freeInMachine = FreeOnLinux() ?? (latest.HighMemoryLoadThresholdBytes - latest.MemoryLoadBytes);
        var limit = Math.Min(latest.TotalAvailableMemoryBytes, latest.TotalCommittedBytes + freeInMachine);
        var kept = latest.HeapSizeBytes - latest.FragmentedBytes;
        return new HeapReading(limit, GC.GetTotalMemory(forceFullCollection: false), kept, full.PromotedBytes, full.Index);
    }

    /// <inheritdoc/>
    public void Collect() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    /// <inheritdoc/>
    public void Compact() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);

    // Returns the machine's available memory beyond a tenth of all; null if it is not known. In a container, the runtime's own figure
    // counts the cached pages of the store's files as taken. The heap limit is what keeps a node within its container.
    private static long? FreeOnLinux()
    {
        if (!Platform.UsesLinux)
        {
            return null;
        }

        try
        {
            Span<byte> lines = stackalloc byte[256];
            using var file = File.OpenHandle("/proc/meminfo");
            lines = lines[..RandomAccess.Read(file, lines, fileOffset: 0)];
            return BytesOf(lines, "MemAvailable:"u8) - (BytesOf(lines, "MemTotal:"u8) / 10);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static long? BytesOf(ReadOnlySpan<byte> lines, ReadOnlySpan<byte> label)
    {
        var at = lines.IndexOf(label);
        return at >= 0 && Utf8Parser.TryParse(lines[(at + label.Length)..].TrimStart((byte)' '), out long kibibytes, out _)
            ? kibibytes << 10
            : null;
    }
}
