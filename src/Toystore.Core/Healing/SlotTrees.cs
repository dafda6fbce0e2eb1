using System.Numerics;
using Toystore.Core.Placement;

namespace Toystore.Core.Healing;

/// <summary>
/// The hash trees of a node's data, one for each slot, cheap to update and cheap to compare. The upper bits of a key's hash select its
/// leaf, and a leaf is the XOR of the hashes of its keys' versions.
/// </summary>
/// <remarks>
/// <code>
/// row 0 ............ row 127     a hash of the roots of 128 slots, made when it is asked for, of just the slots that both sides own
///   slot 0 .. slot 127           root: the XOR of the slot's leaves
///     leaf 0 .. leaf 2^d - 1     the XOR of VersionsHash over the records whose key hash begins with these d bits
/// </code>
/// <para>
/// A write changes one leaf and one root: <c>leaf ^= before ^ after</c>. A smaller tree is a fold of a larger one, so two nodes compare at
/// the smaller of their depths. A larger tree cannot be made from a smaller one: the slot is scanned again. Rejected: a tree on disk (every
/// write would cost another one, and a crash leaves it in doubt anyway); leaves of 32 bits; one size for all trees (too coarse for a large
/// node, or too large for a small one); rows kept up to date (more work at every write, to save 40 µs at an exchange).
/// </para>
/// <para>
/// <b>Threads.</b> A slot has one writer at a time: the writer of its shard. Only that writer may call <see cref="Apply"/>,
/// <see cref="Begin"/>, <see cref="Finish"/>, <see cref="Clear"/> and <see cref="Doubt"/>, and the next writer takes over from it through a
/// lock. Any thread may call <see cref="Suspect"/>, and may read everything else without locks. Such a read sees 64 bits at a time, each as
/// it was at some moment during the call; a root and a leaf, or two leaves, need not be from the same moment. That is enough: an exchange
/// claims of each leaf (or root) alone that it was equal at some moment after the exchange began, and a difference that was only a write in
/// flight is gone when it is checked again.
/// </para>
/// <para>
/// <b>Rescans.</b> Between two batches, the writer calls <see cref="Begin"/> and takes a snapshot of the store. So every write is either in
/// the snapshot, or its change comes after it. Any thread adds the records of the snapshot. Then the writer, again between two batches,
/// calls <see cref="Finish"/>. A slot whose tree was good stays comparable meanwhile. A slot whose tree is unknown (at the start, or after
/// a write that may or may not have happened) is reported as not ready.
/// </para>
/// </remarks>
internal sealed class SlotTrees
{
    // The leaves of every empty slot, of which a small store has many: never written to.
    private static readonly ulong[] Nothing = new ulong[1 << TreeShape.DepthMin];

    private readonly Tree[] _trees = new Tree[Slot.Count];
    private int _calls;

    /// <summary>Creates the trees of an empty store, which are ready at once, or of a store that must be scanned first.</summary>
    public SlotTrees(bool isStoreEmpty)
    {
        for (var slot = 0; slot < _trees.Length && !isStoreEmpty; slot++)
        {
            _trees[slot].State = 1;
        }
    }

    /// <summary>
    /// Applies the change of a written record; for the slot's writer only. O(1) and without allocations, except for the first key of a slot
    /// and for keys that expire.
    /// </summary>
    public void Apply(in TreeChange change)
    {
        ref var tree = ref _trees[change.Slot.Index];
        if (tree.Leaves is not { } leaves)
        {
            leaves = new ulong[Nothing.Length];
            Volatile.Write(ref tree.Leaves, leaves);
        }

        var depth = BitOperations.Log2((uint)leaves.Length);
        leaves[change.Key.Leaf(depth)] ^= change.Delta;
        tree.Root ^= change.Delta;
        tree.Tombstones += change.Tombstones;
        tree.Scan?.Note(change);
        if (change.Showed != change.Shows || change.Unclear != 0)
        {
            var shown = tree.Shown ?? new ShownKeys();
            shown.Add(change.Showed, -1, change.Database);
            shown.Add(change.Shows, 1, change.Database);
            shown.AddUnclear(change.Unclear);
            Volatile.Write(ref tree.Shown, shown);
        }

        if (change.Keys != 0)
        {
            tree.Keys += change.Keys;
            if (TreeShape.IsOutgrown(depth, tree.Keys))
            {
                Interlocked.Increment(ref _calls);
            }
        }
    }

    /// <summary>
    /// Reads what <see cref="Apply"/> needs of a slot. A short loop of this brings many trees into the processor's cache at the same time.
    /// </summary>
    internal void Touch(Slot slot)
    {
        if (_trees[slot.Index].Leaves is { } leaves)
        {
            _ = Volatile.Read(ref leaves[^1]);
        }
    }

    /// <summary>Empties a slot's tree, after all its records are gone; for the slot's writer only. A scan that has begun is void.</summary>
    public void Clear(Slot slot)
    {
        ref var tree = ref _trees[slot.Index];
        tree.Scan = null;
        Publish(ref tree, null, 0, 0, null, Volatile.Read(ref tree.Suspicions));
    }

    /// <summary>
    /// Marks a slot as unknown, after a write that may or may not have happened; for the slot's writer only. The slot cannot be compared
    /// until it has been scanned; a scan that has begun is void.
    /// </summary>
    public void Doubt(Slot slot)
    {
        ref var tree = ref _trees[slot.Index];
        Volatile.Write(ref tree.State, tree.State | 1);
        tree.Scan = null;
        Interlocked.Increment(ref _calls);
    }

    /// <summary>
    /// Marks a slot as suspect, from any thread: a change that was already applied may have been wrong. The slot cannot be compared until a
    /// scan is finished that begins after this call.
    /// </summary>
    public void Suspect(Slot slot)
    {
        Interlocked.Increment(ref _trees[slot.Index].Suspicions);
        Interlocked.Increment(ref _calls);
    }

    /// <summary>A counter that changes whenever another slot may need a scan, so that callers need not check all slots.</summary>
    public int Calls => Volatile.Read(ref _calls);

    /// <summary>
    /// Begins the scan of a slot; for the slot's writer only, between two batches, together with a snapshot of the store. An earlier scan
    /// of the slot becomes void.
    /// </summary>
    public void Begin(Slot slot, TreeScan scan)
    {
        // A slot that was never scanned has an unknown number of keys: its tree starts deep enough for three thousand, and is folded later.
        ref var tree = ref _trees[slot.Index];
        scan.Begin(slot, IsReady(tree) ? TreeShape.DepthFor(tree.Keys) : TreeScan.DepthUnknown, Volatile.Read(ref tree.Suspicions));
        tree.Scan = scan;
    }

    /// <summary>
    /// Ends the scan of a slot, after all its records in the snapshot have been added; for the slot's writer only, between two batches.
    /// False, with nothing changed, if the scan is void.
    /// </summary>
    public bool Finish(Slot slot, TreeScan scan)
    {
        ref var tree = ref _trees[slot.Index];
        if (tree.Scan != scan)
        {
            return false;
        }

        tree.Scan = null;
        var (suspicions, keys, tombstones, shown, leaves) = scan.ResultOf(slot);
        if (suspicions != Volatile.Read(ref tree.Suspicions))
        {
            return false;
        }

        Publish(ref tree, leaves, keys, tombstones, shown, suspicions);
        return true;
    }

    /// <summary>Gives up the scan of a slot; for the slot's writer only. Harmless if the scan is void.</summary>
    public void Abandon(Slot slot, TreeScan scan)
    {
        ref var tree = ref _trees[slot.Index];
        if (tree.Scan == scan)
        {
            tree.Scan = null;
        }
    }

    /// <summary>True if the slot's tree matches the store.</summary>
    public bool IsReady(Slot slot) => IsReady(_trees[slot.Index]);

    /// <summary>
    /// Returns the number of keys with at least one version that a slot holds, damaged records included; meaningless unless the slot is
    /// ready.
    /// </summary>
    public int KeysOf(Slot slot) => Volatile.Read(ref _trees[slot.Index].Keys);

    /// <summary>Returns those of some slots that are ready and hold no key.</summary>
    internal SlotSet EmptyOf(SlotSet slots)
    {
        var empty = new SlotSet();
        foreach (var slot in slots.Slots())
        {
            if (IsReady(slot) && KeysOf(slot) == 0)
            {
                empty.Add(slot);
            }
        }

        return empty;
    }

    /// <summary>The sum of <see cref="KeysOf"/> over all slots.</summary>
    public long Keys
    {
        get
        {
            var keys = 0L;
            for (var slot = 0; slot < _trees.Length; slot++)
            {
                keys += Volatile.Read(ref _trees[slot].Keys);
            }

            return keys;
        }
    }

    /// <summary>Returns the number of deleted and expired records that have not been purged, in the slots that are ready.</summary>
    internal long DeadAt(UnixTime now)
    {
        var dead = 0L;
        for (var slot = 0; slot < _trees.Length; slot++)
        {
            ref var tree = ref _trees[slot];
            dead += IsReady(tree) ? Volatile.Read(ref tree.Tombstones) + (Volatile.Read(ref tree.Shown)?.ExpiredAt(now) ?? 0) : 0;
        }

        return dead;
    }

    /// <summary>
    /// Reads the number of keys of a slot in database 0 that show a value now, where the last write wins, and the root that belongs to it.
    /// False if the slot is not ready.
    /// </summary>
    public bool TryCount(Slot slot, UnixTime now, out int keys, out ulong root)
    {
        ref var tree = ref _trees[slot.Index];
        var state = Volatile.Read(ref tree.State);
        root = Volatile.Read(ref tree.Root);
        keys = Volatile.Read(ref tree.Shown)?.At(now) ?? 0;
        return IsUnchanged(tree, state);
    }

    /// <summary>Returns the counts of the databases that have keys in a slot.</summary>
    public IReadOnlyList<DatabaseCount> CountDatabases(Slot slot, UnixTime now) =>
        Volatile.Read(ref _trees[slot.Index].Shown)?.ByDatabaseAt(now) ?? [];

    /// <summary>
    /// Returns the first range of slots, from this one on, that may hold a key, or one that shows a value at <paramref name="now"/>; null
    /// if there is none. Up to <paramref name="emptyMax"/> slots in a row without such a key do not end the range.
    /// </summary>
    public (Slot First, Slot Last)? FirstHeld(Slot from, int emptyMax, UnixTime? now = null)
    {
        var first = -1;
        var last = 0;
        for (var index = (int)from.Index; index < _trees.Length && (first < 0 || index - last <= emptyMax + 1); index++)
        {
            ref var tree = ref _trees[index];
            if (
                !IsReady(tree)
                || (now is { } moment ? Volatile.Read(ref tree.Shown)?.AnyAt(moment) == true : Volatile.Read(ref tree.Keys) > 0)
            )
            {
                if (first < 0)
                {
                    first = index;
                }

                last = index;
            }
        }

        return first < 0 ? null : (new Slot((ushort)first), new Slot((ushort)last));
    }

    /// <summary>Returns the depth of a slot's tree, which has 2^depth leaves.</summary>
    public int DepthOf(Slot slot) => DepthOf(_trees[slot.Index]);

    /// <summary>
    /// Returns the first slot, from this one on, that needs a scan: its tree is unknown or has the wrong size, and no scan of it has begun.
    /// Null if there is none.
    /// </summary>
    public Slot? FirstWanting(Slot from)
    {
        for (var index = (int)from.Index; index < _trees.Length; index++)
        {
            if (WantsScan(_trees[index]))
            {
                return new Slot((ushort)index);
            }
        }

        return null;
    }

    /// <summary>True if the slot needs a scan, as in <see cref="FirstWanting"/>.</summary>
    public bool WantsScan(Slot slot) => WantsScan(_trees[slot.Index]);

    /// <summary>Reads the XOR of all leaves of a slot. False if the slot is not ready.</summary>
    public bool TryReadRoot(Slot slot, out ulong root)
    {
        ref var tree = ref _trees[slot.Index];
        var state = Volatile.Read(ref tree.State);
        root = Volatile.Read(ref tree.Root);
        return IsUnchanged(tree, state);
    }

    /// <summary>
    /// Reads the leaves of a slot, folded to 2^<paramref name="depth"/> of them. False if the slot is not ready, or its tree is not that
    /// deep.
    /// </summary>
    public bool TryReadLeaves(Slot slot, int depth, Span<ulong> into)
    {
        ref var tree = ref _trees[slot.Index];
        var state = Volatile.Read(ref tree.State);
        var leaves = Volatile.Read(ref tree.Leaves) ?? Nothing;
        if (leaves.Length < 1 << depth)
        {
            return false;
        }

        Fold(leaves, into[..(1 << depth)]);
        return IsUnchanged(tree, state);
    }

    /// <summary>
    /// Reads a hash of the roots of some slots of a row, and of which slots these are. False if one of them is not ready.
    /// </summary>
    public bool TryReadRow(int row, UInt128 slots, out ulong hash)
    {
        var ready = ReadyOf(row, slots, out hash);
        return ready == slots;
    }

    /// <summary>
    /// Reads a hash of the roots of some slots: equal for two owners exactly if they hold the same data (to 2^-64). False if one of the
    /// slots is not ready.
    /// </summary>
    public bool TryReadSum(SlotSet slots, out ulong sum)
    {
        sum = 0;
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            if (!TryReadRow(row, slots[row], out var hash))
            {
                return false;
            }

            sum ^= hash;
        }

        return true;
    }

    /// <summary>Returns those of some slots of a row that are ready, with a hash of their roots as in <see cref="TryReadRow"/>.</summary>
    public UInt128 ReadyOf(int row, UInt128 slots, out ulong hash)
    {
        hash = 0;
        var low = ReadyOf(row * SlotSet.RowLength, (ulong)slots, ref hash);
        var high = ReadyOf((row * SlotSet.RowLength) + 64, (ulong)(slots >> 64), ref hash);
        return new UInt128(high, low);
    }

    private ulong ReadyOf(int first, ulong slots, ref ulong hash)
    {
        var ready = slots;
        for (var left = slots; left != 0; left &= left - 1)
        {
            var index = first + BitOperations.TrailingZeroCount(left);
            ref var tree = ref _trees[index];
            var state = Volatile.Read(ref tree.State);
            var root = Volatile.Read(ref tree.Root);
            if (IsUnchanged(tree, state))
            {
                hash ^= root == 0 ? Scramble.OfEmptySlot(index) : Scramble.OfSlot(index, root);
            }
            else
            {
                ready &= ~(left & (0 - left));
            }
        }

        return ready;
    }

    /// <summary>XORs neighbouring leaves until they fit into <paramref name="into"/>, which is overwritten.</summary>
    internal static void Fold(ReadOnlySpan<ulong> leaves, Span<ulong> into)
    {
        into.Clear();
        FoldInto(leaves, into);
    }

    /// <summary>
    /// XORs neighbouring leaves like <see cref="Fold"/>, but on top of what <paramref name="into"/> holds; without leaves, changes nothing.
    /// </summary>
    internal static void FoldInto(ReadOnlySpan<ulong> leaves, Span<ulong> into)
    {
        if (leaves.IsEmpty)
        {
            return;
        }

        var shift = BitOperations.Log2((uint)(leaves.Length / into.Length));
        for (var leaf = 0; leaf < leaves.Length; leaf++)
        {
            into[leaf >> shift] ^= leaves[leaf];
        }
    }

    private static bool IsUnchanged(in Tree tree, int state)
    {
        Volatile.ReadBarrier();
        return state % 2 == 0 && Volatile.Read(in tree.State) == state && !IsSuspected(tree);
    }

    private static bool IsSuspected(in Tree tree) => Volatile.Read(in tree.Suspicions) != Volatile.Read(in tree.Cleared);

    private static bool IsReady(in Tree tree) => Volatile.Read(in tree.State) % 2 == 0 && !IsSuspected(tree);

    private static int DepthOf(in Tree tree) =>
        Volatile.Read(in tree.Leaves) is { } leaves ? BitOperations.Log2((uint)leaves.Length) : TreeShape.DepthMin;

    private static bool WantsScan(in Tree tree) =>
        Volatile.Read(in tree.Scan) is null && (!IsReady(tree) || TreeShape.IsOutgrown(DepthOf(tree), Volatile.Read(in tree.Keys)));

    private static void Publish(ref Tree tree, ulong[]? leaves, int keys, int tombstones, ShownKeys? shown, int suspicions)
    {
        if (IsSuspected(tree))
        {
            // Otherwise a reader of suspected data could afterwards find the slot unchanged and no longer suspect.
            Volatile.Write(ref tree.State, tree.State | 1);
        }

        var root = 0UL;
        foreach (var leaf in leaves ?? [])
        {
            root ^= leaf;
        }

        Volatile.Write(ref tree.Leaves, leaves);
        Volatile.Write(ref tree.Root, root);
        Volatile.Write(ref tree.Keys, keys);
        Volatile.Write(ref tree.Tombstones, tombstones);
        Volatile.Write(ref tree.Shown, shown);
        Volatile.Write(ref tree.Cleared, suspicions);
        Volatile.Write(ref tree.State, (tree.State | 1) + 1);
    }

    /// <summary>The tree of a slot. Its fields lie together, since a reader of one of them reads others, too.</summary>
    private struct Tree
    {
        public ulong Root;
        public ulong[]? Leaves; // null if the slot is empty
        public TreeScan? Scan;
        public ShownKeys? Shown; // null if no key shows a value
        public int Keys;
        public int Tombstones; // the keys that have no other version

        // Even if the tree is ready. Changes whenever that does: a reader that finds the same even number before and after has read valid
        // data.
        public int State;

        // The number of times that the slot has been suspected, so far and when the scan for the present tree began. If they differ, the
        // slot is not ready.
        public int Suspicions;
        public int Cleared;
    }
}
