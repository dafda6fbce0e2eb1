using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Simulation.Scheduling;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Copies;

public sealed class HintStoreTests
{
    private static readonly Key K = "k";
    private static readonly NodeId One = new(1);
    private static readonly NodeId Two = new(2);

    [Fact]
    public void A_key_written_many_times_while_its_owner_is_away_is_one_hint() =>
        Run(async world =>
        {
            world.Store.HoldWrites();
            var container = Container.Empty;
            var keeping = new List<LocalWrite>();
            for (var i = 1; i <= 100_000; i++)
            {
                container = container.Put(Sibling(7, i, "v" + i), container.Context);
                keeping.Add(await world.HintStore.KeepAsync(One, K, container, Durability.Os, counts: false));
            }

            world.Store.ReleaseWrites();
            foreach (var kept in keeping)
            {
                Assert.Equal(StoreWrite.Done, await kept.Stored);
            }

            Assert.Equal(1, world.HintStore.TallyOf(One).Count);
            Assert.Equal(["v100000"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.Equal(world.HintStore.TallyOf(One).Bytes, K.Length + (await world.HintsAsync()).Single().Bytes.Length);
        });

    [Fact]
    public void Hints_of_a_key_are_stored_per_owner_and_merged_when_read() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            await world.KeepAsync(Two, K, "b");
            await world.KeepAsync(One, "other", "c");
            Assert.Equal(["a", "b"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.Equal([(One, 2L), (Two, 1L)], world.HintStore.Tallies().Select(tally => (tally.Target, tally.Count)));
            Assert.True((await world.HintStore.ReadAsync("absent", default)).IsEmpty);
        });

    [Fact]
    public void A_hint_that_has_changed_since_it_was_delivered_is_not_removed() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            var delivered = (await world.HintsAsync()).Single();
            await world.KeepAsync(One, K, "b");
            Assert.False(await world.HintStore.RemoveAsync(delivered));
            Assert.Equal(["a", "b"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.True(await world.HintStore.RemoveAsync((await world.HintsAsync()).Single()));
            Assert.Empty(await world.HintsAsync());
            Assert.Empty(world.HintStore.Tallies());
        });

    [Fact]
    public void A_hint_that_is_being_changed_is_not_removed() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            var delivered = (await world.HintsAsync()).Single();
            world.Store.HoldWrites();
            var keeping = world.KeepAsync(One, K, "b");
            await Pump.SettleAsync();
            Assert.False(await world.HintStore.RemoveAsync(delivered));
            world.Store.ReleaseWrites();
            await keeping;
            Assert.Equal(["a", "b"], Texts(await world.HintStore.ReadAsync(K, default)));
        });

    [Fact]
    public void A_write_that_arrives_while_its_hint_is_being_removed_survives() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            var delivered = (await world.HintsAsync()).Single();
            world.Store.HoldWrites();
            var removing = world.HintStore.RemoveAsync(delivered).AsTask();
            var keeping = world.KeepAsync(One, K, "b");
            await Pump.SettleAsync();
            world.Store.ReleaseWrites();
            Assert.True(await removing);
            await keeping;
            Assert.Equal(["b"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.Equal(1, world.HintStore.TallyOf(One).Count);
        });

    [Fact]
    public void A_slot_is_reported_from_before_its_first_hint_is_written_until_its_last_is_removed() =>
        Run(async world =>
        {
            Assert.False(HasHints(world, K));
            world.Store.HoldWrites();
            var keeping = world.KeepAsync(One, K, "a");
            await Pump.SettleAsync();
            Assert.True(HasHints(world, K), "it may come to the disk at any moment");
            world.Store.ReleaseWrites();
            await keeping;
            var delivered = (await world.HintsAsync()).Single();
            world.Store.HoldWrites();
            var removing = world.HintStore.RemoveAsync(delivered).AsTask();
            await Pump.SettleAsync();
            Assert.True(HasHints(world, K));
            world.Store.ReleaseWrites();
            Assert.True(await removing);
            Assert.False(HasHints(world, K));
        });

    [Fact]
    public void A_failed_write_leaves_the_hint_count_in_doubt_until_a_recount() =>
        Run(async world =>
        {
            world.Store.Rule = static _ => StoreWrite.Failed;
            Assert.Equal(
                StoreWrite.Failed,
                await (await world.HintStore.KeepAsync(One, K, Single("a"), Durability.Fsync, counts: true)).Stored
            );
            Assert.True(HasHints(world, K));
            Assert.Equal([Slot.Of(K)], world.HintStore.Doubted(One));
            world.Store.Rule = static _ => StoreWrite.Done;
            Assert.True(await world.HintStore.RecountAsync(One, Slot.Of(K), default));
            Assert.False(HasHints(world, K));
            Assert.Empty(world.HintStore.Tallies());
        });

    [Fact]
    public void A_recount_is_void_if_something_changed_meanwhile() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            world.Store.HoldReads();
            var counting = world.HintStore.RecountAsync(One, Slot.Of(K), default).AsTask();
            await Pump.SettleAsync();
            var keeping = world.KeepAsync(One, "{k}2", "b");
            await Pump.SettleAsync();
            world.Store.ReleaseReads();
            await keeping;
            Assert.False(await counting);
            Assert.Equal(2, world.HintStore.TallyOf(One).Count);
            Assert.True(await world.HintStore.RecountAsync(One, Slot.Of(K), default));
            Assert.Equal(2, world.HintStore.TallyOf(One).Count);
        });

    [Fact]
    public void After_a_start_hints_are_counted_before_new_ones_are_taken() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            await world.KeepAsync(Two, "other", "b");
            var before = world.HintStore.Tallies();
            var again = world.Create(load: false);
            Assert.Null(again.SlotsWithHints());
            Assert.Equal(StoreWrite.Overloaded, await (await again.KeepAsync(One, K, Single("c"), Durability.Fsync, counts: true)).Stored);
            Assert.True(await again.LoadAsync(default));
            Assert.Equal(before, again.Tallies());
            Assert.Equal(StoreWrite.Done, await (await again.KeepAsync(One, K, Single("c"), Durability.Fsync, counts: true)).Stored);
            Assert.Equal(["a", "c"], Texts(await again.ReadAsync(K, default)));
        });

    [Fact]
    public void The_size_limit_refuses_hints_only_for_the_owner_that_exceeds_it() =>
        Run(
            async world =>
            {
                await world.KeepAsync(One, K, new string('x', 700));
                Assert.Equal(
                    StoreWrite.Full,
                    await (
                        await world.HintStore.KeepAsync(One, "other", Single(new string('y', 400)), Durability.Fsync, counts: true)
                    ).Stored
                );
                Assert.Equal(
                    StoreWrite.Full,
                    await (await world.HintStore.KeepAsync(One, K, Single(new string('y', 400)), Durability.Fsync, counts: true)).Stored
                );
                await world.KeepAsync(Two, "other", new string('y', 400));
                Assert.Equal((1, 1), (world.HintStore.TallyOf(One).Count, world.HintStore.TallyOf(Two).Count));
            },
            HintLimits.Default with
            {
                BytesMax = 1000,
            }
        );

    [Fact]
    public void Past_the_age_limit_only_hints_that_count_towards_W_are_accepted() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a", counts: true);
            await Task.Delay(HintLimits.Default.AgeMax + TimeSpan.FromMinutes(1), world.Time);
            Assert.Equal(
                StoreWrite.Full,
                await (await world.HintStore.KeepAsync(One, "other", Single("b"), Durability.Fsync, counts: false)).Stored
            );
            await world.KeepAsync(One, "other", "b", counts: true);
            await world.KeepAsync(Two, "other", "b");
        });

    [Fact]
    public void A_hint_that_counted_towards_W_still_does_after_a_merge() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a", counts: true);
            await world.KeepAsync(One, K, "b", counts: false);
            Assert.True(HintFormat.Decode(StoreKey.Hint(One, K), (await world.HintsAsync()).Single().Bytes)!.Counts);
            await world.KeepAsync(Two, K, "a", counts: false);
            await world.KeepAsync(Two, K, "a", counts: true);
            Assert.True(HintFormat.Decode(StoreKey.Hint(Two, K), (await world.HintsAsync())[1].Bytes)!.Counts);
        });

    [Fact]
    public void An_unchanged_hint_is_not_written_again() =>
        Run(async world =>
        {
            var container = Single("a");
            await world.HintStore.KeepAsync(One, K, container, Durability.Fsync, counts: true);
            var written = world.Store.Asked.Count;
            Assert.Equal(
                StoreWrite.Done,
                await (await world.HintStore.KeepAsync(One, K, container, Durability.Fsync, counts: false)).Stored
            );
            Assert.Equal(written, world.Store.Asked.Count);
        });

    [Fact]
    public void A_corrupt_hint_is_reported_as_missed_and_replaced() =>
        Run(async world =>
        {
            await world.KeepAsync(One, K, "a");
            var record = (await world.HintsAsync()).Single();
            var bytes = record.Bytes.ToArray();
            bytes[^1] ^= 1;
            await world.Store.Kept.WriteAsync(new StoreBatch().Put(record.Key, bytes), Durability.Fsync, default);
            Assert.True((await world.HintStore.ReadAsync(K, default)).IsEmpty);
            await world.KeepAsync(One, K, "b");
            Assert.Equal(["b"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.Equal([(One, Slot.Of(K))], world.Missed);
            Assert.Equal(1, world.HintStore.TallyOf(One).Count);
        });

    [Fact]
    public void Writes_coordinated_by_a_stand_in_build_on_each_other() =>
        Run(async world =>
        {
            var first = await world.WriteAsync("a");
            await world.WriteAsync("b");
            Assert.Equal(["a", "b"], Texts(await world.HintStore.ReadAsync(K, default)));
            await world.WriteAsync("c", first.Result.Context);
            Assert.Equal(["b", "c"], Texts(await world.HintStore.ReadAsync(K, default)));
            Assert.True(HintFormat.Decode(StoreKey.Hint(One, K), (await world.HintsAsync()).Single().Bytes)!.Counts);
        });

    // Otherwise the actor's next dot would cover the one in the other owner's hint (docs/protocols/moves.md, rule 22).
    [Fact]
    public void A_stand_in_write_builds_on_the_hints_for_other_owners() =>
        Run(async world =>
        {
            await world.WriteAsync("a");
            var second = await world.HintStore.ApplyWriteAsync(Two, K, Put("b"), Durability.Fsync, new WritePermit());
            Assert.Equal(StoreWrite.Done, await second.Stored);
            Assert.Equal(["a", "b"], Texts(second.Result));
        });

    // The member has reported that it holds no hints, and may be removed at any moment.
    [Fact]
    public void A_leaving_member_without_slots_refuses_hints() =>
        Run(async world =>
        {
            var self = new NodeId(4);
            var topology = Topology
                .Found(new ClusterId(Guid.Parse("8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01")), Clusters.Of(4), new Quorums(3, 2, 2), [])
                .After(new TopologyChange.Leave(new NodeId(4)));
            var outcomes = new List<(StoreWrite Kept, CopyRefusal Written)>();
            for (var isLast = false; !isLast; )
            {
                var ring = new Ring(topology);
                isLast = ring.SlotsOf(self).IsEmpty;
                var hintStore = world.Create(load: false, new CurrentCluster(new ClusterSnapshot(self, topology, ring)));
                Assert.True(await hintStore.LoadAsync(default));
                outcomes.Add(
                    (
                        await (await hintStore.KeepAsync(One, K, Single("a"), Durability.Fsync, counts: true)).Stored,
                        (await hintStore.ApplyWriteAsync(One, K, Put("b"), Durability.Fsync, new WritePermit())).Refusal
                    )
                );
                if (!isLast)
                {
                    topology = topology.Step(topology.AllDone() with { Emptied = new HashSet<NodeId>() })!;
                }
            }

            Assert.All(outcomes.SkipLast(1), outcome => Assert.Equal((StoreWrite.Done, CopyRefusal.None), outcome));
            Assert.Equal((StoreWrite.Overloaded, CopyRefusal.Leaving), outcomes[^1]);
        });

    [Fact]
    public void A_stand_in_write_does_not_erase_a_hint_that_was_already_delivered() =>
        Run(async world =>
        {
            await world.WriteAsync("a");
            var delivered = (await world.HintsAsync()).Single();
            Assert.True(await world.HintStore.RemoveAsync(delivered));
            var second = await world.WriteAsync("b");
            var owner = HintFormat.Decode(delivered.Key, delivered.Bytes)!.Container;
            Assert.Equal(["a", "b"], Texts(owner.Merge(second.Result)));
        });

    // Otherwise the node would forget which actor it stood in with, and reuse it after delivering its dots.
    [Fact]
    public void Delivering_hints_switches_actors_even_after_a_retry_of_another_nodes_write() =>
        Run(async world =>
        {
            await world.WriteAsync("a");
            var request = new Guid(1, 1, 1, new byte[8]);
            var other = new Sibling(
                new Dot(new ActorId(new NodeId(7), 1), new HybridTime(5)),
                Encoding.UTF8.GetBytes("b"),
                requestId: request
            );
            await (await world.HintStore.KeepAsync(Two, K, Container.Empty.Put(other, default), Durability.Fsync, counts: true)).Stored;
            var again = await world.HintStore.ApplyWriteAsync(
                Two,
                K,
                Put("b") with
                {
                    RequestId = request,
                },
                Durability.Fsync,
                new WritePermit()
            );
            Assert.Equal(other.Dot, again.Newest);
            await again.Stored;
            var actor = world.Mint.Actor;
            foreach (var hint in await world.HintsAsync())
            {
                Assert.True(await world.HintStore.RemoveAsync(hint));
            }

            Assert.NotEqual(actor, world.Mint.Actor);
        });

    [Fact]
    public void A_write_that_was_sent_but_not_stored_forces_a_new_actor() =>
        Run(async world =>
        {
            world.Store.HoldWrites();
            var first = await world.HintStore.ApplyWriteAsync(One, K, Put("a"), Durability.Fsync, new WritePermit());
            world.Store.Rule = static _ => StoreWrite.Failed;
            world.Store.ReleaseWrites();
            Assert.Equal(StoreWrite.Failed, await first.Stored);
            world.Store.Rule = static _ => StoreWrite.Done;
            Assert.NotEqual(first.Newest.Actor, world.Mint.Actor);
        });

    private static bool HasHints(World world, Key key) =>
        (world.HintStore.SlotsWithHints()![Slot.Of(key).Index / 64] & (1UL << (Slot.Of(key).Index % 64))) != 0;

    private static int _next = 100;

    private static Sibling Sibling(ulong node, int reading, string text) =>
        new(new Dot(new ActorId(new NodeId(node), 1), new HybridTime((ulong)reading)), Encoding.UTF8.GetBytes(text));

    // Each container gets its own actor.
    private static Container Single(string text) => Container.Empty.Put(Sibling((ulong)Interlocked.Increment(ref _next), 5, text), default);

    private static ClientWrite Put(string text, VersionVector seen = default) =>
        new(TestCluster.Value(text), seen, Coverage.Seen, null, default);

    private static IEnumerable<string> Texts(Container container) =>
        container.Siblings.ToArray().Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span)).Order(StringComparer.Ordinal);

    private static void Run(Func<World, Task> scenario, HintLimits? limits = null) =>
        Pump.Run(async loop =>
        {
            var world = new World(loop, limits ?? HintLimits.Default);
            Assert.True(await world.HintStore.LoadAsync(default));
            await scenario(world);
        });

    private sealed class World
    {
        private readonly HintLimits _limits;

        public World(EventLoop loop, HintLimits limits)
        {
            _limits = limits;
            Time = new NodeClock(loop);
            Mint = new DotMint(new NodeId(9), Time, new NodeRandom(new Random(1)), TimeSpan.FromSeconds(10), new FakeLogger());
            HintStore = Create(load: true);
        }

        public NodeClock Time { get; }

        public FaultyStore Store { get; } = new(new MemoryStore());

        public DotMint Mint { get; }

        public HintStore HintStore { get; }

        public List<(NodeId Target, Slot Slot)> Missed { get; } = [];

        public HintStore Create(bool load, CurrentCluster? cluster = null)
        {
            var hintStore = new HintStore(
                Store,
                Mint,
                new CopyRules(Mint, new SiblingLimits(25, 100, 1 << 20), new FakeLogger()) { Cluster = cluster },
                _limits,
                new NodeCounters(),
                Time,
                new FakeLogger()
            );
            if (load)
            {
                hintStore.Missed += (target, slot) => Missed.Add((target, slot));
            }

            return hintStore;
        }

        public async Task KeepAsync(NodeId target, Key key, string text, bool counts = false) =>
            Assert.Equal(StoreWrite.Done, await (await HintStore.KeepAsync(target, key, Single(text), Durability.Fsync, counts)).Stored);

        public async Task<LocalWrite> WriteAsync(string text, VersionVector seen = default)
        {
            var write = await HintStore.ApplyWriteAsync(One, K, Put(text, seen), Durability.Fsync, new WritePermit());
            Assert.Equal(StoreWrite.Done, await write.Stored);
            return write;
        }

        public async Task<IReadOnlyList<StoreRecord>> HintsAsync() =>
            (
                await Store.Kept.ScanAsync(
                    new StorePlace(StoreArea.Hints, default),
                    null,
                    StorePlace.Hints(new NodeId(ulong.MaxValue), new Slot(Slot.Count - 1)),
                    100,
                    int.MaxValue,
                    default
                )
            ).Records;
    }
}
