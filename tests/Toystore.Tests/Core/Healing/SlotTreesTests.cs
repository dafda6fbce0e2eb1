using CsCheck;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Tests.Core.Healing;

public sealed class SlotTreesTests
{
    private static readonly Slot Slot = new(4711);

    private static readonly Gen<(int Key, int Version)[]> Writes = Gen.Select(Gen.Int[0, 400], Gen.Int[0, 3]).Array[0, 1500];

    [Fact]
    public void A_slot_is_empty_only_if_its_tree_is_known_and_has_no_key()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        var empty = new Slot(1);
        var unknown = new Slot(2);
        trees.Apply(new TreeChange(Slot, new KeyHash(1), default, new VersionsHash(1)));
        trees.Doubt(unknown);
        Assert.Equal([empty], trees.EmptyOf(new SlotSet([Slot, empty, unknown])).ToArray());
    }

    [Fact]
    public void Every_depth_is_a_fold_of_what_was_written() =>
        Writes.Sample(
            writes =>
            {
                var trees = new SlotTrees(isStoreEmpty: true);
                var store = new Dictionary<KeyHash, VersionsHash>();
                Play(trees, store, writes);
                AssertTrue(trees, store);
                Scan(trees, store);
                AssertTrue(trees, store);
            },
            iter: 50,
            threads: 1
        );

    [Fact]
    public void A_scan_of_a_snapshot_and_the_writes_since_are_what_the_store_holds() =>
        Gen.Select(Writes, Writes, Writes, Gen.Bool)
            .Sample(
                (before, during, after, isKnown) =>
                {
                    var trees = new SlotTrees(isStoreEmpty: isKnown);
                    var store = new Dictionary<KeyHash, VersionsHash>();
                    Play(trees, store, before);
                    var scan = trees.Begin(Slot);
                    var snapshot = store.ToList();
                    Assert.Equal(isKnown, trees.IsReady(Slot));
                    for (int i = 0, w = 0; i < snapshot.Count || w < during.Length; i++, w++)
                    {
                        if (i < snapshot.Count)
                        {
                            scan.Add(snapshot[i].Key, snapshot[i].Value);
                        }

                        Play(trees, store, [.. during.Skip(w).Take(1)]);
                    }

                    if (isKnown)
                    {
                        AssertTrue(trees, store);
                    }

                    Assert.True(trees.Finish(scan));
                    AssertTrue(trees, store);
                    Play(trees, store, after);
                    AssertTrue(trees, store);
                },
                iter: 50,
                threads: 1
            );

    [Fact]
    public void Slots_that_hold_nothing_are_passed_over()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        Assert.Null(trees.FirstHeld(default, 3));
        foreach (var slot in new ushort[] { 5, 9, 14, 16383 })
        {
            trees.Apply(Write(1, 1) with { Slot = new Slot(slot) });
        }

        Assert.Equal((new Slot(5), new Slot(9)), trees.FirstHeld(default, 3));
        Assert.Equal((new Slot(9), new Slot(9)), trees.FirstHeld(new Slot(6), 3));
        Assert.Equal((new Slot(5), new Slot(14)), trees.FirstHeld(default, 4));
        Assert.Equal((new Slot(16383), new Slot(16383)), trees.FirstHeld(new Slot(15), 4));
        trees.Doubt(new Slot(7000));
        Assert.Equal((new Slot(7000), new Slot(7000)), trees.FirstHeld(new Slot(15), 4));
    }

    // What is in the snapshot, what is written while it is scanned, and what expires.
    [Fact]
    public void Keys_that_show_are_counted_through_a_scan()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        var scan = trees.Begin(Slot);
        scan.Add(Slot, Key(1), Version(1, 1), ShownKeys.Never);
        trees.Apply(Write(1, 2) with { Before = Version(1, 1), Showed = ShownKeys.Never });
        trees.Apply(Write(2, 1) with { Before = Version(2, 2), Showed = new UnixTime(1000), Shows = new UnixTime(2000) });
        scan.Add(Slot, Key(2), Version(2, 2), new UnixTime(1000));
        scan.Add(Slot, Key(3), Version(3, 1), ShownKeys.Never);
        Assert.False(trees.TryCount(Slot, default, out _, out _));
        Assert.True(trees.Finish(scan));
        Assert.Equal((2, 1), (Count(1500), Count(2000)));
        trees.Apply(Write(3, 2) with { Before = Version(3, 1), Showed = ShownKeys.Never });
        Assert.Equal((1, 0), (Count(1500), Count(2000)));
        trees.Clear(Slot);
        Assert.Equal(0, Count(1500));

        int Count(long now) => trees.TryCount(Slot, new UnixTime(now), out var keys, out _) ? keys : -1;
    }

    [Fact]
    public void A_search_for_values_skips_slots_without_any()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        trees.Apply(Write(1, 1) with { Slot = new Slot(5) }); // deleted
        trees.Apply(Write(1, 1) with { Slot = new Slot(50), Shows = new UnixTime(2000) });
        trees.Apply(Write(1, 1) with { Slot = new Slot(500), Unclear = 1 });
        Assert.Equal(new Slot(5), trees.FirstHeld(default, 0)?.First);
        Assert.Equal(new Slot(50), trees.FirstHeld(default, 0, new UnixTime(1900))?.First);
        Assert.Equal(new Slot(500), trees.FirstHeld(default, 0, new UnixTime(2000))?.First);
        trees.Apply(Write(1, 1) with { Slot = new Slot(500), Unclear = -1 });
        Assert.Null(trees.FirstHeld(default, 0, new UnixTime(2000)));
    }

    [Fact]
    public void A_slot_with_only_damaged_or_uninspected_records_does_not_look_empty()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var scan = trees.Begin(new Slot((ushort)slot));
            if (slot == 12)
            {
                scan.AddDamaged(scan.First);
            }
            else if (slot == 13)
            {
                scan.Add(scan.First, Key(1), Version(1, 1)); // of a scanner that does not look
            }

            Assert.True(trees.Finish(scan));
        }

        Assert.Equal((new Slot(12), new Slot(13)), trees.FirstHeld(default, 3));
        Assert.Equal((new Slot(12), new Slot(13)), trees.FirstHeld(default, 3, default(UnixTime)));
    }

    [Fact]
    public void A_slot_that_was_never_scanned_cannot_be_read()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        trees.Apply(Write(1, 1));
        Assert.False(trees.TryReadRoot(Slot, out _));
        Assert.False(trees.TryReadLeaves(Slot, 4, new ulong[16]));
        Assert.False(trees.TryReadRow(Slot.Index / 128, UInt128.MaxValue, out _));
        Assert.True(trees.WantsScan(Slot));
        var scan = trees.Begin(Slot);
        Assert.False(trees.WantsScan(Slot));
        Assert.False(trees.TryReadRoot(Slot, out _));
        Assert.True(trees.Finish(scan));
        Assert.True(trees.TryReadRoot(Slot, out _));
    }

    [Fact]
    public void Doubting_a_slot_hides_its_root_and_invalidates_its_running_scan()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        var scan = trees.Begin(Slot);
        trees.Doubt(Slot);
        Assert.False(trees.TryReadRoot(Slot, out _));
        Assert.True(trees.WantsScan(Slot));
        Assert.False(trees.Finish(scan));
        Assert.False(trees.IsReady(Slot));
        Assert.True(trees.Finish(trees.Begin(Slot)));
        Assert.True(trees.IsReady(Slot));
    }

    [Fact]
    public void A_suspect_slot_is_unreadable_until_a_scan_that_began_later_is_done()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        var before = trees.Begin(Slot);
        trees.Suspect(Slot);
        Assert.False(trees.IsReady(Slot));
        Assert.False(trees.TryReadRoot(Slot, out _));
        Assert.False(trees.Finish(before));
        Assert.True(trees.WantsScan(Slot));
        Assert.False(trees.TryReadRoot(Slot, out _));
        var after = trees.Begin(Slot);
        Assert.True(trees.Finish(after));
        Assert.True(trees.TryReadRoot(Slot, out _));
        trees.Suspect(Slot);
        trees.Clear(Slot);
        Assert.True(trees.IsReady(Slot));
    }

    [Fact]
    public void Dropping_a_slot_empties_its_tree_and_invalidates_its_running_scan()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        trees.Apply(Write(1, 1));
        var scan = trees.Begin(Slot);
        scan.Add(Key(1), Version(1, 1));
        trees.Clear(Slot);
        trees.Apply(Write(2, 1));
        Assert.False(trees.Finish(scan));
        AssertTrue(trees, new() { [Key(2)] = Version(2, 1) });
    }

    [Fact]
    public void A_newer_scan_makes_an_older_one_void()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        var older = trees.Begin(Slot);
        var newer = trees.Begin(Slot);
        Assert.False(trees.Finish(older));
        trees.Abandon(older);
        Assert.True(trees.Finish(newer));
    }

    [Fact]
    public void A_slot_still_needs_a_scan_after_one_is_abandoned()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        trees.Abandon(trees.Begin(Slot));
        Assert.True(trees.WantsScan(Slot));
    }

    [Theory]
    [InlineData(0, 4)]
    [InlineData(192, 4)]
    [InlineData(193, 5)]
    [InlineData(610, 6)]
    [InlineData(3072, 8)]
    [InlineData(10_000, 8)] // the first scan cannot know
    public void A_first_scan_makes_as_many_leaves_as_suit_the_keys(int keys, int depth)
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        var store = Enumerable.Range(0, keys).ToDictionary(Key, key => Version(key, 1));
        Scan(trees, store);
        Assert.Equal(depth, trees.DepthOf(Slot));
        Assert.Equal(keys > 3072, trees.WantsScan(Slot));
        Scan(trees, store);
        Assert.Equal(TreeShape.DepthFor(keys), trees.DepthOf(Slot));
        Assert.False(trees.WantsScan(Slot));
        AssertTrue(trees, store);
    }

    [Fact]
    public void A_slot_that_has_lost_most_of_its_keys_wants_to_shrink()
    {
        var trees = new SlotTrees(isStoreEmpty: false);
        var store = Enumerable.Range(0, 200).ToDictionary(Key, key => Version(key, 1));
        Scan(trees, store);
        Assert.Equal(5, trees.DepthOf(Slot));
        for (var key = 0; key < 152; key++)
        {
            Assert.False(trees.WantsScan(Slot));
            trees.Apply(new TreeChange(Slot, Key(key), Version(key, 1), default));
        }

        trees.Apply(new TreeChange(Slot, Key(152), Version(152, 1), default));
        Assert.True(trees.WantsScan(Slot)); // 47 keys, a quarter of 192
    }

    [Fact]
    public void A_row_is_made_of_the_slots_that_are_asked_for_alone()
    {
        var left = new SlotTrees(true);
        var right = new SlotTrees(true);
        left.Apply(new TreeChange(new Slot(130), Key(1), default, Version(1, 1)));
        right.Apply(new TreeChange(new Slot(131), Key(1), default, Version(1, 1)));
        right.Doubt(new Slot(132));
        Assert.True(
            left.TryReadRow(1, ~UInt128.Zero << 5, out var mine)
                && right.TryReadRow(1, ~UInt128.Zero << 5, out var theirs)
                && mine == theirs
        );
        Assert.True(left.TryReadRow(1, 12, out mine) && right.TryReadRow(1, 12, out theirs) && mine != theirs); // the same root, but another slot's
        Assert.False(right.TryReadRow(1, 16, out _));
    }

    [Fact]
    public void Writing_allocates_nothing_also_while_the_slot_is_scanned()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        var change = Write(1, 1);
        Allocations.None(() => trees.Apply(change));
        trees.Begin(Slot);
        Allocations.None(() => trees.Apply(change));
    }

    [Fact]
    public void Empty_trees_take_less_than_8_MiB_and_those_of_ten_million_keys_less_than_2_bytes_a_key()
    {
        const int perSlot = 610;
        var before = GC.GetAllocatedBytesForCurrentThread();
        var trees = new SlotTrees(isStoreEmpty: false);
        var held = GC.GetAllocatedBytesForCurrentThread() - before;
        Assert.InRange(held, Slot.Count * 16L, 8 << 20);

        // What a scan keeps is what its end allocates; what it replaces is counted still, so this is too much if anything.
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            var scan = trees.Begin(new Slot((ushort)slot));
            for (var key = 0; key < perSlot; key++)
            {
                scan.Add(Key(key), Version(key, 1));
            }

            before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(trees.Finish(scan));
            held += GC.GetAllocatedBytesForCurrentThread() - before;
        }

        Assert.InRange(held / (double)(perSlot * Slot.Count), 0.5, 2);
        Assert.Equal(64, 1 << trees.DepthOf(Slot));
    }

    [Fact]
    public void Concurrent_readers_see_only_states_that_existed()
    {
        var trees = new SlotTrees(isStoreEmpty: true);
        var there = Write(1, 1);
        var gone = new TreeChange(Slot, Key(1), Version(1, 1), default);
        var stop = false;
        var strange = 0;
        var readers = Enumerable
            .Range(0, 2)
            .Select(_ => new Thread(() =>
            {
                while (!Volatile.Read(ref stop))
                {
                    strange += trees.TryReadRoot(Slot, out var root) && root != 0 && root != Version(1, 1).Value ? 1 : 0;
                }
            }))
            .ToList();
        readers.ForEach(reader => reader.Start());
        for (var i = 0; i < 20_000; i++)
        {
            trees.Apply(there);
            if (i % 10 == 0)
            {
                trees.Doubt(Slot);
                trees.Apply(Write(7, 1)); // of which nobody may know, until it is scanned
                var scan = trees.Begin(Slot);
                scan.Add(Key(1), Version(1, 1));
                trees.Finish(scan);
            }

            trees.Apply(gone);
        }

        Volatile.Write(ref stop, true);
        readers.ForEach(reader => reader.Join());
        Assert.Equal(0, strange);
    }

    private static KeyHash Key(int key) => new(SplitMix.Mix((ulong)key + 1));

    private static VersionsHash Version(int key, int version) =>
        new(version == 0 ? 0 : SplitMix.Mix(((ulong)version << 32) + (ulong)key + 1));

    private static TreeChange Write(int key, int version) => new(Slot, Key(key), default, Version(key, version));

    private static void Play(SlotTrees trees, Dictionary<KeyHash, VersionsHash> store, (int Key, int Version)[] writes)
    {
        foreach (var (key, version) in writes)
        {
            trees.Apply(new TreeChange(Slot, Key(key), store.GetValueOrDefault(Key(key)), Version(key, version)));
            store.Remove(Key(key));
            if (version != 0)
            {
                store[Key(key)] = Version(key, version);
            }
        }
    }

    private static void Scan(SlotTrees trees, Dictionary<KeyHash, VersionsHash> store)
    {
        var scan = trees.Begin(Slot);
        foreach (var (key, versions) in store)
        {
            scan.Add(key, versions);
        }

        Assert.True(trees.Finish(scan));
    }

    private static void AssertTrue(SlotTrees trees, Dictionary<KeyHash, VersionsHash> store)
    {
        Assert.True(trees.TryReadRoot(Slot, out var root));
        Assert.Equal(store.Values.Aggregate(0UL, (sum, versions) => sum ^ versions.Value), root);
        Assert.Equal(store.Count, trees.KeysOf(Slot));
        for (var depth = 0; depth <= trees.DepthOf(Slot); depth++)
        {
            var leaves = new ulong[1 << depth];
            Assert.True(trees.TryReadLeaves(Slot, depth, leaves));
            var expected = new ulong[1 << depth];
            foreach (var (key, versions) in store)
            {
                expected[depth == 0 ? 0 : key.Value >> (64 - depth)] ^= versions.Value;
            }

            Assert.Equal(expected, leaves);
        }

        Assert.False(trees.TryReadLeaves(Slot, trees.DepthOf(Slot) + 1, new ulong[1 << 13]));
    }
}
