using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Eviction;
using Toystore.Node.Healing;
using Toystore.Node.Runtime;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Node.Copies;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

public sealed class SweeperTests
{
    private static readonly Key K = "k";
    private static readonly ActorId A = new(new NodeId(7), 1);
    private static readonly ActorId B = new(new NodeId(8), 1);

    [Fact]
    public void When_the_floor_has_passed_them_tombstones_go_and_values_stay() =>
        Run(async world =>
        {
            for (var i = 0; i < 200; i++)
            {
                await world.MergeAsync($"{{t}}{i}", i % 4 == 0 ? Deleted(A, i + 1) : Written(A, i + 1));
            }

            await world.RaiseAsync("{t}", 100);
            Assert.Equal(200 - 25, await world.CountAsync());
            await world.RaiseAsync("{t}", 200);
            Assert.Equal(150, await world.CountAsync());
            Assert.Equal(50, world.Counters.Swept);
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_late_sweep_slows_down_writers_only_if_they_make_garbage_as_fast(bool deletes) =>
        Run(async world =>
        {
            var time = new NodeClock(world.Loop);
            var gate = new PurgeGate(world.Store.Trees, time);
            world.Sweeper.Gate = gate;
            for (var i = 0; i < 6000; i++)
            {
                await world.MergeAsync($"{{t}}{i}", Deleted(A, 1));
            }

            // The sweep purges at most 256 records in 800 ms, and the writer would write 400.
            world.Store.Paging = () => Task.Delay(TimeSpan.FromMilliseconds(400), time);
            await world.RaiseAsync("{t}", 1);
            for (var i = 0; world.Sweeper.IsPurging; i++)
            {
                using var ticket = gate.Enter(records: 1);
                await (ticket?.WaitAsync() ?? Task.CompletedTask);
                await world.MergeAsync($"new{i}", deletes ? Deleted(A, 2) : Written(A, 2));
                await Task.Delay(TimeSpan.FromMilliseconds(2), time);
            }

            Assert.Equal(6000, world.Counters.Swept);
            Assert.Equal(deletes, gate.Waits > 0);
            Assert.InRange(gate.Backlog, 0, 6000);
            Assert.False(gate.IsEngaged);
        });

    [Fact]
    public void A_late_sweep_that_mostly_tidies_live_records_slows_down_nobody() =>
        Run(async world =>
        {
            for (var i = 0; i < 6000; i++)
            {
                var overwritten = Written(A, 1).Put(new Sibling(new Dot(B, new HybridTime(2)), new byte[1]), Written(A, 1).Context);
                await world.MergeAsync($"{{t}}{i}", i % 5 < 2 ? Deleted(A, 1) : overwritten);
            }

            for (var i = 0; i < 2000; i++)
            {
                await world.MergeAsync($"later{i}", Deleted(A, 3));
            }

            Assert.False(await EngagesGateAsync(world));
            Assert.Equal(6000, world.Counters.Swept);
        });

    [Fact]
    public void Old_keys_that_expire_during_a_late_sweep_slow_down_nobody() =>
        Run(async world =>
        {
            var now = UnixTime.From(new NodeClock(world.Loop).GetUtcNow()).Milliseconds;
            for (var i = 0; i < 6000; i++)
            {
                var value = new Sibling(new Dot(A, new HybridTime(3)), new byte[1], expiresAt: new UnixTime(now + 5000 + (2 * i)));
                await world.MergeAsync($"{{t}}{i}", Deleted(A, 1));
                await world.MergeAsync($"old{i}", Container.Empty.Put(value, default));
            }

            Assert.False(await EngagesGateAsync(world));
            Assert.Equal(6000, world.Counters.Swept);
        });

    [Fact]
    public void A_step_that_purges_nothing_still_admits_a_light_load() =>
        Run(async world =>
        {
            var time = new NodeClock(world.Loop);
            var gate = new PurgeGate(world.Store.Trees, time);
            gate.NoteLateStep(purged: 0);
            await world.MergeAsync(K, Deleted(A, 1));
            await Task.Delay(TimeSpan.FromMilliseconds(300), time);
            gate.NoteLateStep(purged: 0);
            Assert.All(Enumerable.Range(0, 20), _ => Assert.False(gate.Enter(records: 1)!.MustWait));
        });

    [Fact]
    public void All_parts_of_a_slot_are_swept_in_one_pass() =>
        Run(async world =>
        {
            for (var i = 0; i < 200; i++)
            {
                await world.MergeAsync($"{{t}}{i}", Deleted(A, i + 1));
            }

            var before = world.Store.Pages;
            await world.RaiseAsync("{t}", 200);
            Assert.Equal(0, await world.CountAsync());
            Assert.Equal(1, world.Store.Pages - before);
        });

    [Fact]
    public void Keys_of_many_slots_share_their_scans_and_their_writes() =>
        Run(async world =>
        {
            var keys = Enumerable.Range(0, 1000).Select(static number => (Key)$"k{number}").ToList();
            foreach (var key in keys)
            {
                await world.MergeAsync(key, Deleted(A, 1));
            }

            var pages = world.Store.Pages;
            var writes = world.Store.Asked.Count;
            await world.RaiseAllAsync(keys, 1);
            Assert.Equal(0, await world.CountAsync());
            Assert.InRange(world.Store.Pages - pages, 1, 10);
            Assert.InRange(world.Store.Asked.Count - writes, 1, 20);
        });

    [Fact]
    public void Values_that_expire_later_are_not_read_for_one_in_their_slot_that_has_expired() =>
        Run(async world =>
        {
            for (var i = 0; i < 2000; i++)
            {
                var value = new Sibling(new Dot(A, new HybridTime(1)), new byte[1], expiresAt: new UnixTime(i == 0 ? 5000 : 9000));
                await world.MergeAsync($"{{t}}{i}", Container.Empty.Put(value, default));
            }

            var before = world.Store.Pages;
            await world.RaiseAsync("{t}", HybridTime.At(new UnixTime(5000)).Value);
            Assert.Equal((1, 1), (world.Counters.Swept, world.Store.Pages - before));
            await world.RaiseAsync("{t}", HybridTime.At(new UnixTime(9000)).Value);
            Assert.Equal(0, await world.CountAsync());
        });

    [Fact]
    public void A_slot_that_cannot_be_read_does_not_hold_up_the_others_of_its_scan() =>
        Run(async world =>
        {
            List<Key> keys = ["a", "b", "c"];
            foreach (var key in keys)
            {
                await world.MergeAsync(key, Deleted(A, 1));
            }

            world.Store.SpoilBlockOf("b");
            await world.RaiseAllAsync(keys, 1);
            Assert.Equal(1, await world.CountAsync());
            Assert.True(world.Untidy.Has(Slot.Of("b"), new HybridTime(1)));
        });

    [Fact]
    public void A_full_disk_takes_the_removals_of_a_sweep_although_it_refuses_the_other_changes() =>
        Run(async world =>
        {
            await world.MergeAsync("{t}deleted", Deleted(A, 1));
            var first = Written(A, 1);
            await world.MergeAsync("{t}stale", first.Put(new Sibling(new Dot(B, new HybridTime(2)), new byte[1]), first.Context));
            world.Store.Rule = static batch =>
                batch.MakesRoom || batch.Changes[0].Key.Area != StoreArea.Data ? StoreWrite.Done : StoreWrite.Full;
            await world.RaiseAsync("{t}", 2);
            Assert.Equal((1, 1), (await world.CountAsync(), world.Counters.Swept));
            Assert.True(world.Untidy.Has(Slot.Of("{t}"), new HybridTime(2)));
        });

    [Theory]
    [InlineData("a", true)]
    [InlineData("a", false)]
    [InlineData("b", true)]
    [InlineData("b", false)]
    public void A_write_after_the_scan_is_not_swept_with_the_tombstone_that_it_replaces(string written, bool hasEnded) =>
        Run(
            async world =>
            {
                List<Key> keys = ["a", "b", "c"];
                foreach (var key in keys)
                {
                    await world.MergeAsync(key, Deleted(A, 1));
                }

                await world.RaiseAllAsync(keys, 1);
                using var watch = world.Replica.WatchWrites();
                var scanned = keys.ConvertAll(static key => new KeySweep(key, Deleted(A, 1), LastWriteWins: false));
                if (!hasEnded)
                {
                    world.Store.HoldWrites();
                }

                var write = await world.Replica.MergeAsync(written, Written(A, 2), Durability.Fsync, completes: false);
                var sweep = world.Replica.SweepAsync(scanned, watch);
                world.Store.ReleaseWrites();
                _ = (await write.Stored, await sweep);
                Assert.Equal(1, await world.CountAsync());
                Assert.Equal(Written(A, 2).Digest, (await world.Replica.ReadAsync(written, default)).Container.Digest);
            },
            timeout: TimeSpan.FromSeconds(60)
        );

    [Fact]
    public void The_sweeper_pauses_for_as_long_as_it_works() =>
        Run(async world =>
        {
            for (var i = 0; i < 1000; i++)
            {
                await world.MergeAsync($"{{t}}{i}", Deleted(A, i + 1));
            }

            var page = TimeSpan.FromMilliseconds(20);
            world.Store.Paging = () => world.Loop.PassAsync(page);
            var began = world.Loop.Now;
            var before = world.Store.Pages;
            await world.RaiseAsync("{t}", 1000);
            while (world.Sweeper.IsPurging)
            {
                await world.Loop.PassAsync(TimeSpan.FromMilliseconds(1));
            }

            var worked = (world.Store.Pages - before) * page;
            Assert.Equal(0, await world.CountAsync());
            Assert.InRange(TimeSpan.FromTicks(world.Loop.Now - began), 2 * worked, 2.1 * worked);
        });

    [Fact]
    public void A_slot_is_swept_when_its_other_owners_have_had_time_to_learn_of_the_floor() =>
        Run(
            async world =>
            {
                await world.MergeAsync(K, Deleted(A, 1));
                await world.RaiseAsync(K, 2);
                await world.Loop.PassAsync(TimeSpan.FromSeconds(59));
                Assert.Equal(1, await world.CountAsync());
                await world.Loop.PassAsync(TimeSpan.FromSeconds(2));
                Assert.Equal(0, await world.CountAsync());
            },
            timeout: TimeSpan.FromSeconds(60)
        );

    [Fact]
    public void A_part_without_anything_untidy_is_not_read() =>
        Run(async world =>
        {
            await world.MergeAsync(K, Written(A, 1));
            world.Store.HoldReads();
            await world.RaiseAsync(K, 10);
            Assert.False(world.Untidy.Has(Slot.Of(K), new HybridTime(ulong.MaxValue)));
            world.Store.ReleaseReads();
        });

    [Fact]
    public void A_value_whose_time_is_over_goes_when_the_floor_has_passed_that() =>
        Run(async world =>
        {
            var over = new UnixTime(5000);
            await world.MergeAsync(
                K,
                Container.Empty.Put(new Sibling(new Dot(A, new HybridTime(1)), new byte[1], expiresAt: over), default)
            );
            await world.RaiseAsync(K, HybridTime.At(over).Value - 1);
            Assert.Equal(1, await world.CountAsync());
            await world.RaiseAsync(K, HybridTime.At(over).Value);
            Assert.Equal(0, await world.CountAsync());
        });

    [Fact]
    public void Losing_values_are_swept_under_last_write_wins() =>
        Run(async world =>
        {
            await world.MergeAsync("last", Written(A, 1).Merge(Written(B, 2)));
            await world.MergeAsync(K, Written(A, 1).Merge(Written(B, 2)));
            await world.RaiseAsync("last", 2);
            await world.RaiseAsync(K, 2);
            Assert.Equal(
                [new Dot(B, new HybridTime(2))],
                (await world.Replica.ReadAsync("last", default)).Container.Siblings.ToArray().Select(sibling => sibling.Dot)
            );
            Assert.Equal(2, (await world.Replica.ReadAsync(K, default)).Container.Siblings.Length);
            Assert.Equal(1, world.Counters.Swept);
        });

    [Fact]
    public void Stale_entries_go_and_then_the_record_is_left_alone() =>
        Run(async world =>
        {
            var first = Written(A, 1);
            await world.MergeAsync(K, first.Put(new Sibling(new Dot(B, new HybridTime(2)), new byte[1]), first.Context));
            await world.RaiseAsync(K, 2);
            Assert.Equal(1, world.Counters.Swept);
            await world.RaiseAsync(K, 3);
            Assert.Equal(1, world.Counters.Swept);
            Assert.False(world.Untidy.Has(Slot.Of(K), new HybridTime(ulong.MaxValue)));
        });

    [Fact]
    public void A_sweep_that_the_disk_refuses_is_retried_at_the_next_rise() =>
        Run(async world =>
        {
            await world.MergeAsync(K, Deleted(A, 1));
            world.Store.Rule = static batch => batch.Changes[0].Key.Area == StoreArea.Data ? StoreWrite.ReadOnly : StoreWrite.Done;
            await world.RaiseAsync(K, 2);
            Assert.Equal(1, await world.CountAsync());
            world.Store.Rule = static _ => StoreWrite.Done;
            await world.RaiseAsync(K, 3);
            Assert.Equal(0, await world.CountAsync());
        });

    [Fact]
    public void A_record_that_cannot_be_read_at_its_sweep_is_swept_later() =>
        Run(async world =>
        {
            await world.MergeAsync(K, Deleted(A, 1));
            world.Store.MakeUnreadable(K);
            await world.RaiseAsync(K, 2);
            world.Store.MakeReadable(K);
            await world.RaiseAsync(K, 3);
            Assert.Equal(0, await world.CountAsync());
        });

    [Fact]
    public void A_record_that_is_not_whole_is_not_swept() =>
        Run(async world =>
        {
            await world.MergeAsync(K, Written(A, 1));
            await world.Store.CorruptAsync(K);
            await world.MergeAsync(K, Deleted(A, 2));
            await world.RaiseAsync(K, 3);
            Assert.Equal(1, await world.CountAsync());
            await (await world.Replica.MergeAsync(K, Deleted(A, 2), Durability.Fsync, completes: true)).Stored;
            await world.RaiseAsync(K, 4);
            Assert.Equal(0, await world.CountAsync());
        });

    [Theory]
    [InlineData(1 << 20, false)]
    [InlineData(1 << 10, true)]
    public void Recent_tombstones_are_purged_at_their_floor_and_need_a_scan_only_if_memory_runs_out(int keyBytesMax, bool scans) =>
        Run(
            async world =>
            {
                for (var i = 0; i < 2000; i++)
                {
                    await world.MergeAsync($"{{t}}{i}", i % 4 == 0 ? Written(A, i + 1) : Deleted(A, i + 1));
                }

                var before = world.Store.Pages;
                await world.RaiseAsync("{t}", 1600);
                Assert.Equal(1200, world.Counters.Swept);
                await world.RaiseAsync("{t}", 2000);
                Assert.Equal(500, await world.CountAsync());
                Assert.Equal(scans, world.Store.Pages > before);
                Assert.False(world.Untidy.AnyAt(new HybridTime(ulong.MaxValue)));
            },
            keyBytesMax: keyBytesMax
        );

    [Fact]
    public void A_lock_that_is_released_or_expires_is_purged_without_a_scan() =>
        Run(
            async world =>
            {
                var end = new UnixTime(30_000);
                var held = Container.Empty.Put(new Sibling(new Dot(A, new HybridTime(1)), new byte[1], expiresAt: end), default);
                await world.MergeAsync("{t}released", held);
                await world.MergeAsync("{t}released", Deleted(A, 2));
                await world.MergeAsync("{t}expired", held);
                var before = world.Store.Pages;
                await world.RaiseAsync("{t}", 2);
                Assert.Equal(1, await world.CountAsync());
                await world.RaiseAsync("{t}", HybridTime.At(end).Value);
                Assert.Equal(0, await world.CountAsync());
                Assert.Equal(before, world.Store.Pages);
            },
            keyBytesMax: 1 << 20
        );

    [Fact]
    public void A_remembered_key_that_was_written_again_keeps_its_value_or_waits_for_its_new_floor() =>
        Run(
            async world =>
            {
                await world.MergeAsync("{t}back", Deleted(A, 1));
                await world.MergeAsync("{t}back", Written(A, 2));
                await world.MergeAsync("{t}again", Deleted(A, 1));
                await world.MergeAsync("{t}again", Written(A, 2));
                await world.MergeAsync("{t}again", Deleted(A, 5));
                await world.RaiseAsync("{t}", 4);
                Assert.Equal(2, await world.CountAsync());
                await world.RaiseAsync("{t}", 5);
                Assert.Equal(1, await world.CountAsync());
                Assert.Equal(Written(A, 2).Digest, (await world.Replica.ReadAsync("{t}back", default)).Container.Digest);
            },
            keyBytesMax: 1 << 20
        );

    [Fact]
    public void A_slot_that_had_to_be_scanned_goes_back_to_its_keys() =>
        Run(
            async world =>
            {
                for (var i = 0; i < 200; i++)
                {
                    await world.MergeAsync($"{{t}}{i}", Deleted(A, i + 1));
                }

                world.Untidy.Note(Slot.Of("{t}"), parts: ulong.MaxValue, new HybridTime(1)); // as after a restart
                await world.RaiseAsync("{t}", 100);
                var before = world.Store.Pages;
                await world.RaiseAsync("{t}", 200);
                Assert.Equal(0, await world.CountAsync());
                Assert.Equal(before, world.Store.Pages);
            },
            keyBytesMax: 1 << 20
        );

    [Fact]
    public void Remembered_keys_that_cannot_be_read_are_swept_later() =>
        Run(
            async world =>
            {
                await world.MergeAsync(K, Deleted(A, 1));
                await world.MergeAsync("{k}other", Deleted(A, 1));
                world.Store.MakeUnreadable(K);
                await world.RaiseAsync(K, 2);
                world.Store.MakeReadable(K);
                await world.RaiseAsync(K, 3);
                Assert.Equal(0, await world.CountAsync());
            },
            keyBytesMax: 1 << 20
        );

    private static Container Written(ActorId actor, int reading) =>
        Container.Empty.Put(new Sibling(new Dot(actor, new HybridTime((ulong)reading)), Encoding.UTF8.GetBytes($"{reading}")), default);

    private static Container Deleted(ActorId actor, int reading) =>
        Container.Empty.Put(new Sibling(new Dot(actor, new HybridTime((ulong)reading)), default, kind: ValueKind.Tombstone), default);

    // Sweeps the slot of {t} up to the floor 2, so slowly that the sweep is late.
    private static async Task<bool> EngagesGateAsync(World world)
    {
        var time = new NodeClock(world.Loop);
        var gate = new PurgeGate(world.Store.Trees, time);
        world.Sweeper.Gate = gate;
        world.Store.Paging = () => Task.Delay(TimeSpan.FromMilliseconds(400), time);
        await world.RaiseAsync("{t}", 2);
        while (world.Sweeper.IsPurging && !gate.IsEngaged)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), time);
        }

        return gate.IsEngaged;
    }

    private static void Run(Func<World, Task> scenario, TimeSpan timeout = default, long keyBytesMax = 0) =>
        Pump.Run(async loop =>
        {
            var store = new FaultyStore(new MemoryStore());
            var log = new FakeLogger();
            var time = new NodeClock(loop);
            var counters = new NodeCounters();
            var mint = new DotMint(new NodeId(1), time, new NodeRandom(new Random(1)), TimeSpan.FromSeconds(10), log);
            var floors = new SlotFloors(store, mint, time, log);
            await floors.LoadAsync(default);
            var untidy = new UntidySlots(IsLast, keyBytesMax);
            var replica = new Replica(
                store,
                mint,
                new CopyRules(mint, new SiblingLimits(25, 100, 1 << 20), log),
                floors,
                untidy,
                counters,
                log
            );
            await using var sweeper = new Sweeper(store, replica, floors, untidy, IsLast, counters, time, log)
            {
                WaitTimeout = _ => timeout,
            };
            sweeper.Start();
            await scenario(new World(loop, store, floors, untidy, replica, counters, sweeper));

            static bool IsLast(Key key) => key == "last";
        });

    private sealed record World(
        EventLoop Loop,
        FaultyStore Store,
        SlotFloors Floors,
        UntidySlots Untidy,
        Replica Replica,
        NodeCounters Counters,
        Sweeper Sweeper
    )
    {
        public async Task MergeAsync(Key key, Container container) =>
            Assert.Equal(StoreWrite.Done, await (await Replica.MergeAsync(key, container, Durability.Fsync, completes: false)).Stored);

        public Task RaiseAsync(Key key, ulong floor) => RaiseAllAsync([key], floor);

        public async Task RaiseAllAsync(List<Key> keys, ulong floor)
        {
            Assert.True(await Floors.RaiseAsync([.. keys.Select(key => (Slot.Of(key), new HybridTime(floor)))]));
            await Pump.SettleAsync();
        }

        public async Task<int> CountAsync() =>
            (await Store.Kept.ScanAsync(StoreArea.Data, default, default, new Slot(Slot.Count - 1), 1000, int.MaxValue, default))
                .Records
                .Count;
    }
}
