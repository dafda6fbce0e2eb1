using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <summary>
/// The small records of a shard that were written or read lately, in front of its database. An <em>unsaved</em> record is in the log and
/// here, but not in the database yet, and is never evicted. A key that is written a thousand times thus costs the database one write.
/// </summary>
/// <remarks>
/// A read must not return less than one that has ended before. So whatever is here counts, even if the database has just taken its
/// successor, and a record that was read from the database is added only if nothing in its slot was written meanwhile.
/// <para>
/// Records lie in native memory, and the index has no references, so the garbage collector has nothing to follow. The oldest record is
/// evicted first; one that was used since its last turn gets another, and so does any while removed entries take up much room. Each new
/// key of a slot that is not whole leaves one: the entry that said that it has no record. Deletes, and records that outgrow their entries,
/// free removed entries sooner, so that dead records do not fill the table.
/// </para>
/// <para>
/// A slot is <em>whole</em> from the moment at which the database has none of its records until one of them is evicted or does not fit.
/// A key that is not here then has no record. Asking the database for that is most of the cost of a new key.
/// </para>
/// </remarks>
/// <param name="bytesMax">The bound of the memory, keys and index included.</param>
internal sealed unsafe partial class RecordTable(long bytesMax)
{
    /// <summary>The largest length of a key and its record together.</summary>
    public const int RecordBytesMax = RecordFormat.SmallBytesMax;

    private const int PrefetchedAtOnce = 32;
    private const int RemovedPart = 32; // of the memory, from which on removed entries are freed before others are evicted
    private const int TurnsForRemoval = 8; // entries that are looked at for each removal, while a quarter of the memory is removed
    private const int TurnsMax = 64; // records that one eviction passes over

    // Guards all fields of the table, and the entries.
    private readonly Lock _lock = new();
    private readonly RecordIndex _index = new();
    private readonly SlotState[] _slots = new SlotState[Slot.Count];
    private readonly UnsavedList[] _unsaved = new UnsavedList[Slot.Count];
    private RecordEntry* _oldest;
    private RecordEntry* _newest;
    private long _bytes;
    private long _unsavedBytes;
    private long _removedBytes;
    private bool _isPaused;
    private bool _hasEras; // false until a slot is outdated, so that a read need not look at the state of its slot

    /// <summary>The memory in use, in bytes.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>The memory of the unsaved records, in bytes.</summary>
    public long UnsavedBytes => Volatile.Read(ref _unsavedBytes);

    /// <summary>True if the unsaved records should be saved, to leave room for more.</summary>
    public bool IsCrowded => UnsavedBytes > bytesMax / 4;

    /// <summary>True if a change writes a record of the kind that is kept here.</summary>
    public static bool Suits(in StoreChange change) =>
        change is { Key.Area: StoreArea.Data, Delete: false, Bytes.Length: > 0 }
        && change.Key.Key.Length + change.Bytes.Length <= RecordBytesMax;

    /// <summary>True if so many more records, with so many bytes in all, may be unsaved.</summary>
    public bool HasRoomForUnsaved(int records, long bytes) => UnsavedBytes + RecordEntry.CostOf(records, bytes) <= bytesMax / 2;

    /// <summary>
    /// Looks a record up, and copies it to the caller's buffer if it fits. <paramref name="length"/>: the length of the record, 0 if there
    /// is none. Returns false if the database has to be asked; <paramref name="since"/> is then the value to pass to <see cref="Add"/>.
    /// </summary>
    public bool TryRead(in StoreKey key, Span<byte> into, out int length, out int since)
    {
        length = 0;
        since = 0;
        if (key.Area != StoreArea.Data)
        {
            return false;
        }

        var name = new RecordName(key);
        lock (_lock)
        {
            var entry = _index.Find(name);
            if (!IsValid(entry))
            {
                since = _slots[name.Slot].Writes;
                return _slots[name.Slot].IsWhole;
            }

            entry->WasUsed = true;
            length = entry->Length;
            _ = entry->Record.TryCopyTo(into);
            return true;
        }
    }

    /// <summary>Fetches the entries of those keys that belong to a shard into the processor's cache.</summary>
    [SkipLocalsInit]
    public void Prefetch(ReadOnlySpan<Key> keys, ShardSlots share)
    {
        Span<int> hashes = stackalloc int[PrefetchedAtOnce];
        for (var next = 0; next < keys.Length; )
        {
            var count = 0;
            for (; next < keys.Length && count < hashes.Length; next++)
            {
                if (share.Shards == 1 || share.Has(Slot.Of(keys[next])))
                {
                    hashes[count++] = SecretHash.Of(keys[next].Span);
                }
            }

            lock (_lock)
            {
                _index.Prefetch(hashes[..count]);
            }
        }
    }

    /// <summary>Adds a record that was read from the database; an empty one if there is none. Does nothing if it may be stale.</summary>
    public void Add(in StoreKey key, ReadOnlySpan<byte> record, int since)
    {
        if (key.Area != StoreArea.Data || key.Key.Length + record.Length > RecordBytesMax)
        {
            return;
        }

        var name = new RecordName(key);
        lock (_lock)
        {
            if (!_isPaused && _slots[name.Slot].Writes == since)
            {
                Put(name, record, isSaved: true, tombstones: 0);
            }
        }
    }

    /// <summary>Turns <see cref="Add"/> off while the database takes changes before this table does, or on again.</summary>
    public void Pause(bool isPaused)
    {
        lock (_lock)
        {
            _isPaused = isPaused;
        }
    }

    /// <summary>
    /// Takes the changes of a batch that belong to a shard, all at one moment. <paramref name="areSaved"/>: true if the database has them;
    /// otherwise it may lack those that suit the table.
    /// </summary>
    public void Write(ReadOnlySpan<StoreChange> changes, ShardSlots share, bool areSaved)
    {
        lock (_lock)
        {
            // A loop of its own, so that the processor waits for the states of many slots at the same time.
            foreach (ref readonly var change in changes)
            {
                _slots[change.Key.Slot.Index].Writes += change.Key.Area == StoreArea.Data ? 1 : 0;
            }

            foreach (ref readonly var change in changes)
            {
                if (change.Key.Area != StoreArea.Data || !share.Has(change.Key.Slot))
                {
                    continue;
                }

                var name = new RecordName(change.Key);
                if (Suits(change))
                {
                    Put(name, change.Bytes.Span, areSaved, change.Tree.Tombstones);
                }
                else
                {
                    Remove(_index.Find(name));
                    FreeRemoved();
                    _slots[name.Slot].IsWhole &= change.Delete; // a record that does not suit the table is in the database only
                }
            }
        }
    }

    /// <summary>Forgets the records of a slot that the database has dropped, unsaved ones too.</summary>
    public void Drop(Slot slot)
    {
        lock (_lock)
        {
            while (HasUnsaved(slot.Index, Tombstones.Save))
            {
                var entry = TakeUnsaved(slot.Index);
                entry->IsListed = false;
                _unsavedBytes -= entry->IsBeingSaved ? 0 : entry->Cost;
                Remove(entry);
            }

            ref var state = ref _slots[slot.Index];
            Outdate(ref state);
            state.IsWhole = true;
        }
    }

    /// <summary>Notes that the database is new, and so has no record that is not here.</summary>
    public void BeginEmpty()
    {
        lock (_lock)
        {
            foreach (ref var state in _slots.AsSpan())
            {
                state.IsWhole = true;
            }
        }
    }

    /// <summary>Forgets all records that the database has, so that reads go there again.</summary>
    public void ForgetSaved()
    {
        lock (_lock)
        {
            foreach (ref var state in _slots.AsSpan())
            {
                Outdate(ref state);
            }
        }
    }

    /// <summary>Forgets all records, and frees their memory. Must not be called while some are being saved.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            while (_oldest is not null)
            {
                NativeMemory.Free(TakeOldest());
            }

            _index.Clear();
            Array.Clear(_unsaved);
            Array.Clear(_spared);
            foreach (ref var state in _slots.AsSpan())
            {
                Outdate(ref state);
            }

            _bytes = 0;
            _unsavedBytes = 0;
            _sparedBytes = 0;
            _removedBytes = 0;
        }
    }

    private bool IsValid(RecordEntry* entry) =>
        entry is not null && (entry->IsUnsaved || !_hasEras || entry->Era == _slots[entry->Slot].Era);

    private void Outdate(ref SlotState state)
    {
        state.Writes++;
        state.Era++;
        state.IsWhole = false;
        _hasEras = true;
    }

    // `tombstones`: see TreeChange.Tombstones.
    private void Put(scoped in RecordName name, ReadOnlySpan<byte> record, bool isSaved, int tombstones)
    {
        var entry = _index.Find(name);
        var state = isSaved ? default : StateBeforeWrite(entry, name.Slot);
        if (tombstones != 0)
        {
            state.IsTombstone = tombstones > 0;
        }

        if (entry is null || !Fits(entry, record.Length) || (isSaved && entry->IsUnsaved))
        {
            Remove(entry);
            if (entry is not null && entry->Length > 0)
            {
                FreeRemoved();
            }

            if (!TryMakeRoom(RecordEntry.CostOf(1, name.Key.Length + record.Length), isNeeded: !isSaved))
            {
                _slots[name.Slot].IsWhole &= record.IsEmpty;
                return;
            }

            entry = RecordEntry.Allocate(name, record.Length);
            _bytes += entry->Cost;
            _index.Add(entry);
            AddNewest(entry);
        }

        entry->Era = _slots[name.Slot].Era;
        entry->State = state;
        entry->Length = (ushort)record.Length;
        record.CopyTo(entry->Record);
        if (!isSaved)
        {
            List(entry);
        }
    }

    private UnsavedState StateBeforeWrite(RecordEntry* entry, int slot)
    {
        if (!IsValid(entry))
        {
            return new UnsavedState { LacksName = true, IsOnlyHere = _slots[slot].IsWhole };
        }

        return entry->Length == 0 ? new UnsavedState { LacksName = true, IsOnlyHere = true } : entry->State;
    }

    // An entry becomes unsaved with all its room. Once much is unsaved, that must be about what HasRoomForUnsaved has reckoned with.
    private bool Fits(RecordEntry* entry, int length) =>
        entry->Room >= length
        && (
            entry->IsUnsaved
            || _unsavedBytes + entry->Cost <= bytesMax / 4
            || RecordEntry.CostOf(1, entry->Room) <= RecordEntry.CostOf(1, length) * 5 / 4
        );

    private void List(RecordEntry* entry)
    {
        if (!entry->IsListed)
        {
            _unsavedBytes += entry->IsBeingSaved ? 0 : entry->Cost;
            entry->IsListed = true;
            _unsaved[entry->Slot].Add(entry);
        }
    }

    // The memory of a removed entry is freed when its turn comes to be evicted.
    private void Remove(RecordEntry* entry)
    {
        if (entry is not null && !entry->IsRemoved)
        {
            entry->IsRemoved = true;
            _removedBytes += entry->Cost;
            _index.Remove(entry);
        }
    }

    // Room that is needed is always found, because unsaved records take seven eighths of the memory at most.
    private bool TryMakeRoom(long bytes, bool isNeeded)
    {
        for (var turns = 0; _bytes + bytes > bytesMax; turns++)
        {
            if (!isNeeded && (_oldest is null || turns == 2 * TurnsMax))
            {
                return false;
            }

            var entry = TakeOldest();
            var isSpared = !entry->IsRemoved && (entry->WasUsed || _removedBytes > bytesMax / RemovedPart);
            if (entry->IsUnsaved || (isSpared && turns < TurnsMax))
            {
                entry->WasUsed = false;
                AddNewest(entry);
                continue;
            }

            _slots[entry->Slot].IsWhole &= entry->IsRemoved || entry->Length == 0;
            Remove(entry);
            Free(entry);
        }

        return true;
    }

    private void FreeRemoved()
    {
        for (var turns = 0; turns < TurnsForRemoval && _removedBytes > _bytes / 4; turns++)
        {
            var entry = TakeOldest();
            if (entry->IsRemoved && !entry->IsUnsaved)
            {
                Free(entry);
            }
            else
            {
                AddNewest(entry);
            }
        }
    }

    private void Free(RecordEntry* removed)
    {
        _bytes -= removed->Cost;
        _removedBytes -= removed->Cost;
        NativeMemory.Free(removed);
    }

    private RecordEntry* TakeOldest()
    {
        var entry = _oldest;
        _oldest = entry->Newer;
        return entry;
    }

    private void AddNewest(RecordEntry* entry)
    {
        entry->Newer = null;
        if (_oldest is null)
        {
            _oldest = entry;
        }
        else
        {
            _newest->Newer = entry;
        }

        _newest = entry;
    }

    private struct SlotState
    {
        public int Writes;
        public int Era; // saved records of an earlier era are forgotten
        public bool IsWhole;
    }
}
