using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Backup;

/// <summary>What a backup reads of a slot from all members, and when it calls the slot whole. N = 3, R = W = 2.</summary>
public sealed class SurveyTests
{
    private static readonly Key Cart = "cart";
    private static readonly ClusterShape Three = new();
    private static readonly ClusterShape Five = Three with { Members = 5 };

    [Fact]
    public void The_hash_of_a_slot_is_the_root_of_owners_that_hold_what_was_read() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Cart, "a", w: 3);
            var first = await ReadAsync(cluster, 0);
            Assert.Equal(first.Hash, await RootAsync(cluster, 1));

            cluster.Nodes.ForEach(static node => node.Store.Rule = RefuseHints);
            cluster.Isolate(0);
            await cluster.PutAsync(1, Cart, "b");
            cluster.Heal();
            Assert.Null(await RootAsync(cluster, 0));
            var second = await ReadAsync(cluster, 0);
            Assert.Equal("a,b", second.Values);
            Assert.NotEqual(first.Hash, second.Hash);

            await cluster.ReadAsync(0, Cart, r: 3);
            await Pump.SettleAsync();
            Assert.Equal(second.Hash, await RootAsync(cluster, 0));
        });

    [Fact]
    public void A_write_that_only_stand_ins_have_is_read_and_makes_its_slot_differ() => TestCluster.Run(Five, async cluster =>
        {
            var (owners, _) = await WriteToStandInsAsync(cluster, node => cluster.PutAsync(node, Cart, "a"));
            Assert.Null(await RootAsync(cluster, owners[0]));
            Assert.Equal(("a", null), await ContentAsync(cluster, owners[0]));
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_hint_that_is_delivered_while_a_slot_is_read_is_seen_in_one_of_its_places(bool isOfCut) =>
        TestCluster.Run(Five with { Set = static options => options.Timeout = TimeSpan.FromSeconds(10) }, async cluster =>
        {
            var (owners, others) = await WriteToStandInsAsync(cluster, node => cluster.PutAsync(node, Cart, "a"));

            // The question for copies reaches the owners at once, and the stand-ins when they have delivered.
            cluster.Delay(owners[0], IsForCopies, 9000, others);
            var query = new SlotQuery([Slot.Of(Cart).Index], SlotDetail.Keys, [], null);
            var reading = isOfCut
                ? AskAsync(cluster, owners[0], Cart, SlotDetail.Keys)
                : cluster.Nodes[owners[0]].Engine.Backup.ReadSlotsAsync(query, default);
            await cluster.PassAsync(10);
            cluster.Heal();
            await cluster.PassAsync(8500);
            Assert.False(reading.IsCompleted);
            Assert.Equal(1, await cluster.RecordsAsync(owners[1]));
            var page = await reading;
            Assert.Equal((Cart, null), (Assert.Single(page.Entries).Key, page.Slots[0].Doubt));

            static bool IsForCopies(PeerRequest request) =>
                request is PeerRequest.OfCut { Step: CutStep.TakeCopies } or PeerRequest.ScanSlots { Cut: 0, OfHints: false };
        });

    [Fact]
    public void A_slot_is_whole_while_fewer_than_W_members_are_silent_whether_they_own_it_or_not() => TestCluster.Run(Five, async cluster =>
        {
            var (owners, others) = MembersOf(cluster);
            await cluster.PutAsync(0, Cart, "a", w: 3);
            cluster.Crash(others[0]);
            Assert.Equal(("a", null), await ContentAsync(cluster, owners[0]));
            cluster.Crash(others[1]);
            Assert.Contains($"n{others[0] + 1}, n{others[1] + 1}", (await ReadAsync(cluster, owners[0])).Doubt, StringComparison.Ordinal);
            Assert.Null(await RootAsync(cluster, owners[0]));
        });

    [Fact]
    public void An_owner_with_an_emptied_disk_counts_as_silent() => TestCluster.Run(Three, async cluster =>
        {
            cluster.Isolate(0);
            await cluster.PutAsync(1, Cart, "a");
            cluster.Crash(1);
            cluster.Crash(2);
            cluster.Heal();
            await cluster.StartWithAsync(1, null);
            Assert.NotNull((await ReadAsync(cluster, 0)).Doubt);
        });

    [Fact]
    public void A_damaged_record_is_read_from_the_others_and_its_owner_counts_as_silent() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Cart, "a", w: 3);
            cluster.Nodes[0].Store.Rule = static _ => StoreWrite.Full; // so that it stays damaged
            await cluster.Nodes[0].Store.CorruptAsync(Cart);
            Assert.Equal(("a", null), await ContentAsync(cluster, 0));
            cluster.Crash(1);
            var (values, doubt) = await ContentAsync(cluster, 0);
            Assert.Equal("a", values);
            Assert.Contains("damaged", doubt, StringComparison.Ordinal);
        });

    [Fact]
    public void A_slot_is_in_doubt_if_the_only_reachable_copy_of_a_write_is_damaged() => TestCluster.Run(Three, async cluster =>
        {
            cluster.Nodes.ForEach(static node => node.Store.Rule = RefuseHints);
            cluster.Isolate(2);
            await cluster.PutAsync(1, Cart, "a");
            cluster.Crash(1);
            await cluster.StopAsync(0);
            await cluster.Nodes[0].Store.CorruptAsync(Cart);
            await cluster.StartAsync(0);
            cluster.Heal();
            await cluster.PassAsync(5_000);
            Assert.Null(await RootAsync(cluster, 0));
            Assert.NotNull((await ReadAsync(cluster, 0)).Doubt);
        });

    [Fact]
    public void An_owner_whose_block_cannot_be_read_counts_as_silent() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Cart, "a", w: 3);
            cluster.Nodes[0].Store.SpoilBlockOf(Cart);
            Assert.Equal(("a", null), await ContentAsync(cluster, 0));
            cluster.Crash(1);
            Assert.NotNull((await ReadAsync(cluster, 0)).Doubt);
        });

    [Theory]
    [InlineData(StoreWrite.Full)]
    [InlineData(StoreWrite.ReadOnly)]
    internal void Disks_that_take_no_writes_are_backed_up(StoreWrite state) => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Cart, "a", w: 3);
            await cluster.AskAsync(0, "sadd {cart}set x y");
            await cluster.PassAsync(LogWorld.Settling);
            cluster.Nodes.ForEach(node =>
            {
                node.Store.Writable = state;
                node.Store.Rule = batch => batch.MakesRoom && state == StoreWrite.Full ? StoreWrite.Done : state;
            });
            await cluster.PassAsync(5_000);
            Assert.Null((await ReadAsync(cluster, 0)).Doubt);
            Assert.Contains("a", (await ReadAsync(cluster, 0)).Values, StringComparison.Ordinal);
            Assert.Equal(("x,y", null), await ElementsAsync(cluster, 0, "{cart}set"));
        });

    [Fact]
    public void An_old_copy_does_not_bring_back_a_key_whose_delete_was_purged() => TestCluster.Run(Three, async cluster =>
        {
            await cluster.PutAsync(0, Cart, "a", w: 3);
            var old = await cluster.Nodes[2].Store.CopyAsync();
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Cart));
            await cluster.PassAsync(600_000);
            Assert.Equal(0, await cluster.RecordsAsync(0));

            cluster.Crash(2);
            cluster.Isolate(2);
            await cluster.StartWithAsync(2, old);
            cluster.Link(0, 2).Rule = OnlySurveys;
            Assert.Equal(("", null), await ContentAsync(cluster, 0));
            Assert.Equal(1, await cluster.RecordsAsync(2));
        });

    [Fact]
    public void A_record_below_the_floors_is_not_in_a_backup() => TestCluster.Run(Three, async cluster =>
        {
            var disk = cluster.Nodes[2].Store.Kept;
            var place = StoreKey.Data(Cart);
            await cluster.PutAsync(0, Cart, "a", w: 3);
            var old = await disk.GetAsync(place, default);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Cart));
            await cluster.PassAsync(600_000);
            Assert.Equal(0, await cluster.RecordsAsync(2));

            await disk.WriteAsync(new StoreBatch().Put(place, old.Bytes), Durability.Os, default);
            Assert.Equal(("", null), await ContentAsync(cluster, 0));
            Assert.Equal(1, await cluster.RecordsAsync(2));
        });

    [Fact]
    public void A_collection_is_what_its_owners_answer_and_not_the_elements_that_wait_to_be_cleared() =>
        TestCluster.Run(Three, async cluster =>
        {
            await cluster.AskAsync(0, $"sadd cart {new string('x', 3000)} {new string('y', 3000)}"); // too long to be packed
            await cluster.PassAsync(LogWorld.Settling);
            Assert.IsType<WriteOutcome.Done>(await cluster[0].DeleteAsync(Cart));
            Assert.Equal(3, await cluster.RecordsAsync(0));
            Assert.Equal(("", null), await ContentAsync(cluster, 1));

            await cluster.AskAsync(0, "sadd cart z");
            await Pump.SettleAsync();
            Assert.Equal(("collection", null), await ContentAsync(cluster, 1));
            Assert.Equal(("z", null), await ElementsAsync(cluster, 1, "cart"));
        });

    [Fact]
    public void The_hash_of_a_slot_with_packed_elements_is_the_root_of_its_owners() => TestCluster.Run(Three, async cluster =>
        {
            foreach (var request in (string[])["sadd cart x y", "sadd cart z", "srem cart x"])
            {
                await cluster.AskAsync(0, request);
                await cluster.PassAsync(100);
                var root = Assert.NotNull(await RootAsync(cluster, 1));
                Assert.Equal(root, (await ReadAsync(cluster, 0)).Hash);
            }

            Assert.Equal(1, await cluster.RecordsAsync(0));
        });

    [Fact]
    public void A_collection_has_the_elements_that_only_stand_ins_have() => TestCluster.Run(Five, async cluster =>
        {
            var (owners, _) = await WriteToStandInsAsync(cluster, node => cluster.AskAsync(node, "sadd cart x"));
            Assert.Equal(("collection", null), await ContentAsync(cluster, owners[0]));
            Assert.Equal(("x", null), await ElementsAsync(cluster, owners[0], "cart"));
        });

    [Fact]
    public void A_collection_has_the_write_of_one_owner_whose_stand_in_is_silent() => TestCluster.Run(Five, async cluster =>
        {
            var (owners, others) = MembersOf(cluster);
            await cluster.AskAsync(owners[0], "sadd cart x");
            await Pump.SettleAsync();
            cluster.Part(owners[2], others[0]);
            cluster.Nodes[owners[2]].Store.Rule = RefuseHints;
            Assert.Equal("1", await cluster.AskAsync(owners[2], "sadd cart y"));
            cluster.Crash(others[0]);
            cluster.Heal();
            Assert.Equal(("x,y", null), await ElementsAsync(cluster, owners[0], "cart"));
        });

    [Fact]
    public void A_collection_has_a_write_that_needs_one_owner_and_is_with_no_other() =>
        TestCluster.Run(Three with { R = 1, W = 1 }, async cluster =>
        {
            var last = cluster.OwnersOf(Cart)[2];
            await cluster.AskAsync(0, "sadd cart x");
            await Pump.SettleAsync();
            cluster.Part(last);
            cluster.Nodes[last].Store.Rule = RefuseHints;
            Assert.Equal("1", await cluster.AskAsync(last, "sadd cart y"));
            await Pump.SettleAsync();
            cluster.Heal();
            Assert.Equal(("x,y", null), await ElementsAsync(cluster, 0, "cart"));
        });

    [Fact]
    public void A_counter_that_merges_is_read_as_the_sum_of_both_sides()
    {
        var shape = Five with { Set = static options => options.Policies.Add(new PolicyOptions { Prefix = "hits", Policy = "counters" }) };
        TestCluster.Run(shape, async cluster =>
        {
            var owners = cluster.OwnersOf("hits");
            await cluster[0].UpdateAsync("hits", new Update.Add(100));
            await Pump.SettleAsync();
            cluster.Part(owners[2], Enumerable.Range(0, 5).Except(owners).First());
            Assert.IsType<WriteOutcome.Done>(await cluster[owners[0]].UpdateAsync("hits", new Update.Add(1)));
            Assert.IsType<WriteOutcome.Done>(await cluster[owners[2]].UpdateAsync("hits", new Update.Add(20)));
            cluster.Heal();
            Assert.Equal("121", (await ReadAsync(cluster, 0, "hits")).Values);
        });
    }

    [Fact]
    public void Pages_of_owners_that_differ_have_each_key_once() => TestCluster.Run(Three, async cluster =>
        {
            for (var index = 0; index < 6; index++)
            {
                cluster.Nodes.ForEach(static node => node.Store.Rule = RefuseHints);
                cluster.Isolate(index % 3);
                await cluster.PutAsync((index + 1) % 3, $"{{cart}}{index}", new string('x', 900 << 10));
                await Pump.SettleAsync();
                cluster.Heal();
            }

            var keys = new List<string>();
            var pages = 0;
            var patient = new Toystore.Node.Backup.RetryingCluster(cluster.Nodes[0].Engine.Backup, default, cluster.Time);
            var query = new SlotQuery([Slot.Of(Cart).Index], SlotDetail.Values, [], null) { Cut = await BackupWorld.CutAsync(cluster, 0) };
            await foreach (var page in patient.PagesAsync(query, default))
            {
                keys.AddRange(page.Entries.Select(static entry => $"{entry.Key}"));
                pages++;
            }

            Assert.Equal(Enumerable.Range(0, 6).Select(static index => $"{{cart}}{index}"), keys.Order(StringComparer.Ordinal));
            Assert.True(pages > 1);
        });

    private static Passage OnlySurveys(PeerRequest request) =>
        request is PeerRequest.ScanSlots or PeerRequest.OfCut ? Passage.Deliver : Passage.Overload;

    private static StoreWrite RefuseHints(StoreBatch batch) =>
        batch.Changes.ToArray().Any(static change => change.Key.Area == StoreArea.Hints) ? StoreWrite.Overloaded : StoreWrite.Done;

    private static (int[] Owners, int[] Others) MembersOf(TestCluster cluster) =>
        (cluster.OwnersOf(Cart), [.. Enumerable.Range(0, cluster.Nodes.Count).Except(cluster.OwnersOf(Cart))]);

    // Afterwards the first owner can ask the stand-ins, and these can deliver nothing.
    private static async Task<(int[] Owners, int[] Others)> WriteToStandInsAsync(TestCluster cluster, Func<int, Task> write)
    {
        var (owners, others) = MembersOf(cluster);
        cluster.Part(others);
        await write(others[0]);
        await cluster.PassAsync(3000); // until an owner leads
        foreach (var other in others)
        {
            cluster.Link(owners[0], other).Rule = OnlySurveys;
            cluster.Link(owners[0], other).Believed = null;
            cluster.Link(owners[0], other).HasRefused = false;
        }

        return (owners, others);
    }

    private static async Task<SlotPage> AskAsync(TestCluster cluster, int node, Key key, SlotDetail detail)
    {
        var query = new SlotQuery([Slot.Of(key).Index], detail, [], null) { Cut = await BackupWorld.CutAsync(cluster, node) };
        return await cluster.Nodes[node].Engine.Backup.ReadSlotsAsync(query, default);
    }

    private static async Task<ulong?> RootAsync(TestCluster cluster, int node) =>
        (await AskAsync(cluster, node, Cart, SlotDetail.Hashes)).Slots.Single().Hash;

    private static async Task<(string Values, string? Doubt)> ContentAsync(TestCluster cluster, int node)
    {
        var (values, doubt, _) = await ReadAsync(cluster, node);
        return (values, doubt);
    }

    private static async Task<(string Values, string? Doubt, ulong? Hash)> ReadAsync(TestCluster cluster, int node, Key? key = null)
    {
        var page = await AskAsync(cluster, node, key ?? Cart, SlotDetail.Values);
        var values = page.Entries.SelectMany(static entry =>
            entry.IsBare || entry.Part is not null
                ? ["collection"]
                : entry.Versions.Select(static version => Encoding.UTF8.GetString(version!.Value.Bytes.Span))
        );
        return (string.Join(",", values), page.Slots.Single().Doubt, page.Slots.Single().Hash);
    }

    private static async Task<(string Names, string? Doubt)> ElementsAsync(TestCluster cluster, int node, string key)
    {
        var query = new PartQuery(Encoding.UTF8.GetBytes(key), null) { Cut = await BackupWorld.CutAsync(cluster, node) };
        var page = await cluster.Nodes[node].Engine.Backup.ReadPartAsync(query, default);
        var names = page
            .Entries.SelectMany(static entry => entry.Part!.Elements)
            .Select(static its => Encoding.UTF8.GetString(its.Name.Span));
        return (string.Join(",", names.Order(StringComparer.Ordinal)), page.Doubt);
    }
}
