using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <summary>Reads the records of this node's copy of the keys, and reports those that are damaged.</summary>
/// <remarks>
/// Every key is read under the floor of its slot (<see cref="SlotFloors"/>): if a key is absent here, all its writes up to the floor count
/// as deleted. The floor is taken before the store is asked, never after: a floor that rises in between rests on writes that the answer may
/// not contain yet, and would make them look deleted. The slot's floor does not apply to a record that is marked as incomplete.
/// </remarks>
internal sealed class RecordReader(IStore store, SlotFloors floors, CurrentCluster? cluster, NodeCounters counters, ILogger logger)
{
    private const int PeekBytesMax = RecordFormat.SmallBytesMax; // on the stack

    /// <summary>
    /// Raised when a record is found damaged: it is lost here, and other owners have to give it back. Runs on the thread that found it.
    /// </summary>
    public event Action<Key>? FoundGarbled;

    /// <summary>True while any node has watchers, who need the value of a collection's head that expires.</summary>
    public bool IsWatched
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The slots that this node knows; null if it knows all.</summary>
    public KnownSlots? Known { get; set; }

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
        if (cluster?.SettlingOf(place.Slot) is { } settling)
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
        if (!floors.IsLoaded || cluster?.SettlingOf(place.Slot) is not null)
        {
            return false;
        }

        var knows = Known?.Knows(place.Slot) ?? true;
        var isFloorLost = floors.IsLost(place.Slot);
        Span<byte> record = stackalloc byte[PeekBytesMax];
        if (!store.TryPeek(place, record, out var length))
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
        if (!store.TryPeek(place, into, out var bytes))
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
            !store.TryPeek(place, record, out var length) ? default(HeldContainer?)
            : length == 0 ? Absent(floor)
            : RecordFormat.TryDecode(place, record[..length].ToArray(), out var container, out var flags) ? Under(floor, container, flags)
            : null;
        return held is { Unknowing: false } known ? known.Container : null;
    }

    /// <summary>
    /// Returns the container of a large record without its values, if that is in memory, and this node knows all of it; null otherwise.
    /// <paramref name="bodyBytes"/>: the length of the values, with four bytes more for each.
    /// </summary>
    [SkipLocalsInit]
    public Container? PeekLarge(in StoreKey place, out int bodyBytes)
    {
        bodyBytes = 0;
        Span<byte> record = stackalloc byte[PeekBytesMax];
        if (NeedsWholeRead(place) || !store.TryPeek(place, record, out var length))
        {
            return null;
        }

        var head = record[..length];
        bodyBytes = LargeRecord.MissingLengthOf(head);
        return bodyBytes > 0 && RecordFormat.TryDecodeWithoutValues(place, head, out var found, out var flags) && flags == RecordFlags.None
            ? found
            : null;
    }

    /// <summary>Reads a key as <see cref="ReadAsync"/> does, but the values may come without their bytes.</summary>
    public ValueTask<HeldContainer> ReadWithoutValuesAsync(Key key, CancellationToken cancellationToken)
    {
        var slot = Slot.Of(key);
        return cluster?.SettlingOf(slot) is null && TryReadToReplace(StoreKey.Data(key), out var held)
            ? new ValueTask<HeldContainer>(held with { Unknowing = held.Unknowing || Known?.Knows(slot) == false })
            : ReadAsync(key, cancellationToken);
    }

    /// <summary>
    /// Reads the record of a key as <see cref="ReadAsync"/> does, but regardless of whether this node may have lost something of its slot.
    /// </summary>
    public ValueTask<HeldContainer> ReadRecordAsync(Key key, CancellationToken cancellationToken) =>
        ReadRecordAsync(StoreKey.Data(key), cancellationToken);

    /// <summary>Reads the record at a place, as <see cref="ReadRecordAsync(Key, CancellationToken)"/> does.</summary>
    public ValueTask<HeldContainer> ReadRecordAsync(StoreKey place, CancellationToken cancellationToken)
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

    /// <summary>
    /// Reads a record as it is stored, without the floor of its slot. Cannot be cancelled: the caller holds the key's turn.
    /// </summary>
    public ValueTask<HeldContainer> ReadWithoutFloorAsync(StoreKey place) =>
        FinishReadAsync(place, default, Get(place, CancellationToken.None));

    /// <summary>Decodes a record of a scan. The current floor does not apply, since the record is older than that.</summary>
    public HeldContainer Decode(StoreRecord record) => Decode(record.Key, default, new StoreRead(StoreReadStatus.Found, record.Bytes));

    /// <summary>
    /// Reads a copy for a change that replaces all its values, without their bytes. Returns false if that is not possible, as when the disk
    /// has to be read.
    /// </summary>
    [SkipLocalsInit]
    public bool TryReadToReplace(StoreKey place, out HeldContainer held)
    {
        held = default;
        if (!MayPeekToReplace())
        {
            return false;
        }

        var floor = FloorOf(place.Slot);
        Span<byte> record = stackalloc byte[PeekBytesMax];
        if (!store.TryPeek(place, record, out var length))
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

    /// <summary>Reads a copy as <see cref="TryReadToReplace"/> does, if it is plain and this node knows all of it.</summary>
    public bool TryReadPlain(in StoreKey place, Span<byte> buffer, out PlainContainer held)
    {
        Unsafe.SkipInit(out held);
        if (!MayPeekToReplace())
        {
            return false;
        }

        var floor = FloorOf(place.Slot);
        if (!store.TryPeek(place, buffer, out var length) || (length == 0 && floor.IsLost))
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

    /// <summary>Returns the present floor of a slot.</summary>
    public SlotFloor FloorOf(Slot slot) => new(floors[slot], floors.IsLost(slot));

    private ValueTask<StoreRead> Get(StoreKey place, CancellationToken cancellationToken)
    {
        try
        {
            return store.TracedGetAsync(place, cancellationToken);
        }
        catch (ObjectDisposedException closed)
        {
            return ValueTask.FromException<StoreRead>(closed);
        }
    }

    // True if peeking at the record is not enough: the read has to wait, or this node may have lost data of the slot.
    private bool NeedsWholeRead(in StoreKey place) =>
        !floors.IsLoaded || cluster?.SettlingOf(place.Slot) is not null || Known?.Knows(place.Slot) == false;

    private bool MayPeekToReplace() => floors.IsLoaded && Spans.Current is null;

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
            // The node has stopped. The record is not damaged, so it is neither logged nor counted.
            return new HeldContainer(Container.Empty, Unknowing: true, RecordTrouble.Unreadable);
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

/// <summary>The floor of a slot, at the moment before a read.</summary>
/// <param name="Time">The floor.</param>
/// <param name="IsLost">True if this node has lost the floor, so that an absent key proves nothing.</param>
internal readonly record struct SlotFloor(HybridTime Time, bool IsLost);
