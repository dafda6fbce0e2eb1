using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Healing;

/// <summary>
/// A disk that loses writes unnoticed (docs/protocols/restarts.md). One owner is damaged, one has missed the writes, and the third has them
/// but answers last.
/// </summary>
public sealed class DiskCheckTests
{
    private const int Damaged = 0;
    private const int Intact = 1;
    private const int Behind = 2;

    [Theory]
    [InlineData(Damaged, Damaged)]
    [InlineData(Damaged, Behind)]
    [InlineData(Intact, Behind)]
    [InlineData(Behind, Damaged)]
    [InlineData(Behind, Behind)]
    public void No_number_is_given_twice_after_a_short_rollback(int leader, int asked) =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(owners => owners[0] == leader);
            Assert.Equal("1", await cluster.AskAsync(Intact, $"incr {key}"));
            await LoseAsync(cluster, async () => Assert.Equal("2", await cluster.AskAsync(Intact, $"incr {key}")));
            Assert.Equal("3", await cluster.AskAsync(asked, $"incr {key}"));
        });

    [Theory]
    [InlineData(Damaged)]
    [InlineData(Behind)]
    public void Reads_and_listings_show_the_lost_writes(int asked) =>
        TestCluster.Run(async cluster =>
        {
            await cluster.AskAsync(Intact, "set deleted v");
            await cluster.PassAsync(100);
            await LoseAsync(cluster, async () =>
            {
                await cluster.PutAsync(Intact, "plain", "v");
                await cluster.AskAsync(Intact, "set string v");
                await cluster.AskAsync(Intact, "sadd set a b");
                await cluster.AskAsync(Intact, "del deleted");
            });
            Assert.Equal("v", await cluster.ReadAsync(asked, "plain"));
            Assert.Equal("v", await cluster.AskAsync(asked, "get string"));
            Assert.Equal("2", await cluster.AskAsync(asked, "scard set"));
            var listed = Assert.IsType<ListOutcome.Page>(
                await cluster[asked].ListAsync(new ListOptions { Prefix = "deleted"u8.ToArray() })
            );
            Assert.Empty(listed.Keys);
        });

    [Theory]
    [InlineData(Damaged)]
    [InlineData(Behind)]
    public void A_write_replaces_the_lost_one(int asked) =>
        TestCluster.Run(async cluster =>
        {
            await LoseAsync(cluster, () => cluster.PutAsync(Intact, "new:key", "lost"));
            await cluster.PutAsync(asked, "new:key", "later");
            Assert.Equal("later", await cluster.ReadAsync(Intact, "new:key", r: 3));
        });

    // The damaged disk keeps one of the two records, and loses the entry. The intact owner has only the entry.
    [Fact]
    public void A_transaction_is_completed_from_the_only_log_that_is_left() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.ExecAsync(Damaged, "incr a", "incr b");
            await cluster.PassAsync(500);
            cluster.Crash(Behind);
            var older = await cluster.Nodes[Damaged].Store.CopyAsync();
            cluster.Link(Damaged, Intact).Rule = static request => request is PeerRequest.ToOwner ? Passage.LoseRequest : Passage.Deliver;
            await cluster.ExecAsync(Damaged, "incr a", "incr b");
            await cluster.PassAsync(1200);
            cluster.Crash(Damaged);
            var kept = await cluster.Nodes[Damaged].Store.Kept.GetAsync(StoreKey.Data("a"), CancellationToken.None);
            await older.WriteAsync(new StoreBatch().Put(StoreKey.Data("a"), kept.Bytes), Durability.Fsync, CancellationToken.None);
            cluster.Heal();
            await StartBothAsync(cluster, older);
            Assert.Equal("[3 3]", await cluster.ExecAsync(Behind, "incr a", "incr b"));
        });

    [Fact]
    public void A_verified_owner_has_the_lost_writes_and_needs_no_third_answer() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners[0] == Intact);
            await LoseAsync(cluster, () => cluster.AskAsync(Intact, $"incr {key}"));
            Assert.True(cluster.Nodes[Damaged].Engine.IsUnverified);
            await cluster.PassAsync(8000);
            Assert.DoesNotContain(cluster.Nodes, static node => node.Engine.IsUnverified);

            cluster.Heal();
            cluster.Fabric.Sent.Clear();
            await cluster.ReadAsync(Damaged, "other");
            Assert.Single(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.ReadDigest or PeerRequest.ReadContainer);
            cluster.Crash(Intact);
            Assert.Equal("2", await cluster.AskAsync(Behind, $"incr {key}"));
        });

    [Fact]
    public void An_owner_that_returns_later_is_waited_for_again() =>
        TestCluster.Run(async cluster =>
        {
            await LoseAsync(cluster, async () =>
            {
                await cluster.PutAsync(Intact, "key", "v");
                cluster.Crash(Intact);
            });
            await cluster.PassAsync(20_000);
            Assert.False(cluster.Nodes[Damaged].Engine.IsUnverified);
            await cluster.StartAsync(Intact);
            Assert.Equal("v", await cluster.ReadAsync(Behind, "key"));
        });

    [Theory]
    [InlineData("incr", "1")]
    [InlineData("strlen", "0")]
    [InlineData("exists", "0")]
    public void A_hung_owner_holds_up_only_the_first_command_and_for_less_than_two_seconds(string command, string reply) =>
        TestCluster.Run(async cluster =>
        {
            await LoseAsync(cluster, static () => Task.CompletedTask);
            cluster.Isolate(Intact, Passage.LoseRequest);
            foreach (var (prefix, limit) in new[] { ("first", 2000), ("second", 100) })
            {
                var key = cluster.KeyWhere(static owners => owners[0] == Damaged, prefix);
                var began = cluster.Time.GetTimestamp();
                Assert.Equal(reply, await cluster.AskAsync(Damaged, $"{command} {key}"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, limit);
            }
        });

    [Fact]
    public void A_move_copies_nothing_from_an_owner_that_has_yet_to_get_its_lost_writes_back() =>
        TestCluster.Run(new ClusterShape(Members: 4), async cluster =>
        {
            const int Gaining = 3;
            var key = cluster.KeyWhere(static owners => !owners.Contains(Gaining));
            await LoseAsync(cluster, () => cluster.PutAsync(Intact, key, "v"));
            cluster.Cut(Intact, Gaining);
            var moving = cluster.Leaving(Intact);
            cluster.Nodes.ForEach(node => node.Engine.Follow(moving));
            var gaining = cluster.Nodes[Gaining];
            for (var looks = 0; !gaining.Engine.Known.Knows(Slot.Of(key)); looks++)
            {
                Assert.InRange(looks, 0, 1000);
                await cluster.PassAsync(20);
            }

            Assert.Equal(StoreReadStatus.Found, (await gaining.Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None)).Status);
        });

    [Fact]
    public void A_move_waits_for_the_lost_writes_however_long_their_owner_refuses_to_compare() =>
        TestCluster.Run(new ClusterShape(Members: 4), async cluster =>
        {
            const int Gaining = 3;
            var key = cluster.KeyWhere(static owners => !owners.Contains(Gaining));
            await LoseAsync(cluster, () => cluster.PutAsync(Intact, key, "v"));
            cluster.Isolate(Intact, Passage.Overload);
            await cluster.PassAsync(70_000);
            var moving = cluster.Leaving(Intact);
            cluster.Nodes.ForEach(node => node.Engine.Follow(moving));
            await cluster.PassAsync(20_000);
            var gaining = cluster.Nodes[Gaining];
            Assert.False(gaining.Engine.Known.Knows(Slot.Of(key)));

            cluster.Heal();
            await cluster.PassAsync(30_000);
            Assert.True(gaining.Engine.Known.Knows(Slot.Of(key)));
            Assert.Equal(StoreReadStatus.Found, (await gaining.Store.Kept.GetAsync(StoreKey.Data(key), CancellationToken.None)).Status);
        });

    // The full disk has the only copy of one write, and lacks others in more slots than one exchange looks into.
    [Fact]
    public void A_node_is_verified_although_another_owner_can_store_nothing() =>
        TestCluster.Run(async cluster =>
        {
            await LoseAsync(cluster, () => cluster.PutAsync(Intact, "key", "lost"));
            cluster.Nodes[Intact].Store.Rule = static _ => StoreWrite.Failed;
            for (var number = 0; number < 1200; number++)
            {
                await cluster[Damaged].PutAsync($"other{number}", TestCluster.Value("v"), new WriteOptions { W = 1 });
            }

            Assert.True(cluster.Nodes[Damaged].Engine.IsUnverified);
            await cluster.PassAsync(15_000);
            Assert.False(cluster.Nodes[Damaged].Engine.IsUnverified);
            cluster.Crash(Intact);
            Assert.Equal("lost", await cluster.ReadAsync(Damaged, "key"));
        });

    [Fact]
    public void A_node_is_verified_while_it_still_delivers_hints() =>
        TestCluster.Run(async cluster =>
        {
            cluster.Crash(Behind);
            await cluster.PutAsync(Damaged, "key", "v");
            await cluster.PassAsync(3000);
            cluster.Crash(Damaged);
            await cluster.StartAsync(Behind);
            cluster.Link(Damaged, Behind).DelayOf = static request =>
                TimeSpan.FromSeconds(request is PeerRequest.AskRoom or PeerRequest.Store or PeerRequest.Many ? 9 : 0);
            await cluster.StartAsync(Damaged);
            await cluster.PassAsync(6000);
            Assert.NotEqual(0, cluster.Nodes[Damaged].Engine.Hints.TallyOf(cluster.Nodes[Behind].Id).Count);
            Assert.False(cluster.Nodes[Damaged].Engine.IsUnverified);
        });

    [Fact]
    public void Floors_that_could_not_be_discarded_are_removed_before_the_counters_rise() =>
        TestCluster.Run(async cluster =>
        {
            var store = new FaultyStore(new MemoryStore());
            var log = new FakeLogger();
            var mint = new DotMint(new NodeId(1), cluster.Time, new NodeRandom(new Random(1)), TimeSpan.FromSeconds(10), log);
            var refilled = new Slot(0);
            var missing = new Slot(Slot.Count - 1);
            var readings = new SlotReadings { [refilled] = new HybridTime(7), [missing] = new HybridTime(7) };
            var first = NewFloors();
            await first.LoadAsync(CancellationToken.None);
            Assert.True(await first.RaiseAsync(SlotSet.All(), readings));

            var second = NewFloors();
            store.Rule = static _ => StoreWrite.Failed;
            Assert.False(await second.DiscardAsync(isLossStored: true));
            store.Rule = static _ => StoreWrite.Done;
            Assert.True(await second.RaiseAsync(new SlotSet([refilled]), readings));

            var third = NewFloors();
            await third.LoadAsync(CancellationToken.None);
            Assert.Equal((new HybridTime(7), default(HybridTime)), (third[refilled], third[missing]));

            SlotFloors NewFloors() => new(store, mint, cluster.Time, log) { Counters = new ShardCounters(store, cluster.Time) };
        });

    [Fact]
    public void A_single_node_reports_a_shard_that_has_lost_writes() =>
        TestCluster.Run(
            new ClusterShape
            {
                Members = 1,
                N = 1,
                R = 1,
                W = 1,
            },
            async cluster =>
            {
                cluster.Crash(Damaged);
                var disk = await cluster.Nodes[Damaged].Store.CopyAsync();
                Assert.True(await new ShardCounters(disk, cluster.Time).RaiseAsync());
                await disk.DropSlotAsync(new StorePlace(StoreArea.System, new Slot(1)), CancellationToken.None);
                await cluster.StartWithAsync(Damaged, disk);
                await cluster.PassAsync(100);
                Assert.Contains(cluster.Nodes[Damaged].Log.Records, static record => record.Id.Id == 1327);
            }
        );

    // Under its floor, the absent record would erase the value at the other owners.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_shard_that_has_lost_writes_below_the_floors_is_refilled(bool isJustUpgraded) =>
        TestCluster.Run(async cluster =>
        {
            var key = Enumerable
                .Range(0, 100)
                .Select(static number => (Key)$"key{number}")
                .First(static key => Slot.Of(key).Index % 2 == 1);
            await cluster.PutAsync(Intact, key, "v", w: 3);
            var written = cluster.Nodes[Intact].Engine.Clock.GetUtcNow();
            var beyond = HybridTime.At(UnixTime.From(written.AddSeconds(1)));
            for (var looks = 0; cluster.Nodes[Damaged].Engine.Floors[Slot.Of(key)] <= beyond; looks++)
            {
                Assert.InRange(looks, 0, 100);
                await cluster.PassAsync(10_000);
            }

            if (isJustUpgraded)
            {
                await RestartWithoutCountersAsync(cluster);
            }

            cluster.Crash(Damaged);
            var disk = await cluster.Nodes[Damaged].Store.CopyAsync();
            var second = new Slot(1);
            await disk.DropSlotAsync(new StorePlace(StoreArea.System, second), CancellationToken.None);
            await disk.WriteAsync(new StoreBatch().Delete(StoreKey.Data(key)), Durability.Fsync, CancellationToken.None);
            await cluster.StartWithAsync(Damaged, disk);
            Assert.Equal("v", await cluster.ReadAsync(Damaged, key));
            await cluster.PassAsync(10_000);
            Assert.Equal("v", await cluster.ReadAsync(Damaged, key, r: 3));

            await cluster.StopAsync(Damaged);
            await cluster.StartAsync(Damaged);
            Assert.Equal(0, cluster.Nodes[Damaged].Engine.Known.LackingCount);
        });

    private static async Task RestartWithoutCountersAsync(TestCluster cluster)
    {
        cluster.Crash(Damaged);
        var batch = new StoreBatch();
        for (ushort slot = 0; slot < StoreBarrier.WritersMax; slot++)
        {
            batch.Delete(new StoreKey(StoreArea.System, new Slot(slot), "healing/counter"));
        }

        await cluster.Nodes[Damaged].Store.Kept.WriteAsync(batch, Durability.Fsync, CancellationToken.None);
        await cluster.StartAsync(Damaged);
        await cluster.PassAsync(100);
    }

    private static async Task LoseAsync(TestCluster cluster, Func<Task> write)
    {
        await cluster.PassAsync(300);
        cluster.Crash(Behind);
        var older = await cluster.Nodes[Damaged].Store.CopyAsync();
        await write();
        await cluster.PassAsync(150);
        cluster.Crash(Damaged);
        await StartBothAsync(cluster, older);
    }

    private static async Task StartBothAsync(TestCluster cluster, MemoryStore older)
    {
        cluster.Link(Intact, Behind).Rule = static request =>
            request is PeerRequest.AskRoom or PeerRequest.Store or PeerRequest.Many ? Passage.Refuse : Passage.Deliver; // no hints
        await cluster.StartWithAsync(Damaged, older);
        await cluster.StartAsync(Behind);
        Assert.False(cluster.Nodes[Damaged].Engine.Introductions.HasFoundOlderDisk);
        foreach (var node in (int[])[Damaged, Behind])
        {
            cluster.Link(node, Intact).Delay = static () => TimeSpan.FromMilliseconds(20);
        }
    }
}
