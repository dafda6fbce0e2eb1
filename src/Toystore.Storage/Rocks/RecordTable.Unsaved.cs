using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Storage.Rocks;

/// <content>
/// The ways out of the table for unsaved records: into the database, into a scan, or into the next file of the log. The last is for
/// tombstones of keys that the database has never seen. Most are purged within a minute, and then cost it nothing.
/// </content>
internal sealed unsafe partial class RecordTable
{
    private const int PrefetchedSlots = 8;
    private const long SparedBytesMost = 128 << 20; // half of the largest file of the log
    private const int CarriesMax = 3; // floors may stand still for hours

    private readonly UnsavedList[] _spared = new UnsavedList[Slot.Count]; // the unsaved records that wait for Carry
    private readonly List<nint> _saving = [];
    private long _sparedBytes;
    private int _prefetchedFrom = -1; // the first of the slots whose unsaved records were prefetched last

    /// <summary>True if a key has a record here, and the database has never had that or its name.</summary>
    public bool IsOnlyHere(in StoreKey key) => StateOf(new RecordName(key)) is { IsOnlyHere: true };

    /// <summary>True if a key has a record here, and the database has its name.</summary>
    public bool HasSavedName(in StoreKey key) => StateOf(new RecordName(key)) is { LacksName: false };

    /// <summary>True if a key has a record here, and the database may lack its name.</summary>
    public bool HasUnsavedName(RecordName name) => StateOf(name) is { LacksName: true };

    /// <summary>Says what to do with the name of a key. Where it is due, it counts as saved from now on.</summary>
    public NameFate TakeName(RecordName name, Tombstones tombstones)
    {
        lock (_lock)
        {
            var entry = _index.Find(name);
            if (entry is null || !entry->State.LacksName)
            {
                return NameFate.Needless;
            }

            if (tombstones == Tombstones.Spare && IsWorthSparing(entry))
            {
                return NameFate.Spared;
            }

            entry->State.LacksName = false;
            entry->State.IsOnlyHere = false;
            return NameFate.Due;
        }
    }

    /// <summary>
    /// Shows a visitor the unsaved records of the next slots, until it has seen <paramref name="enough"/> of them; each slot whole, unless
    /// it <paramref name="mayCut"/> one that has more alone. Returns the slot to go on with. <see cref="EndSaving"/> has to follow, before
    /// any saved change is written here. A record counts once more for each KiB that it has.
    /// </summary>
    public int BeginSaving(int slot, int last, int enough, bool mayCut, UnsavedVisitor visitor, Tombstones tombstones = Tombstones.Save)
    {
        lock (_lock)
        {
            for (var seen = 0; slot <= last && seen < enough; slot++)
            {
                if (slot % PrefetchedSlots == 0 && slot != _prefetchedFrom)
                {
                    _prefetchedFrom = slot;
                    UnsavedList.Prefetch(_unsaved.AsSpan(slot, Math.Min(PrefetchedSlots, last + 1 - slot)));
                }

                var before = _saving.Count;
                var cut = mayCut ? seen + enough : int.MaxValue;
                while (HasUnsaved(slot, tombstones) && seen < cut)
                {
                    var entry = TakeUnsaved(slot);
                    seen += 1 + (entry->Length >> 10);
                    if (tombstones == Tombstones.Save || !TrySpare(entry))
                    {
                        BeginToSave(entry);
                    }
                }

                ShowInOrder(CollectionsMarshal.AsSpan(_saving)[before..], visitor);
                if (HasUnsaved(slot, tombstones))
                {
                    break;
                }
            }

            return slot;
        }
    }

    /// <summary>Notes whether the database has taken the records that were shown. Those that were written since stay unsaved.</summary>
    public void EndSaving(bool areSaved)
    {
        lock (_lock)
        {
            foreach (RecordEntry* entry in _saving)
            {
                if (areSaved)
                {
                    entry->State.LacksName = false;
                }
                else
                {
                    List(entry);
                }

                entry->IsBeingSaved = false;
                _unsavedBytes -= entry->IsListed ? 0 : entry->Cost;
            }

            _saving.Clear();
        }
    }

    /// <summary>
    /// Shows a visitor the present records of the next keys that were spared, up to <paramref name="enough"/> of them, to be logged again.
    /// Returns the slot to go on with.
    /// </summary>
    public int Carry(int slot, int enough, RecordVisitor visitor)
    {
        lock (_lock)
        {
            for (var seen = 0; slot < Slot.Count && seen < enough; )
            {
                if (_spared[slot].IsEmpty)
                {
                    slot++;
                    continue;
                }

                var entry = TakeSpared(slot);
                _unsaved[slot].Add(entry);
                seen++;

                // A longer record may have replaced the entry. The log has that, but without its name.
                var present = entry->IsRemoved ? _index.Find(new RecordName(new Slot(entry->Slot), entry->Key)) : entry;
                if (present is not null && present->IsUnsaved)
                {
                    present->State.Carries++;
                    visitor(PlaceOf(present), present->Key, present->Record);
                }
            }

            return slot;
        }
    }

    /// <summary>
    /// Returns copies of the first unsaved records of a scan, in order and all of one moment: more than its page can take, or all. Must
    /// not be called while some are being saved.
    /// </summary>
    public List<UnsavedRecord> CopyUnsaved(in ScanRange range)
    {
        var copies = new List<UnsavedRecord>();
        var found = new List<(KeyHash Hash, nint Entry)>();
        var bytes = 0L;
        lock (_lock)
        {
            for (int slot = range.First.Slot.Index; slot <= range.Last.Slot.Index; slot++)
            {
                if (!HasUnsaved(slot, Tombstones.Save))
                {
                    continue;
                }

                var start = slot == range.First.Slot.Index ? range.Start : default;
                var missing = range.RecordsMax + 1 - copies.Count;
                found.Clear();
                _unsaved[slot].Collect(start, missing, found);
                _spared[slot].Collect(start, missing, found);
                found.Sort(CompareInStore);
                foreach (var each in found)
                {
                    var entry = (RecordEntry*)each.Entry;
                    copies.Add(UnsavedRecord.Of(PlaceOf(entry), entry->Key, entry->Record));
                    bytes += entry->KeyLength + entry->Length;
                    if (copies.Count > range.RecordsMax || (copies.Count > 1 && bytes > range.BytesMax))
                    {
                        return copies;
                    }
                }
            }
        }

        return copies;
    }

    private static StorePlace PlaceOf(RecordEntry* entry) => new(StoreArea.Data, new Slot(entry->Slot));

    private static int CompareInStore((KeyHash Hash, nint Entry) one, (KeyHash Hash, nint Entry) other) =>
        one.Hash == other.Hash
            ? ((RecordEntry*)one.Entry)->Key.SequenceCompareTo(((RecordEntry*)other.Entry)->Key)
            : one.Hash.CompareTo(other.Hash);

    // At least what the entry takes in memory, and in the log, which has its name too.
    private static int CostOfSparing(RecordEntry* entry) => entry->Cost + entry->KeyLength;

    private static bool IsWorthSparing(RecordEntry* entry) =>
        !entry->IsRemoved && entry->State is { IsOnlyHere: true, IsTombstone: true, Carries: < CarriesMax };

    // The write buffer of the database is a skip list, which needs no search for a key that follows the last one.
    [SkipLocalsInit]
    private static void ShowInOrder(Span<nint> entries, UnsavedVisitor visitor)
    {
        var hashes = entries.Length <= 128 ? stackalloc ulong[entries.Length] : new ulong[entries.Length];
        for (var index = 0; index < entries.Length; index++)
        {
            var entry = (RecordEntry*)entries[index];
            hashes[index] = entry->IsRemoved ? 0 : StoreOrder.HashOf(entry->Key).Value;
        }

        hashes.Sort(entries);
        foreach (RecordEntry* entry in entries)
        {
            if (!entry->IsRemoved)
            {
                visitor(PlaceOf(entry), entry->Key, entry->Record, entry->State.LacksName);
            }
        }
    }

    // Returns null if the key has no record here.
    private UnsavedState? StateOf(scoped in RecordName name)
    {
        lock (_lock)
        {
            var entry = _index.Find(name);
            return IsValid(entry) && entry->Length > 0 ? entry->State : null;
        }
    }

    private bool HasUnsaved(int slot, Tombstones tombstones) =>
        !_unsaved[slot].IsEmpty || (tombstones == Tombstones.Save && _sparedBytes > 0 && !_spared[slot].IsEmpty);

    private RecordEntry* TakeUnsaved(int slot) => _unsaved[slot].IsEmpty ? TakeSpared(slot) : _unsaved[slot].Take();

    private RecordEntry* TakeSpared(int slot)
    {
        var entry = _spared[slot].Take();
        _sparedBytes -= CostOfSparing(entry);
        return entry;
    }

    // Spared records take half of the memory at which the table is crowded, at most.
    private bool TrySpare(RecordEntry* entry)
    {
        if (!IsWorthSparing(entry) || _sparedBytes + CostOfSparing(entry) > Math.Min(SparedBytesMost, bytesMax / 8))
        {
            return false;
        }

        _sparedBytes += CostOfSparing(entry);
        _spared[entry->Slot].Add(entry);
        return true;
    }

    private void BeginToSave(RecordEntry* entry)
    {
        entry->IsListed = false;
        entry->IsBeingSaved = true;
        entry->State.IsOnlyHere = false;
        _saving.Add((nint)entry);
    }
}

/// <summary>Receives an unsaved record. Its bytes are valid only during the call.</summary>
internal delegate void UnsavedVisitor(in StorePlace place, ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, bool lacksName);

/// <summary>The way in which a save treats the tombstones of keys that the database has never seen.</summary>
internal enum Tombstones
{
    /// <summary>They are saved like other records.</summary>
    Save,

    /// <summary>They stay unsaved, as far as memory allows.</summary>
    Spare,
}

/// <summary>The fate of the name of a new key.</summary>
internal enum NameFate
{
    /// <summary>The key is gone, or its name was saved with its record.</summary>
    Needless,

    /// <summary>The key has a tombstone that is spared.</summary>
    Spared,

    /// <summary>The name has to be saved now.</summary>
    Due,
}
