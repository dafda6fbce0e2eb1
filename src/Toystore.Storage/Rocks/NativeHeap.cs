using System.Runtime.InteropServices;

namespace Toystore.Storage.Rocks;

/// <summary>Makes glibc's allocator return the memory that a store has freed to the system. Does nothing with other allocators.</summary>
/// <remarks>
/// glibc has up to eight arenas for each core, and a thread allocates from one of them. Freed memory stays in its arena. Many threads
/// take turns at filling the write buffer and the record cache, so one arena after another grows to the size of both: a node with 55 MiB
/// in use kept another 121 MiB. Free pages are therefore returned regularly. Large blocks cannot wait for that, and are returned as soon
/// as they are freed: with values of 16 MiB they came to 200 MiB.
/// </remarks>
internal sealed partial class NativeHeap : IDisposable
{
    /// <summary>The shortest time between two trims.</summary>
    public static readonly TimeSpan PauseLeast = TimeSpan.FromSeconds(10);

    // malloc.h
    private const int TrimThreshold = -1;
    private const int MmapThreshold = -3;

    private const int GivenBackBytesMin = 4 << 20;

    // A trim does not return the free end of a thread's arena. In time each arena keeps up to this much there.
    private const int KeptBytesMax = 2 << 20;

    // A trim locks one arena after another, for longer the more gaps it has. Slow trims are therefore done less often.
    private const int PausesPerTrim = 1000;
    private static readonly TimeSpan PauseMost = TimeSpan.FromMinutes(2);

    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>Trims the allocator regularly, until <see cref="Dispose"/>.</summary>
    public NativeHeap(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(_ => Trim(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        if (IsGlibc)
        {
            _timer.Change(PauseLeast, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>True if the process uses glibc.</summary>
    public static bool IsGlibc { get; } =
        NativeLibrary.TryLoad("libc.so.6", out var libc)
        && NativeLibrary.TryGetExport(libc, nameof(mallopt), out _)
        && NativeLibrary.TryGetExport(libc, nameof(malloc_trim), out _);

    /// <summary>Makes the allocator return blocks of 4 MiB and more to the system as soon as they are freed.</summary>
    public static void GiveBackLargeBlocks()
    {
        if (IsGlibc)
        {
            _ = mallopt(MmapThreshold, GivenBackBytesMin);
            _ = mallopt(TrimThreshold, KeptBytesMax);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    private void Trim()
    {
        var began = _time.GetTimestamp();
        _ = malloc_trim(0);
        var pause = Math.Clamp(PausesPerTrim * _time.GetElapsedTime(began).Ticks, PauseLeast.Ticks, PauseMost.Ticks);
        _timer.Change(TimeSpan.FromTicks(pause), Timeout.InfiniteTimeSpan); // does nothing after Dispose
    }

    [LibraryImport("libc")]
    private static partial int mallopt(int parameter, int value);

    [LibraryImport("libc")]
    private static partial int malloc_trim(nuint pad);
}
