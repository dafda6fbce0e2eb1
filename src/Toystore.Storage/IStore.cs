using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage;

/// <summary>
/// The storage of a node's records: bytes under (area, slot, key), hints under (owner, slot, key), in one order, durable when it says so.
/// It knows nothing of what the bytes mean. One of the five seams to the outside world. Safe to call from any thread.
/// </summary>
/// <remarks>
/// Order: two writes to the same slot take effect in the order in which <see cref="WriteAsync"/> was called, even if they differ in
/// durability; only a write of <see cref="StoreArea.System"/> alone may be overtaken, by those that do not touch that area. Between slots
/// there is no order, unless the caller waits for one write before the next. Visibility: a record is readable once its write has completed
/// (for <see cref="Durability.Fsync"/>: once it is on disk), never before. A view of several slots has, slot by slot, all or nothing of a
/// write under way.
/// </remarks>
public interface IStore : IAsyncDisposable
{
    /// <summary>
    /// The outcome that a write would have now, as far as is known: <see cref="StoreWrite.Done"/> when all is well. Cheap, because every
    /// request asks for it.
    /// </summary>
    internal StoreWrite Writable { get; }

    /// <summary>
    /// The state of the store: whether it takes writes now, its free room, and any problem. Reading this also makes the store check whether
    /// a disk that refused writes takes them again.
    /// </summary>
    internal StoreState State { get; }

    /// <summary>
    /// The time that the slowest write has taken, of those that are under way or have just ended. Zero if the store does not measure it.
    /// Never waits for the disk.
    /// </summary>
    internal TimeSpan WriteTime => TimeSpan.Zero;

    /// <summary>
    /// The reason, in a few words, why records may be missing that the store acknowledged before it was opened; null if none are. It stays
    /// until <see cref="ForgetLoss"/>, even if the store is opened again.
    /// </summary>
    internal string? Loss => null;

    /// <summary>Clears <see cref="Loss"/>, once the loss is recorded elsewhere for good.</summary>
    internal void ForgetLoss() { }

    /// <summary>
    /// The hash trees of <see cref="StoreArea.Data"/>, kept by the store's writers. A successful write is applied, a dropped slot is empty,
    /// and a slot is in doubt if the outcome of a write to it is unknown. The trees are ready at once if the store was empty when it was
    /// opened; otherwise each slot has to be scanned (<see cref="VisitAsync"/>).
    /// </summary>
    internal SlotTrees Trees { get; }

    /// <summary>The highest cluster level whose formats this store may contain.</summary>
    internal int Level { get; }

    /// <summary>
    /// The part of the store that has a slot. A batch for slots of several parts may be written in one of them and refused in another.
    /// </summary>
    internal int PartOf(Slot slot) => 0;

    /// <summary>
    /// Allows the store to contain the formats of a cluster level, for good. Afterwards a program that does not know the level refuses to
    /// open the directory, and says so. Returns false if the disk refused.
    /// </summary>
    internal ValueTask<bool> RaiseAsync(int level, CancellationToken cancellationToken);

    /// <summary>Returns the bytes last written under a key. Completes synchronously if no disk has to be read.</summary>
    internal ValueTask<StoreRead> GetAsync(StoreKey key, CancellationToken cancellationToken);

    /// <summary>
    /// Copies a record, or the head of a large one, into the caller's memory, for callers that only inspect it. <paramref name="length"/>
    /// is the length of the record, or 0 if there is none. Returns false if the disk would have to be read, if <paramref name="into"/> is
    /// too small, or if anything is wrong; then call <see cref="GetAsync"/>.
    /// </summary>
    internal bool TryPeek(in StoreKey key, Span<byte> into, out int length)
    {
        length = 0;
        return false;
    }

    /// <summary>
    /// Announces keys of <see cref="StoreArea.Data"/> that are about to be peeked at, so that the store can fetch their records into the
    /// processor's cache all at the same time. Changes nothing, and reads no disk.
    /// </summary>
    internal void Prefetch(ReadOnlySpan<Key> keys) { }

    /// <summary>
    /// True if the store keeps no reference to a batch or its arrays once the write has completed, so that both can be used again.
    /// </summary>
    internal bool CopiesBatches => false;

    /// <summary>
    /// Writes all of a batch or nothing of it (per slot). Batches of concurrent callers are joined into one synced write. A write cannot be
    /// taken back: cancelling only ends the wait. The arrays of the batch must not be changed afterwards, unless the store
    /// <see cref="CopiesBatches"/>.
    /// </summary>
    internal ValueTask<StoreWrite> WriteAsync(StoreBatch batch, Durability durability, CancellationToken cancellationToken);

    /// <summary>
    /// Returns records of an area in order of (target, slot, hash of the key, key), from <paramref name="start"/> in <paramref
    /// name="first"/> to the end of <paramref name="last"/>, as one consistent page. A page has at most <paramref name="recordsMax"/>
    /// records and, past the first record, <paramref name="bytesMax"/> bytes. Both places are of the same area.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read. A page never ends early without this exception.</exception>
    internal ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    );

    /// <summary>
    /// Shows a visitor the records that <see cref="ScanAsync"/> would return, in the same order and within the same limits, without copying
    /// them. It may show only the head of a large record, which has everything but the values (<see
    /// cref="RecordFormat.TryDecodeWithoutValues"/>), so that these need not be read. Returns the key of the last record shown, or null if
    /// none is left up to the scan's end. The visitor runs on a thread of the store, which other scans wait for. After a cancellation it
    /// may be called once more.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read; the visitor may have been shown some records.</exception>
    internal async ValueTask<StoreKey?> ShowAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        RecordVisitor visitor,
        CancellationToken cancellationToken
    ) => (await ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken)).ShowTo(visitor);

    /// <summary>
    /// Returns the next keys of <see cref="StoreArea.Data"/> that begin with a prefix, in order of their bytes, from <paramref
    /// name="from"/> on; fewer than <paramref name="max"/> only if no more follow. Null if the store keeps its keys in no such order, or
    /// not yet. The record of a key may have gone since.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read.</exception>
    internal ValueTask<IReadOnlyList<Key>?> NamesAsync(
        ReadOnlyMemory<byte> prefix,
        ReadOnlyMemory<byte> from,
        int max,
        CancellationToken cancellationToken
    ) => new((IReadOnlyList<Key>?)null);

    /// <summary>
    /// Shows a visitor the records of some keys of <see cref="StoreArea.Data"/>, one after the other, as <see
    /// cref="ShowAsync"/> does. Keys without a record are
    /// passed over. Each key is taken from <paramref name="keys"/> once the visitor has seen the record before it.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read; the visitor may have been shown some records.</exception>
    internal async ValueTask ShowKeysAsync(IEnumerable<Key> keys, RecordVisitor visitor, CancellationToken cancellationToken)
    {
        foreach (var key in keys)
        {
            var place = StoreKey.Data(key);
            var read = await GetAsync(place, cancellationToken);
            if (read.Status == StoreReadStatus.Unreadable)
            {
                throw new StoreException($"The record of a key in slot {place.Slot} could not be read.");
            }

            if (read.Status != StoreReadStatus.Absent)
            {
                visitor(place.Place, key.Span, read.Bytes.Span); // no bytes, if they are damaged
            }
        }
    }

    /// <summary>
    /// Calls <paramref name="visit"/> for each slot while its writer is between two batches, and takes a snapshot of just these slots at
    /// that moment. For every write to one of them, either the snapshot has it and <see cref="Trees"/> had it before the visit, or neither.
    /// This works even while the disk refuses writes. The visit must be short and must not fail, because it holds up all writes.
    /// </summary>
    /// <exception cref="StoreException">The disk cannot be read; some slots may have been visited all the same.</exception>
    internal ValueTask<IStoreSnapshot> VisitAsync(IReadOnlyList<Slot> slots, Action<Slot> visit, CancellationToken cancellationToken);

    /// <summary>
    /// Returns a view of the whole store as it is now, which later writes do not change. Dispose it: it holds back compaction.
    /// </summary>
    internal IStoreSnapshot TakeSnapshot();

    /// <summary>Removes every record of a slot in an area, in order with the other writes.</summary>
    internal ValueTask<StoreWrite> DropSlotAsync(StorePlace place, CancellationToken cancellationToken);

    /// <summary>
    /// Removes the earlier forms of the records of <see cref="StoreArea.System"/> in slot 0 from the store's files, as far as these are its
    /// own and no snapshot needs them. May take seconds, during which scans wait. Returns false if the disk refused.
    /// </summary>
    internal ValueTask<bool> EraseReplacedAsync(CancellationToken cancellationToken) => new(true);

    /// <summary>
    /// Makes a consistent copy of the store, which can be opened, in a directory that must not exist yet. The copy has all completed
    /// writes. Its files are hard links where the disk supports them.
    /// </summary>
    /// <exception cref="StoreException">The copy failed; nothing of it is left.</exception>
    internal ValueTask CheckpointAsync(string directory, CancellationToken cancellationToken);
}

/// <summary>A consistent view of a store at one moment.</summary>
internal interface IStoreSnapshot : IDisposable
{
    /// <summary>Returns a page of the snapshot, as <see cref="IStore.ScanAsync"/> does of the store.</summary>
    ValueTask<StorePage> ScanAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    );

    /// <summary>Shows a visitor the records of the snapshot, as <see cref="IStore.ShowAsync"/> does with those of the store.</summary>
    async ValueTask<StoreKey?> ShowAsync(
        StorePlace first,
        ScanStart start,
        StorePlace last,
        int recordsMax,
        int bytesMax,
        RecordVisitor visitor,
        CancellationToken cancellationToken
    ) => (await ScanAsync(first, start, last, recordsMax, bytesMax, cancellationToken)).ShowTo(visitor);

    /// <summary>
    /// Returns a page of a slot's records whose keys begin with a prefix, in the order of those keys, and after one of them. It ends with
    /// the record that reaches either limit.
    /// </summary>
    /// <exception cref="StoreException">The disk could not be read, or the store had no index of names at the time.</exception>
    async ValueTask<StorePage> ScanByNameAsync(
        Slot slot,
        ReadOnlyMemory<byte> prefix,
        Key? after,
        int recordsMax,
        int bytesMax,
        CancellationToken cancellationToken
    )
    {
        var all = await this.ScanAsync(StoreArea.Data, slot, default, slot, int.MaxValue, int.MaxValue, cancellationToken);
        var wanted = all.Records.Where(record => record.Key.Key.Span.StartsWith(prefix.Span) && !(after?.CompareTo(record.Key.Key) >= 0));
        return StoreScans.PageOf(wanted.OrderBy(static record => record.Key.Key), recordsMax, bytesMax);
    }
}

/// <summary>Receives a record. Its bytes are valid only during the call.</summary>
/// <param name="place">The place of the record.</param>
/// <param name="key">The key of the record.</param>
/// <param name="bytes">The bytes of the record.</param>
internal delegate void RecordVisitor(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes);
