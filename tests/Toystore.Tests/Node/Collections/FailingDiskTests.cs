using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Node.Collections.ThreeOwners;

namespace Toystore.Tests.Node.Collections;

/// <summary>Collections whose records some disks refuse or delay, so that memory and disks differ.</summary>
public sealed class FailingDiskTests
{
    private static readonly ClusterShape Uncached = new() { Seams = static seams => seams with { CollectionCacheBytes = 0 } };

    [Fact]
    public void A_sole_owner_whose_reads_fail_now_and_then_answers_with_all_members_or_with_an_error() =>
        Unpacked.Run(Uncached with { Members = 1, N = 1, R = 1, W = 1 }, async cluster =>
        {
            await cluster.AskAsync(0, "sadd {t} a b");
            await cluster.AskAsync(0, "sadd other x");
            await cluster.PassAsync(3000);
            var store = cluster.Nodes[0].Store;
            var chance = new Random(1);
            store.FailsRead = () => chance.Next(3) > 0;
            store.Naming = async () =>
            {
                await cluster.PassAsync(1);
                store.IsInOrder = !store.FailsRead();
            };

            var replies = new HashSet<string>();
            for (var round = 0; round < 50; round++)
            {
                await cluster.AskAsync(0, "scard other"); // evicts it
                await cluster.PassAsync(1000);
                string[] requests = ["smembers {t}", "srem {t} none", "smembers {t}", "srem {t} none", "smembers {t}"];
                replies.UnionWith(await Task.WhenAll(requests.Select(request => cluster.AskAsync(0, request))));
            }

            Assert.Equal(["[a b]"], replies.Where(static reply => reply.StartsWith('[')));
            Assert.InRange(cluster.Nodes[0].Engine.CollectionReloads, 50, long.MaxValue);
        });

    [Fact]
    public void An_owner_that_is_alone_and_cannot_list_its_elements_does_not_answer_that_there_are_none() =>
        Unpacked.Run(Uncached with { R = 1, W = 1 }, async cluster =>
        {
            var last = cluster.OwnersOf("{t}")[2];
            await cluster.AskAsync(last, "sadd {t} a b");
            await cluster.PassAsync(3000);
            cluster.Part(last);
            cluster.Nodes[last].Store.IsInOrder = false;
            Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(last, "smembers {t}"));
            cluster.Nodes[last].Store.IsInOrder = true;
            Assert.Equal("[a b]", await cluster.CallAsync(last, "smembers {t}"));
        });

    [Fact]
    public void An_item_is_not_popped_again_when_the_leaders_disk_shows_the_pop_late() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "rpush {t} a b c d");
                Assert.Equal("a", await cluster.AskAsync(owners[0], "lpop {t}"));
                await cluster.PassAsync(1000);
                cluster.Nodes[owners[0]].Store.HoldWrites();
                Assert.Equal("b", await cluster.AskAsync(owners[0], "lpop {t}"));
                var next = cluster.AskAsync(owners[0], "lpop {t}");
                await cluster.PassAsync(100);
                cluster.Nodes[owners[0]].Store.ReleaseWrites();
                Assert.Equal("c", await next);
                Assert.Equal("[d]", await cluster.AskAsync(owners[0], "lrange {t} 0 -1"));
            }
        );

    [Fact]
    public void A_fallback_shows_although_the_leaders_disk_has_only_an_earlier_write() =>
        Unpacked.Run(new ClusterShape(Members: 5, N: 5, W: 1), async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            var disk = cluster.Nodes[owners[0]].Store;
            await cluster.AskAsync(owners[0], "hset {t} f 1");
            await cluster.PassAsync(3000);
            disk.HoldWrites();
            cluster.Part(owners[0]);
            Assert.Equal("UNKNOWN", await cluster.AskAsync(owners[0], "hset {t} f 2"));
            cluster.Heal();
            cluster.Part(owners[0], owners[1]);
            Assert.Equal("0", await cluster.AskAsync(owners[0], "hset {t} f 3")); // the second owner has stored it

            // The first write counts as an arrival, so the leader loads the field again while its disk is busy with the second.
            disk.ReleaseWrites(count: 1);
            await cluster.PassAsync(10);
            Assert.Equal("3", await cluster.AskAsync(owners[0], "hget {t} f"));

            disk.ReleaseWrites();
            await cluster.PassAsync(10);
            Assert.Equal("3", await cluster.AskAsync(owners[0], "hget {t} f"));
        });

    [Fact]
    public void An_element_that_the_leaders_disk_refused_does_not_show_after_its_removal() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await AddWithoutLeadersDiskAsync(cluster, owners);
                cluster.Part(owners[0]);
                Assert.Equal("1", await cluster.AskAsync(owners[1], "srem {t} b"));
                cluster.Heal();
                Assert.Equal("[a]", await cluster.AskAsync(owners[0], "smembers {t}"));
            }
        );

    [Fact]
    public void A_collection_read_from_an_incomplete_disk_in_a_partition_is_complete_after_the_heal() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await AddAndRemoveFromDisksAsync(cluster, owners, lacking: owners[..1]);
                cluster.Part(owners[0]);
                await cluster.AskAsync(owners[0], "smembers {t}");
                cluster.Heal();
                Assert.Equal("[a b]", await cluster.AskAsync(owners[0], "smembers {t}"));
            }
        );

    [Fact]
    public void A_fallback_of_several_elements_is_not_stored_in_part_by_disks_that_have_space_for_one() =>
        Unpacked.Run(new ClusterShape(Members: 5, N: 5), async cluster =>
        {
            var owners = cluster.OwnersOf("{t}");
            await cluster.AskAsync(owners[0], "sadd {t} a");
            await cluster.PassAsync(1000);
            cluster.Part(owners[0], owners[1]);
            cluster.Nodes.ForEach(static node => node.Store.Rule = RefuseAdded);
            Assert.Equal("OOM", await cluster.AskAsync(owners[0], "sadd {t} b c"));
            Assert.Equal((2, 2), (await cluster.RecordsAsync(owners[0]), await cluster.RecordsAsync(owners[1])));
        });

    [Fact]
    public void A_leader_whose_head_the_others_have_no_space_for_does_not_answer_from_its_stale_elements() =>
        Unpacked.Run(
            async (cluster, owners) =>
            {
                await cluster.AskAsync(owners[0], "sadd {t} a");
                await cluster.PassAsync(10);
                cluster.Part(owners[0]);
                await cluster[owners[0]].PutAsync("{t}", TestCluster.Value("v"), new WriteOptions { W = 1 });
                await cluster.PassAsync(10);
                Assert.Equal("1", await cluster.AskAsync(owners[1], "sadd {t} b"));
                cluster.Nodes.ForEach(static node => node.Store.Rule = static _ => StoreWrite.Full);
                cluster.Nodes[owners[0]].Store.Rule = static _ => StoreWrite.Done;
                cluster.Heal();
                await cluster.ReadAsync(owners[0], "{t}"); // merges the heads at the leader
                Assert.Equal("[a b]", await cluster.AskAsync(owners[0], "smembers {t}"));
            }
        );

    // Afterwards the leader has the member b in memory and is about to read it again, but some disks lack it.
    private static async Task AddAndRemoveFromDisksAsync(TestCluster cluster, int[] owners, int[] lacking)
    {
        await cluster.AskAsync(owners[0], "sadd {t} a b");
        await cluster.PassAsync(3000);
        Assert.True(RecordFormat.TryDecode(Added, await RecordAsync(cluster, owners[2]), out var element, out _));
        await RemoveAsync(owners[0]);
        var arrival = new PeerRequest.Store(Added.Key, element, Durability.Os, TellHigher: false, Completes: false);
        var sender = cluster.Nodes[owners[2]];
        var soon = Deadline.After(TimeSpan.FromSeconds(1), cluster.Time);
        await sender.Network.CallAsync(cluster.Nodes[owners[0]].Id, sender.Engine.Snapshot.Epoch, arrival, soon, CancellationToken.None);
        await Task.WhenAll(lacking.Select(RemoveAsync));

        async Task RemoveAsync(int owner) =>
            await cluster.Nodes[owner].Store.Kept.WriteAsync(new StoreBatch().Delete(Added), Durability.Fsync, CancellationToken.None);
    }

    private static StoreWrite RefuseAdded(StoreBatch batch) =>
        batch.Changes.ToArray().Any(static change => change.Key == Added) ? StoreWrite.Full : StoreWrite.Done;

    private static async Task AddWithoutLeadersDiskAsync(TestCluster cluster, int[] owners)
    {
        await cluster.AskAsync(owners[0], "sadd {t} a");
        await cluster.PassAsync(10);
        var store = cluster.Nodes[owners[0]].Store;
        store.HoldWrites();
        Assert.Equal("1", await cluster.AskAsync(owners[0], "sadd {t} b"));
        store.Rule = RefuseAdded;
        store.ReleaseWrites();
        await cluster.PassAsync(10);
    }
}
