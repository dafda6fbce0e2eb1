namespace Toystore.Storage.Rocks;

/// <summary>
/// The counts of what a shard's writer has written. The thread that holds the write lock adds to them, and any thread may read them. There
/// is no lock, because the numbers need not be of the same moment.
/// </summary>
internal sealed class WriteTally(TimeProvider time)
{
    // A slow write is reported for a moment after its end, so that a reader who looks now and then sees every one.
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ReportedFor = TimeSpan.FromMilliseconds(400);

    private long _writes;
    private long _batches;
    private long _bytes;
    private long _syncs;
    private long _syncing; // ticks
    private long _began; // a timestamp; 0 while nothing is being written
    private SlowWrite? _lastSlow;

    /// <summary>The counts since the store was opened.</summary>
    public StoreWork Work =>
        new(
            Volatile.Read(ref _writes),
            Volatile.Read(ref _batches),
            Volatile.Read(ref _bytes),
            Volatile.Read(ref _syncs),
            new TimeSpan(Volatile.Read(ref _syncing))
        );

    /// <summary>The time that the current batch has taken so far; zero if none is being written.</summary>
    public TimeSpan UnderWay
    {
        get
        {
            var began = Volatile.Read(ref _began);
            return began == 0 ? TimeSpan.Zero : time.GetElapsedTime(began);
        }
    }

    /// <summary>The time that the current batch has taken so far, or that of a slow one which has just ended, if that is longer.</summary>
    public TimeSpan WriteTime
    {
        get
        {
            var underWay = UnderWay;
            var last = Volatile.Read(ref _lastSlow);
            return last is not null && last.Took > underWay && time.GetElapsedTime(last.EndedAt) < ReportedFor ? last.Took : underWay;
        }
    }

    /// <summary>Notes that a batch is about to be written.</summary>
    public void Begin() => Volatile.Write(ref _began, time.GetTimestamp() | 1);

    /// <summary>Notes that the current write has ended, and returns the time that it took.</summary>
    public TimeSpan End()
    {
        var took = UnderWay;
        if (took >= Slow)
        {
            Volatile.Write(ref _lastSlow, new SlowWrite(took, time.GetTimestamp()));
        }

        Volatile.Write(ref _began, 0);
        return took;
    }

    /// <summary>Counts a batch that was written.</summary>
    /// <param name="writes">The number of requests in the batch.</param>
    /// <param name="bytes">The total length of their keys and values.</param>
    /// <param name="synced">The time that the write took, if it was synced; null if not.</param>
    public void Add(int writes, long bytes, TimeSpan? synced)
    {
        Volatile.Write(ref _writes, _writes + writes);
        Volatile.Write(ref _batches, _batches + 1);
        Volatile.Write(ref _bytes, _bytes + bytes);
        if (synced is { } took)
        {
            Volatile.Write(ref _syncs, _syncs + 1);
            Volatile.Write(ref _syncing, _syncing + took.Ticks);
        }
    }

    private sealed record SlowWrite(TimeSpan Took, long EndedAt);
}
