using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage;

/// <summary>The kinds of record. The value is the first byte of every key on disk.</summary>
internal enum StoreArea : byte
{
    /// <summary>The node's own state, apart from keys.</summary>
    System = 0,

    /// <summary>The containers of keys.</summary>
    Data = 1,

    /// <summary>The hints for owners that missed a write, ordered by owner before slot.</summary>
    Hints = 2,

    /// <summary>
    /// The replicated log, and the votes that 0.9.0 has left. Stores use 3 and 4 for large values and for the names of keys.
    /// </summary>
    Votes = 5,
}

/// <summary>The conditions under which a write counts as done.</summary>
internal enum Durability : byte
{
    /// <summary>On disk: the write survives a power loss. The default.</summary>
    Fsync = 0,

    /// <summary>With the operating system: the write survives the end of the process, not of the machine.</summary>
    Os = 1,
}

/// <summary>The place of a slot's records in a store.</summary>
internal readonly record struct StorePlace(StoreArea Area, Slot Slot)
{
    /// <summary>The owner that the records are kept for, in <see cref="StoreArea.Hints"/>; <c>default</c> in other areas.</summary>
    public NodeId Target { get; init; }

    /// <summary>Returns the place of the hints for an owner.</summary>
    public static StorePlace Hints(NodeId target, Slot slot) => new(StoreArea.Hints, slot) { Target = target };

    /// <summary>Returns the full key of a record in this place.</summary>
    internal StoreKey KeyOf(Key key) => new(Area, Slot, key) { Target = Target };

    /// <summary>Checks that a store can have this place.</summary>
    internal void RequireValid()
    {
        Invariant.Require(Slot.Index < Slot.Count, "a slot is one of 16384");
        Invariant.Require(Area == StoreArea.Hints == (Target != default), "hints, and nothing else, are kept for somebody");
    }
}

/// <summary>The full key of a record in a store.</summary>
internal readonly record struct StoreKey(StoreArea Area, Slot Slot, Key Key)
{
    /// <summary>The owner that the record is kept for, in <see cref="StoreArea.Hints"/>; <c>default</c> in other areas.</summary>
    public NodeId Target { get; init; }

    /// <summary>The place that has all records of the same slot.</summary>
    public StorePlace Place => new(Area, Slot) { Target = Target };

    /// <summary>Returns the full key of the hint for an owner that missed writes to a key.</summary>
    public static StoreKey Hint(NodeId target, Key key) => new(StoreArea.Hints, Slot.Of(key), key) { Target = target };

    /// <summary>Returns the full key of a key's container.</summary>
    public static StoreKey Data(Key key) => new(StoreArea.Data, Slot.Of(key), key);

    /// <summary>Returns the full key of a record with the node's own state.</summary>
    public static StoreKey System(string name) => new(StoreArea.System, default, name);

    /// <summary>Returns a hash that differs from process to process, so that nobody can choose keys that collide.</summary>
    public override int GetHashCode() => SecretHash.Of(Key.Span) ^ Target.GetHashCode();

    /// <summary>Checks that a store can have a record with this key.</summary>
    internal void RequireValid()
    {
        Invariant.Require(Key.Length > 0, "a record has a key");
        Place.RequireValid();
    }
}

/// <summary>The outcomes of a read.</summary>
internal enum StoreReadStatus : byte
{
    /// <summary>The store has no such record.</summary>
    Absent = 0,

    /// <summary>The record was read.</summary>
    Found = 1,

    /// <summary>The disk could not be read this time. There may be a record, and another try may succeed.</summary>
    Unreadable = 2,

    /// <summary>The bytes of the record are damaged: it is lost.</summary>
    Garbled = 3,
}

/// <summary>The result of a read. The bytes belong to the caller.</summary>
internal readonly record struct StoreRead(StoreReadStatus Status, ReadOnlyMemory<byte> Bytes);

/// <summary>The outcomes of a write.</summary>
internal enum StoreWrite : byte
{
    /// <summary>Done, with the durability that was asked for.</summary>
    Done = 0,

    /// <summary>Refused, with nothing written: the disk has no room. Ends by itself when there is room again.</summary>
    Full = 1,

    /// <summary>Refused, with nothing written: the disk takes no writes.</summary>
    ReadOnly = 2,

    /// <summary>Failed: the write may or may not be there after a restart.</summary>
    Failed = 3,

    /// <summary>Refused, with nothing written: too many writes are waiting, or the disk hangs.</summary>
    Overloaded = 4,
}

/// <summary>The state of a store: its readiness for writes, its room and its problem.</summary>
/// <param name="Writable">The outcome that a write would have now, as far as is known: <see cref="StoreWrite.Done"/> when all is
/// well.</param>
/// <param name="BytesFree">The free room of the store, in bytes; <see cref="long.MaxValue"/> where there is no limit.</param>
/// <param name="BytesUsed">An estimate of the bytes that the store takes up.</param>
/// <param name="Problem">The problem and its remedy, in one sentence; null when all is well.</param>
internal sealed record StoreState(StoreWrite Writable, long BytesFree, long BytesUsed, string? Problem)
{
    /// <summary>The store's work since it was opened; zeros if it does not count that.</summary>
    public StoreWork Work { get; init; }

    /// <summary>The memory that the block cache uses now, with the write buffers, in bytes; 0 if the store has no such cache.</summary>
    public long BlockCacheBytes { get; init; }

    /// <summary>The memory that the record cache uses now, in bytes; 0 if the store has no such cache.</summary>
    public long RecordCacheBytes { get; init; }
}

/// <summary>Counts of the writes of a store since it was opened.</summary>
/// <param name="Writes">The number of written calls of <see cref="IStore.WriteAsync"/>, each counted once for every shard that it
/// touches.</param>
/// <param name="Batches">The number of batches into which these were gathered.</param>
/// <param name="Bytes">The total length of the keys and records in them.</param>
/// <param name="Syncs">The number of batches that were synced to the disk before their callers were answered.</param>
/// <param name="Syncing">The total time that writing the synced batches took.</param>
internal readonly record struct StoreWork(long Writes, long Batches, long Bytes, long Syncs, TimeSpan Syncing)
{
    /// <summary>Adds two counts.</summary>
    public static StoreWork operator +(StoreWork one, StoreWork other) =>
        new(
            one.Writes + other.Writes,
            one.Batches + other.Batches,
            one.Bytes + other.Bytes,
            one.Syncs + other.Syncs,
            one.Syncing + other.Syncing
        );
}

/// <summary>A record found by a scan.</summary>
internal readonly record struct StoreRecord(StoreKey Key, ReadOnlyMemory<byte> Bytes);

/// <summary>A page of a scan.</summary>
/// <param name="Records">The records, in order.</param>
/// <param name="Complete">True if nothing is left up to the scan's end.</param>
internal sealed record StorePage(IReadOnlyList<StoreRecord> Records, bool Complete)
{
    internal StoreKey? ShowTo(RecordVisitor visitor)
    {
        foreach (var record in Records)
        {
            visitor(record.Key.Place, record.Key.Key.Span, record.Bytes.Span);
        }

        return Complete ? null : Records[^1].Key;
    }
}

/// <summary>A batch of changes that are written together. Not thread-safe while it is being filled.</summary>
internal sealed class StoreBatch
{
    // Most batches hold one record, which needs no array.
    private StoreChange _only;
    private StoreChange[]? _changes;
    private int _count;
    private bool _makesRoom;

    /// <summary>The changes, in order. If a key has several, the last one counts.</summary>
    public ReadOnlySpan<StoreChange> Changes => _count == 1 ? new ReadOnlySpan<StoreChange>(in _only) : _changes.AsSpan(0, _count);

    /// <summary>True if the store has never had a record under any key that the batch puts, which spares it the lookups.</summary>
    public bool HasOnlyNewKeys { get; init; }

    /// <summary>
    /// True if the batch leaves less data than before, or will once its tombstones are purged. Like a batch that only deletes, it may use
    /// part of the room that is kept in reserve.
    /// </summary>
    public bool MakesRoom
    {
        get => _makesRoom;
        init => _makesRoom = value;
    }

    /// <summary>The total length of the keys and values.</summary>
    public long Bytes { get; private set; }

    /// <summary>The number of changes that are likely to come, so that room is made for them at once.</summary>
    internal int Expected { get; init; }

    /// <summary>Adds a record to be written. <paramref name="tree"/> is the effect on the tree of its slot.</summary>
    public StoreBatch Put(StoreKey key, ReadOnlyMemory<byte> bytes, TreeChange tree = default) =>
        Add(new StoreChange(key, bytes, Delete: false) { Tree = tree });

    /// <summary>
    /// Adds the removal of a record, which need not exist. <paramref name="tree"/> is the effect on the tree of its slot.
    /// </summary>
    public StoreBatch Delete(StoreKey key, TreeChange tree = default) => Add(new StoreChange(key, default, Delete: true) { Tree = tree });

    /// <summary>Adds a change. The batch makes room only if all of its changes do.</summary>
    internal void Add(in StoreChange change, bool makesRoom)
    {
        _makesRoom = makesRoom && (_makesRoom || _count == 0);
        Add(change);
    }

    internal StoreBatch Add(in StoreChange change)
    {
        if (_count == 0)
        {
            _only = change;
        }
        else
        {
            if (_changes is null || _count == _changes.Length)
            {
                Array.Resize(ref _changes, Math.Max(_count * 2, Expected > 0 ? Expected : 4));
            }

            if (_count == 1)
            {
                _changes[0] = _only;
            }

            _changes[_count] = change;
        }

        _count++;
        Bytes += change.Key.Key.Length + change.Bytes.Length;
        return this;
    }

    internal void Clear()
    {
        _changes?.AsSpan(0, _count).Clear();
        _only = default;
        _count = 0;
        Bytes = 0;
    }
}

/// <summary>A record that is written or removed.</summary>
internal readonly record struct StoreChange(StoreKey Key, ReadOnlyMemory<byte> Bytes, bool Delete)
{
    /// <summary>The effect on the tree of the record's slot (<see cref="IStore.Trees"/>); none if it is <c>default</c>.</summary>
    public TreeChange Tree { get; init; }
}

/// <summary>The position in its first slot at which a scan begins; the beginning if <c>default</c>.</summary>
/// <param name="After">The key right after which the scan begins; null if it does not begin after a key.</param>
/// <param name="At">The least hash of the first key; ignored if the scan begins after a key.</param>
internal readonly record struct ScanStart(Key? After, KeyHash At)
{
    /// <summary>Returns the position right after a key; the beginning if it is null.</summary>
    public static implicit operator ScanStart(Key? after) => new(after, default);

    /// <summary>Returns the position of the first key with this hash or a higher one.</summary>
    public static implicit operator ScanStart(KeyHash at) => new(null, at);
}

/// <summary>A failure of the store that a retry cannot mend. The message says what failed, and where.</summary>
internal sealed class StoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// True if a store does not open because its files are damaged. False if it is in use, its disk is full, or this process may not use
    /// it.
    /// </summary>
    public bool IsDamage { get; init; }
}
