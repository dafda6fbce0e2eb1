using Toystore.Core.Placement;

namespace Toystore.Core.Healing;

/// <summary>
/// New trees of some slots, under construction: the records that a scan finds in a snapshot and, kept apart, the writes since that
/// snapshot. Both XORed together match the store. Each slot's writer begins and finishes the scan (<see cref="SlotTrees"/> has the rule);
/// in between, one other thread, the scanner, adds the records that it reads.
/// </summary>
/// <param name="first">The first slot that the scan may cover.</param>
/// <param name="last">The last slot that the scan may cover.</param>
internal sealed class TreeScan(Slot first, Slot last)
{
    internal const int DepthUnknown = 8;

    // One for each slot from the first to the last. Created when needed: most slots of a small store are empty.
    private readonly Part?[] _parts = new Part?[last.Index - first.Index + 1];

    /// <summary>The first slot that the scan may cover.</summary>
    public Slot First => first;

    /// <summary>
    /// Adds a record of the snapshot; for the scanner only. Each record once, in any order. <paramref name="shows"/>: as in
    /// <see cref="TreeChange.Shows"/>. <paramref name="isUnclear"/>: as in <see cref="ShownKeys.AddUnclear"/>.
    /// </summary>
    public void Add(Slot slot, KeyHash key, VersionsHash versions, UnixTime shows, bool isUnclear = false) =>
        Add(slot, key, versions, shows, isUnclear, database: 0);

    /// <summary>Adds a record of the snapshot whose key is in one of the <see cref="Databases"/>.</summary>
    public void Add(Slot slot, KeyHash key, VersionsHash versions, UnixTime shows, bool isUnclear, int database)
    {
        var part = PartOf(slot);
        part.Scanned ??= new ulong[1 << part.Depth];
        part.Scanned[key.Leaf(part.Depth)] ^= versions.Value;
        part.KeysScanned += versions.IsNothing ? 0 : 1;
        part.Shown.Add(shows, 1, database);
        part.Shown.AddUnclear(isUnclear ? 1 : 0);
    }

    /// <summary>
    /// Adds a record of the snapshot, for a scanner that does not check whether it shows a value: it then counts as one that may.
    /// </summary>
    public void Add(Slot slot, KeyHash key, VersionsHash versions) =>
        Add(slot, key, versions, shows: default, isUnclear: !versions.IsNothing);

    /// <summary>
    /// Adds a record of the snapshot whose content is unknown, so that the slot does not look empty; for the scanner only.
    /// </summary>
    public void AddDamaged(Slot slot)
    {
        var part = PartOf(slot);
        part.KeysScanned++;
        part.Shown.AddUnclear(1);
    }

    /// <summary>Notes that a record which the scanner has added has only tombstones.</summary>
    internal void AddTombstone(Slot slot) => PartOf(slot).TombstonesScanned++;

    /// <summary>
    /// Begins the scan of a slot, into 2^<paramref name="depth"/> leaves; for the slot's writer only. <paramref name="suspicions"/>: the
    /// number of times that the slot has been suspected so far.
    /// </summary>
    internal void Begin(Slot slot, int depth, int suspicions) =>
        _parts[slot.Index - first.Index] = depth == DepthUnknown && suspicions == 0 ? null : new Part(depth, suspicions);

    /// <summary>Adds a write that is not in the snapshot; for the slot's writer only.</summary>
    internal void Note(in TreeChange change)
    {
        var part = PartOf(change.Slot);
        part.Since ??= new ulong[1 << part.Depth];
        part.Since[change.Key.Leaf(part.Depth)] ^= change.Delta;
        part.KeysSince += change.Keys;
        part.TombstonesSince += change.Tombstones;
        part.Shown.Add(change.Showed, -1, change.Database);
        part.Shown.Add(change.Shows, 1, change.Database);
        part.Shown.AddUnclear(change.Unclear);
    }

    /// <summary>
    /// Returns the result for a slot after the scanner is done; for the slot's writer only. Consists of the number of suspicions when the
    /// scan began, the numbers of keys and tombstones, the keys that show a value, and the leaves: as many as suit the keys, but no more
    /// than were collected; null if the slot is empty.
    /// </summary>
    internal (int Suspicions, int Keys, int Tombstones, ShownKeys? Shown, ulong[]? Leaves) ResultOf(Slot slot) =>
        _parts[slot.Index - first.Index] is { } part
            ? (part.Suspicions, part.KeysScanned + part.KeysSince, part.TombstonesScanned + part.TombstonesSince, part.Shown, part.Leaves())
            : default;

    // The scanner and the writer may both be the first to need the part.
    private Part PartOf(Slot slot)
    {
        ref var place = ref _parts[slot.Index - first.Index];
        return Volatile.Read(ref place) ?? Interlocked.CompareExchange(ref place, new Part(DepthUnknown, 0), null) ?? place;
    }

    private sealed class Part(int depth, int suspicions)
    {
        public readonly int Depth = depth;
        public readonly int Suspicions = suspicions;
        public readonly ShownKeys Shown = new(); // of the scan and of the writes since
        public ulong[]? Scanned;
        public ulong[]? Since;
        public int KeysScanned;
        public int KeysSince;
        public int TombstonesScanned;
        public int TombstonesSince;

        public ulong[]? Leaves()
        {
            if (Scanned is null && Since is null)
            {
                return null;
            }

            var leaves = new ulong[1 << Math.Min(Depth, TreeShape.DepthFor(KeysScanned + KeysSince))];
            SlotTrees.FoldInto(Scanned, leaves);
            SlotTrees.FoldInto(Since, leaves);
            return leaves;
        }
    }
}
