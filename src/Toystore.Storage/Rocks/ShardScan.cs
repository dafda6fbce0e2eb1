using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>The range and the limits of a scan.</summary>
internal readonly record struct ScanRange(StorePlace First, ScanStart Start, StorePlace Last, int RecordsMax, int BytesMax);

/// <summary>
/// Reads one page of a scan over the shards that hold its slots, merged by key. Blocks on the disk. The blocks that it reads do not evict
/// others from the cache.
/// </summary>
internal static unsafe class ShardScan
{
    // The largest record whose key and value share an array. For larger ones, keeping the key must not keep the value.
    private const int SharedArrayBytesMax = 1024;

    // The read-ahead of a scan through everything: it saves system calls and, on a cold disk, waits. For a short page it would be wasted.
    private const int ReadAheadBytes = 512 << 10;
    private const int ReadAheadRecordsMin = 4 << 10;

    /// <summary>
    /// Reads a page. <paramref name="snapshots"/> is null for the current state, else it has one for each shard that is read.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read, or a snapshot was lost.</exception>
    public static StorePage Read(Shard[] shards, ShardSnapshot?[]? snapshots, in ScanRange range)
    {
        var records = new List<StoreRecord>();
        var isComplete = Walk(shards, snapshots, range, readAheadBytes: 0, isWhole: true, (in place, key, bytes) =>
            records.Add(Copy(place, key, bytes))
        );
        return new StorePage(records, isComplete);
    }

    /// <summary>
    /// Shows a visitor the records that <see cref="Read"/> would copy, but only the heads of large ones. Returns the key of the last record
    /// shown, or null if nothing is left.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read, or a snapshot was lost.</exception>
    public static StoreKey? Show(Shard[] shards, ShardSnapshot?[]? snapshots, in ScanRange range, RecordVisitor visitor)
    {
        var last = new byte[Key.BytesMax];
        var lastPlace = range.First;
        var lastLength = 0;
        return Walk(shards, snapshots, range, range.RecordsMax < ReadAheadRecordsMin ? 0 : ReadAheadBytes, isWhole: false, Visit)
            ? null
            : lastPlace.KeyOf(Key.From(last.AsMemory(0, lastLength).ToArray()));

        void Visit(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes)
        {
            visitor(place, key, bytes);
            key.CopyTo(last);
            lastPlace = place;
            lastLength = key.Length;
        }
    }

    // Returns true if nothing is left up to the end of the range.
    [SkipLocalsInit]
    private static bool Walk(
        Shard[] shards,
        ShardSnapshot?[]? snapshots,
        in ScanRange range,
        int readAheadBytes,
        bool isWhole,
        RecordVisitor visitor
    )
    {
        var first = range.First;
        var last = range.Last;
        Invariant.Require(first.Area == last.Area, "a scan stays in its area");
        var slots =
            first.Target == last.Target ? last.Slot.Index - first.Slot.Index + 1
            : first.Target.CompareTo(last.Target) < 0 ? Slot.Count
            : 0;
        if (slots <= 0)
        {
            return true;
        }

        var end = stackalloc byte[StoreKeyBytes.PrefixLengthMax];
        var endLength = StoreKeyBytes.WritePrefix(last, last.Slot.Index + 1, new Span<byte>(end, StoreKeyBytes.PrefixLengthMax));
        Span<byte> start = stackalloc byte[StoreKeyBytes.LengthMax];
        start = range.Start.After is { } after
            ? StoreKeyBytes.Write(first.KeyOf(after), start)
            : StoreKeyBytes.WriteHash(first, range.Start.At, start);

        isWhole &= first.Area == StoreArea.Data; // other areas have no bodies
        var moments = new List<(Shard Shard, ShardSnapshot Snapshot)>();
        var cursors = new List<PageCursor>(Math.Min(slots, shards.Length));
        try
        {
            while (cursors.Count < cursors.Capacity)
            {
                var index = (first.Slot.Index + cursors.Count) % shards.Length;
                var snapshot = SnapshotOf(snapshots, index);
                IReadOnlyList<UnsavedRecord> unsaved = [];
                if (snapshot is null)
                {
                    (snapshot, unsaved) = shards[index].TakeSnapshotOfPage(range);
                    moments.Add((shards[index], snapshot));
                }

                var cursor = new PageCursor(new ShardCursor(shards[index].Database, snapshot, end, endLength, readAheadBytes), unsaved);
                cursors.Add(cursor);
                cursor.Seek(start, isExcluded: range.Start.After is not null);
            }

            return Walk(cursors, range, isWhole, visitor);
        }
        finally
        {
            foreach (var cursor in cursors)
            {
                cursor.Dispose();
            }

            moments.ForEach(static moment => moment.Shard.Release(moment.Snapshot));
        }
    }

    private static ShardSnapshot? SnapshotOf(ShardSnapshot?[]? snapshots, int shard) =>
        snapshots is null ? null : snapshots[shard] ?? throw new StoreException("The snapshot was not taken of all of these slots.");

    private static bool Walk(List<PageCursor> cursors, in ScanRange range, bool isWhole, RecordVisitor visitor)
    {
        var records = 0;
        var bytes = 0L;
        while (Least(cursors) is { } cursor)
        {
            var value = cursor.Value;
            var missing = isWhole ? LargeRecord.MissingLengthOf(value) : 0;
            bytes += cursor.Key.Length - StoreKeyBytes.HeaderLength(range.First.Area) + value.Length + (long)missing;
            if (records >= range.RecordsMax || (records > 0 && bytes > range.BytesMax))
            {
                return false;
            }

            if (!StoreKeyBytes.TryRead(cursor.Key, out var place, out var name))
            {
                throw new StoreException(
                    $"A scan found a key that does not belong to a store: {Convert.ToHexStringLower(cursor.Key[..Math.Min(cursor.Key.Length, 32)])}"
                );
            }

            records++;
            visitor(place, name, missing > 0 ? cursor.ReadBody() : value);
            cursor.Next();
        }

        return true;
    }

    private static PageCursor? Least(List<PageCursor> cursors)
    {
        PageCursor? least = null;
        foreach (var cursor in cursors)
        {
            if (cursor.IsValid && (least is null || cursor.Key.SequenceCompareTo(least.Key) < 0))
            {
                least = cursor;
            }
        }

        return least;
    }

    private static StoreRecord Copy(in StorePlace place, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (name.Length + value.Length > SharedArrayBytesMax)
        {
            return new StoreRecord(place.KeyOf(Key.From(name.ToArray())), value.ToArray());
        }

        var shared = GC.AllocateUninitializedArray<byte>(name.Length + value.Length);
        name.CopyTo(shared);
        value.CopyTo(shared.AsSpan(name.Length));
        return new StoreRecord(place.KeyOf(Key.From(shared.AsMemory(0, name.Length))), shared.AsMemory(name.Length));
    }
}
