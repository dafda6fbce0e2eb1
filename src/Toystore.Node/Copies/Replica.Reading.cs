using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Reads this node's copy of the keys.</summary>
internal sealed partial class Replica
{
    private const int PeekBytesMax = RecordFormat.SmallBytesMax; // on the stack

    /// <summary>The keys whose records are known to be large.</summary>
    public LargeRecords Large { get; } = new();

    /// <summary>
    /// Reads what this node knows of a key. Completes synchronously if the disk need not be read. Never fails: the result is marked as
    /// unknowing if the record cannot be read, or if this node may have lost it.
    /// </summary>
    public ValueTask<HeldContainer> ReadAsync(Key key, CancellationToken cancellationToken)
    {
        if (!floors.IsLoaded)
        {
            return ReadLaterAsync(key, cancellationToken);
        }

        var place = StoreKey.Data(key);
        if (Rules.Cluster?.SettlingOf(place.Slot) is { } settling)
        {
            return ReadSettledAsync(settling, key, cancellationToken);
        }

        var knows = Known?.Knows(place.Slot) ?? true;
        var reading = ReadRecordAsync(place, cancellationToken);
        return knows ? reading : DoubtAsync(reading);

        static async ValueTask<HeldContainer> DoubtAsync(ValueTask<HeldContainer> reading) => await reading with { Unknowing = true };
    }

    /// <summary>
    /// Reads a record's digest and last dot straight from its bytes, without creating a container. <paramref name="unknowing"/>: true if
    /// this node may have lost data of the key. Returns false if that is not possible; the caller then has to use <see cref="ReadAsync"/>.
    /// </summary>
    [SkipLocalsInit]
    public bool TryReadDigest(in StoreKey place, out ulong digest, out Dot last, out bool unknowing)
    {
        digest = 0;
        last = default;
        unknowing = true;
        if (!floors.IsLoaded || Rules.Cluster?.SettlingOf(place.Slot) is not null)
        {
            return false;
        }

        var knows = Known?.Knows(place.Slot) ?? true;
        var isFloorLost = floors.IsLost(place.Slot);
        Span<byte> record = stackalloc byte[PeekBytesMax];
        if (!Store.TryPeek(place, record, out var length))
        {
            return false;
        }

        var flags = RecordFlags.None;
        if (length > 0 && !RecordFormat.TryReadLast(place, record[..length], out last, out digest, out flags))
        {
            return false;
        }

        unknowing = !knows || (length == 0 ? isFloorLost : flags.HasFlag(RecordFlags.Incomplete));
        return true;
    }

    /// <summary>
    /// Copies a record to the caller's buffer. <paramref name="value"/>: the range of the winning value in that buffer; null if there is
    /// none. Returns false if the disk has to be read, if <paramref name="into"/> is too small, or if this node may have lost data of the
    /// key; the caller then has to use <see cref="ReadAsync"/>.
    /// </summary>
    public bool TryReadLastValue(in StoreKey place, UnixTime now, Span<byte> into, out Range? value, out ulong digest)
    {
        value = null;
        digest = 0;
        if (NeedsWholeRead(place))
        {
            return false;
        }

        var isFloorLost = floors.IsLost(place.Slot);
        if (!Store.TryPeek(place, into, out var bytes))
        {
            return false;
        }

        if (bytes == 0)
        {
            return !isFloorLost;
        }

        return RecordFormat.TryReadLastValue(place, into[..bytes], now, out value, out digest, out var flags) && flags == RecordFlags.None;
    }

    /// <summary>
    /// Returns what <see cref="ReadAsync"/> would, if the record is small and in memory, and this node knows all of it; null otherwise.
    /// </summary>
    [SkipLocalsInit]
    public Container? PeekKnown(in StoreKey place)
    {
        if (NeedsWholeRead(place))
        {
            return null;
        }

        var floor = FloorOf(place.Slot);
        Span<byte> record = stackalloc byte[PeekBytesMax];
        var held =
            !Store.TryPeek(place, record, out var length) ? default(HeldContainer?)
            : length == 0 ? Absent(floor)
            : RecordFormat.TryDecode(place, record[..length].ToArray(), out var container, out var flags) ? Under(floor, container, flags)
            : null;
        return held is { Unknowing: false } known ? known.Container : null;
    }

    /// <summary>True if the record of a key is in memory, and its last write is the head of a collection.</summary>
    public bool HasHead(Key key) =>
        TryReadToReplace(StoreKey.Data(key), 0, out var held) && held.Container.LastWrite?.Kind == ValueKind.Collection;

    /// <summary>Reads a key as <see cref="ReadAsync"/> does, but the values may come without their bytes.</summary>
    public ValueTask<HeldContainer> ReadWithoutValuesAsync(Key key, CancellationToken cancellationToken)
    {
        var slot = Slot.Of(key);
        return Rules.Cluster?.SettlingOf(slot) is null && TryReadToReplace(StoreKey.Data(key), 0, out var held)
            ? new ValueTask<HeldContainer>(held with { Unknowing = held.Unknowing || Known?.Knows(slot) == false })
            : ReadAsync(key, cancellationToken);
    }

    /// <summary>
    /// Reads the record of a key as <see cref="ReadAsync"/> does, but regardless of whether this node may have lost something of its slot.
    /// </summary>
    public ValueTask<HeldContainer> ReadRecordAsync(Key key, CancellationToken cancellationToken) =>
        ReadRecordAsync(StoreKey.Data(key), cancellationToken);

    private ValueTask<HeldContainer> ReadRecordAsync(StoreKey place, CancellationToken cancellationToken)
    {
        if (!floors.IsLoaded)
        {
            return ReadRecordLaterAsync(place, cancellationToken);
        }

        var floor = FloorOf(place.Slot);
        var reading = Get(place, cancellationToken);
        return reading.IsCompletedSuccessfully
            ? new ValueTask<HeldContainer>(Decode(place, floor, reading.Result))
            : FinishReadAsync(place, floor, reading);
    }

    /// <summary>Decodes a record of a scan. The current floor does not apply, since the record is older than that.</summary>
    public HeldContainer Decode(StoreRecord record) => Decode(record.Key, default, new StoreRead(StoreReadStatus.Found, record.Bytes));

    private ValueTask<StoreRead> Get(StoreKey place, CancellationToken cancellationToken)
    {
        try
        {
            return Store.TracedGetAsync(place, cancellationToken);
        }
        catch (ObjectDisposedException)
        {
            return new ValueTask<StoreRead>(new StoreRead(StoreReadStatus.Unreadable, default)); // the node has stopped
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Avoids copying the old value, which is assumed to be about as large as the new one. That is not possible if the disk has to be read,
    /// or if the record may be large and has no head: large records have one only from <see cref="ClusterLevel.OfLargeRecords"/> on.
    /// </remarks>
    [SkipLocalsInit]
    protected override bool TryReadToReplace(StoreKey place, int bytes, out HeldContainer held)
    {
        held = default;
        if (!MayPeekToReplace(bytes))
        {
            return false;
        }

        var floor = FloorOf(place.Slot);
        Span<byte> record = stackalloc byte[PeekBytesMax];
        if (!Store.TryPeek(place, record, out var length))
        {
            return false;
        }

        if (length == 0)
        {
            held = Absent(floor);
            return true;
        }

        var isWhole = RecordFormat.TryDecodeWithoutValues(place, record[..length], out var container, out var flags);

        // The value of a head tells watchers whether the key expires, or its last field.
        if (IsWatched && container.Siblings is [{ Kind: ValueKind.Collection, ExpiresAt: not null }])
        {
            isWhole = RecordFormat.TryDecode(place, record[..length].ToArray(), out container, out flags);
        }

        held = Under(floor, container, flags);
        return isWhole;
    }

    // Reads a copy as TryReadToReplace does, if it is plain and this node knows all of it.
    private bool TryReadPlain(in StoreKey place, int bytes, Span<byte> buffer, out PlainContainer held)
    {
        Unsafe.SkipInit(out held);
        if (!MayPeekToReplace(bytes))
        {
            return false;
        }

        var floor = FloorOf(place.Slot);
        if (!Store.TryPeek(place, buffer, out var length) || (length == 0 && floor.IsLost))
        {
            return false;
        }

        if (length == 0)
        {
            held = default;
        }
        else if (!RecordFormat.TryDecodePlain(place, buffer[..length], out held))
        {
            return false;
        }

        held.Under(floor.Time);
        return true;
    }

    // True if peeking at the record is not enough: the read has to wait, or this node may have lost data of the slot.
    private bool NeedsWholeRead(in StoreKey place) =>
        !floors.IsLoaded || Rules.Cluster?.SettlingOf(place.Slot) is not null || Known?.Knows(place.Slot) == false;

    private bool MayPeekToReplace(int bytes) =>
        (bytes <= PeekBytesMax || Store.Level >= ClusterLevel.OfLargeRecords) && floors.IsLoaded && Spans.Current is null;

    /// <inheritdoc/>
    protected override async ValueTask<HeldContainer> ReadToChangeAsync(StoreKey place)
    {
        var held = await ReadRecordAsync(place, CancellationToken.None);
        if (held.Trouble == RecordTrouble.Garbled)
        {
            Mint.Abandon(Mint.Actor, "a record that may have held this node's writes is lost");
        }

        return held;
    }

    private async ValueTask<HeldContainer> ReadLaterAsync(Key key, CancellationToken cancellationToken)
    {
        await floors.Loaded.WaitAsync(cancellationToken);
        return await ReadAsync(key, cancellationToken);
    }

    private async ValueTask<HeldContainer> ReadSettledAsync(Task settling, Key key, CancellationToken cancellationToken)
    {
        await settling; // some milliseconds
        return await ReadAsync(key, cancellationToken);
    }

    private async ValueTask<HeldContainer> ReadRecordLaterAsync(StoreKey place, CancellationToken cancellationToken)
    {
        await floors.Loaded.WaitAsync(cancellationToken);
        return await ReadRecordAsync(place, cancellationToken);
    }

    private async ValueTask<HeldContainer> FinishReadAsync(StoreKey place, SlotFloor floor, ValueTask<StoreRead> reading)
    {
        try
        {
            return Decode(place, floor, await reading);
        }
        catch (ObjectDisposedException)
        {
            return Decode(place, floor, new StoreRead(StoreReadStatus.Unreadable, default)); // the store was closed meanwhile
        }
    }

    private HeldContainer Decode(StoreKey place, SlotFloor floor, StoreRead read)
    {
        if (read.Status == StoreReadStatus.Absent)
        {
            Large.Note(place.Key, 0);
            return Absent(floor);
        }

        if (read.Status == StoreReadStatus.Found && RecordFormat.TryDecode(place, read.Bytes, out var container, out var flags))
        {
            Large.Note(place.Key, read.Bytes.Length);
            return Under(floor, container, flags);
        }

        counters.CountCorruptRecord();
        Log.RecordUnreadable(logger, place.Slot, read.Status);
        if (read.Status != StoreReadStatus.Unreadable)
        {
            FoundGarbled?.Invoke(place.Key);
        }

        return new HeldContainer(
            Container.Empty,
            Unknowing: true,
            read.Status == StoreReadStatus.Unreadable ? RecordTrouble.Unreadable : RecordTrouble.Garbled
        );
    }

    private static HeldContainer Absent(SlotFloor floor) => new(Container.Absent(floor.Time), Unknowing: floor.IsLost);

    private static HeldContainer Under(SlotFloor floor, Container container, RecordFlags flags) =>
        flags.HasFlag(RecordFlags.Incomplete)
            ? new HeldContainer(container, Unknowing: true)
            : new HeldContainer(container.Under(floor.Time), Unknowing: false);
}

/// <summary>
/// Caches the lengths of about a thousand recently read records of 1 MiB or more. The next read of such a key can then wait for its turn,
/// and gets the time that it needs. Any other key counts as small.
/// </summary>
internal sealed class LargeRecords
{
    private const int BytesMin = 1 << 20;
    private const ulong HashBits = 0xFFFF_FFFF_0000_0000;

    private readonly ulong[] _seen = new ulong[1024]; // index: lower half of a key's hash; entry: upper half, and length
    private volatile bool _hasAny;

    /// <summary>Returns the length of a key's record, in bytes; 0 if the record is small or its length is unknown.</summary>
    public int BytesOf(Key key)
    {
        if (!_hasAny)
        {
            return 0;
        }

        var hash = StoreOrder.HashOf(key).Value;
        var seen = Volatile.Read(ref _seen[hash % (ulong)_seen.Length]);
        return ((seen ^ hash) & HashBits) == 0 ? (int)(uint)seen : 0;
    }

    /// <summary>Remembers the length of a record that was read.</summary>
    public void Note(Key key, int bytes)
    {
        if (bytes < BytesMin && BytesOf(key) == 0)
        {
            return;
        }

        var hash = StoreOrder.HashOf(key).Value;
        Volatile.Write(ref _seen[hash % (ulong)_seen.Length], bytes < BytesMin ? 0 : (hash & HashBits) | (uint)bytes);
        _hasAny = true;
    }
}
