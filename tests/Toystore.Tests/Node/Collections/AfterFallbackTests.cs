using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>Five nodes: what one majority has shown of a fallback's write, the next shows too (collections.md, rules 8 and 9).</summary>
public sealed partial class AfterFallbackTests
{
    private static readonly ClusterShape Five = new(Members: 5)
    {
        Seams = static seams => seams with { CollectionCacheBytes = 1 }, // only the last collection stays
    };

    [Theory]
    [InlineData("sadd {t} a b", "sadd {t} c", "scard {t}", "3", false)]
    [InlineData("sadd {t} a b", "sadd {t} c", "scard {t}", "3", true)]
    [InlineData("sadd {t} a b", "srem {t} a", "smembers {t}", "[b]", false)]
    [InlineData("hset {t} a 1", "hset {t} a 2", "hget {t} a", "2", false)]
    [InlineData("exists {t}", "sadd {t} a", "scard {t}", "1", false)]
    [InlineData("xadd {t} 1-1 f v", "xadd {t} * f v", "xlen {t}", "2", false)]
    public void The_next_leader_shows_what_the_writer_has_shown(string before, string write, string read, string wanted, bool evicts) =>
        Run(before, write, async (cluster, owners) =>
        {
            if (evicts)
            {
                await cluster.AskAsync(owners[0], "sadd {t}other x");
            }

            Assert.Equal(wanted, await AskPairAsync(cluster, owners[0], owners[1], read));
            Assert.Equal(evicts, cluster.Nodes[owners[0]].Engine.CollectionReloads > 0);
            Assert.Equal(wanted, await AskPairAsync(cluster, owners[1], owners[2], read));
        });

    [Fact]
    public void Pops_at_two_leaders_keep_the_order_of_the_list() => Run("rpush {t} c", "lpush {t} b a", async (cluster, owners) =>
        {
            Assert.Equal("a", await AskPairAsync(cluster, owners[0], owners[1], "lpop {t}"));
            Assert.Equal("b", await AskPairAsync(cluster, owners[1], owners[2], "lpop {t}"));
        });

    [Fact]
    public void A_leader_that_had_only_the_head_compares_again_after_another_has_led() =>
        Run("sadd {t} a b", "sadd {t} c", async (cluster, owners) =>
        {
            Join(cluster, owners[0], owners[1]);
            await cluster[owners[0]].GetAsync("{t}"); // repairs the head alone
            Assert.Equal("2", await AskPairAsync(cluster, owners[1], owners[2], "scard {t}"));
            Assert.Equal("3", await AskPairAsync(cluster, owners[0], owners[2], "scard {t}"));
            Assert.Equal("3", await AskPairAsync(cluster, owners[1], owners[2], "scard {t}"));
        });

    [Fact]
    public void An_element_that_arrives_without_its_head_is_shown_by_a_leader_that_never_got_it() =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                Assert.Equal("[a b]", await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
                Assert.Equal("[a b]", await AskPairAsync(cluster, owners[0], owners[1], "smembers {t}"));
            }
        );

    [Fact]
    public void Only_the_first_read_after_an_arrival_writes() =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                Assert.Equal("2", await AskPairAsync(cluster, owners[1], owners[2], "scard {t}"));
                await cluster.PassAsync(100);
                cluster.Nodes[owners[1]].Store.Asked.Clear();
                Assert.Equal("2", await cluster.AskAsync(owners[1], "scard {t}"));
                Assert.Empty(cluster.Nodes[owners[1]].Store.Asked);
            }
        );

    [Theory]
    [InlineData(StoreWrite.Full)]
    [InlineData(StoreWrite.ReadOnly)]
    internal void A_read_is_answered_although_no_disk_takes_the_new_head(StoreWrite refusal) =>
        RunWithArrival(
            async (cluster, owners) =>
            {
                cluster.Nodes.ForEach(node =>
                {
                    node.Store.Rule = _ => refusal;
                    node.Store.Writable = refusal;
                });
                Assert.Equal("1", await cluster.AskAsync(owners[1], "sismember {t} a"));
            }
        );

    [Fact]
    public void A_removal_stays_although_the_compared_owner_never_had_the_element() => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            Assert.Equal("1", await AskPairAsync(cluster, owners[0], owners[1], "sadd {t} b"));
            await cluster.AskAsync(owners[0], "incr {t}n"); // the next election repeats the last vote at the third owner
            Assert.Equal("1", await AskPairAsync(cluster, owners[1], StandInOf(owners), "srem {t} b"));
            Assert.Equal("[a]", await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
            Assert.Equal("[a]", await AskPairAsync(cluster, owners[0], owners[2], "smembers {t}"));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fallback_that_has_read_a_majority_but_stored_at_a_stand_in_is_unconfirmed(bool evicts) =>
        Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            cluster.Part(owners[2]);
            var full = cluster.Nodes[owners[1]].Store;
            full.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
            full.Writable = StoreWrite.Full;
            Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} b"));
            full.Rule = static _ => StoreWrite.Done;
            full.Writable = StoreWrite.Done;
            if (evicts)
            {
                await cluster.AskAsync(owners[0], "sadd {t}other x");
            }

            Assert.Equal("[a b]", await AskPairAsync(cluster, owners[0], owners[1], "smembers {t}"));
            Assert.Equal("[a b]", await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
        });

    [Theory]
    [InlineData("srem {t} a b", "[]", "[c]")]
    [InlineData("del {t}", "[]", "[c]")]
    [InlineData("del {t}; del {t}", "[]", "[c]")]
    [InlineData("del {t}; sadd {t} d", "[d]", "[c d]")]
    public void Elements_that_a_majority_has_shown_as_deleted_stay_away_when_a_concurrent_write_brings_the_head_back(
        string writes,
        string shown,
        string merged
    ) => Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            int[] standIns = [.. Enumerable.Range(0, 5).Except(owners)];
            await cluster.AskAsync(owners[0], "sadd {t} a b");
            await cluster.PassAsync(3000);
            foreach (var write in writes.Split("; "))
            {
                Assert.Matches("^[0-2]$", await AskPairAsync(cluster, owners[0], standIns[0], write));
            }

            Assert.Equal("1", await AskPairAsync(cluster, owners[2], standIns[1], "sadd {t} c"));
            Assert.Equal(shown, await AskPairAsync(cluster, owners[0], owners[1], "smembers {t}"));
            Assert.Equal(merged, await AskPairAsync(cluster, owners[1], owners[2], "smembers {t}"));
        });

    [Theory]
    [InlineData(StoreWrite.Full, 0)]
    [InlineData(StoreWrite.Full, 1)]
    [InlineData(StoreWrite.ReadOnly, 0)]
    internal void An_element_that_a_majority_cannot_store_shows_only_once_it_can(StoreWrite refusal, int writer) =>
        Unpacked.RunAlsoPacked(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            Assert.Equal("1", await AskPairAsync(cluster, owners[writer], StandInOf(owners), "sadd {t} b"));
            var refusing = owners.Except([owners[writer]]).Select(owner => cluster.Nodes[owner].Store).ToList();
            refusing.ForEach(store => store.Rule = batch => NeedsRoom(batch) ? refusal : StoreWrite.Done);
            cluster.Heal();
            Assert.Equal("[a]", await cluster.AskAsync(owners[0], "smembers {t}"));
            Assert.Equal("[a]", await cluster.AskAsync(owners[0], "smembers {t}"));

            refusing.ForEach(static store => store.Rule = static _ => StoreWrite.Done);
            await cluster.PassAsync(20_000);
            Assert.Equal("[a b]", await cluster.AskAsync(owners[0], "smembers {t}"));

            bool NeedsRoom(StoreBatch batch) =>
                batch.Changes[0].Key.Area == StoreArea.Data && (refusal == StoreWrite.ReadOnly || !batch.MakesRoom);
        });

    private static int StandInOf(int[] owners) => Enumerable.Range(0, 5).Except(owners).First();

    // The set has the member a. The second owner leads, and alone gets the record of b, as if from a hint.
    private static void RunWithArrival(Func<TestCluster, int[], Task> scenario) => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(3000);
            await AskPairAsync(cluster, owners[1], owners[2], "scard {t}");
            await DeliverAsync(cluster, owners, "{t}");
            await scenario(cluster, owners);
        });

    private static async Task DeliverAsync(TestCluster cluster, int[] owners, Key key)
    {
        var leader = cluster.Nodes[owners[1]];
        var sender = cluster.Nodes[owners[2]];
        var records = new ElementRecords(key);
        var place = StoreKey.Data(records.KeyOf(Element.Of("a"u8, default)));
        var stored = await leader.Store.Kept.GetAsync(place, CancellationToken.None);
        Assert.True(RecordFormat.TryDecode(place, stored.Bytes, out var element, out _));
        var added = records.KeyOf(Element.Of("b"u8, default));
        var arrival = new PeerRequest.Store(added, element, Durability.Os, TellHigher: false, Completes: false);
        var soon = Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);
        await sender.Network.CallAsync(leader.Id, sender.Engine.Snapshot.Epoch, arrival, soon, CancellationToken.None);
    }

    // The leader takes the write with a stand-in, and then uses the collection once more.
    private static void Run(string before, string write, Func<TestCluster, int[], Task> scenario) => Unpacked.Run(Five, async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");

            await cluster.AskAsync(owners[0], before);
            await cluster.PassAsync(3000);
            await AskPairAsync(cluster, owners[0], StandInOf(owners), write);
            await cluster.AskAsync(owners[0], "type {t}");
            await scenario(cluster, owners);
        });

    private static Task<string> AskPairAsync(TestCluster cluster, int node, int other, string request)
    {
        Join(cluster, node, other);
        return cluster.AskAsync(node, request);
    }

    // Leaves only two nodes connected, without anti-entropy.
    private static void Join(TestCluster cluster, int node, int other)
    {
        cluster.Heal();
        foreach (var alone in Enumerable.Range(0, 5).Except([node, other]))
        {
            cluster.Part(alone);
        }

        cluster.Link(node, other).Rule = cluster.Link(other, node).Rule = static request =>
            request is PeerRequest.Rounds or PeerRequest.Repair ? Passage.Refuse : Passage.Deliver;
    }
}
